// UP2: replicas of two releases store the same bytes, for they compare sums of them (H1).
#include <doctest/doctest.h>

#include <optional>
#include <vector>

#include "base/field_list.hpp"
#include "codec/archive.hpp"
#include "codec/checked.hpp"
#include "codec/fields_since.hpp"
#include "mvcc/lock.hpp"
#include "proto/wire.hpp"
#include "range/data_state.hpp"
#include "range/transaction_record.hpp"
#include "replica/row_hash.hpp"
#include "unit/support/memory_state.hpp"

using namespace ddb;
using namespace ddb::range;

namespace {

/// As releases 0.1.0 and 0.2.0 store them. Never to be changed.
struct ReleasedLock {
  mvcc::Writer attempt;
  Bytes anchor;
  Timestamp min_commit_ts;
  std::optional<Bytes> row;
  int8_t rows = 0;
  static constexpr auto fields() {
    return FieldList<&ReleasedLock::attempt, &ReleasedLock::anchor, &ReleasedLock::min_commit_ts, &ReleasedLock::row,
                     &ReleasedLock::rows>{};
  }
};
struct ReleasedRecord {
  uint8_t state = 0;
  Timestamp c0, commit_ts;
  std::vector<Bytes> keys;
  bool resolved = false;
  std::vector<env::KeySpan> spans;
  static constexpr auto fields() {
    return FieldList<&ReleasedRecord::state, &ReleasedRecord::c0, &ReleasedRecord::commit_ts, &ReleasedRecord::keys,
                     &ReleasedRecord::resolved, &ReleasedRecord::spans>{};
  }
};

/// What such a release would have in place of each row: what it reads of it, written back.
template <class Row>
uint64_t sum_of(ddb::test::MemoryState& state, env::Table table) {
  uint64_t sum = 0;
  for (const auto& [key, value] : state[table]) {
    const auto payload = codec::unseal(key, value);
    REQUIRE(payload);
    const auto row = codec::decode<Row>(*payload);
    REQUIRE(row);
    sum += replica::row_hash(key, codec::seal(key, codec::encode(*row)));
  }
  return sum;
}

uint64_t sum_as_stored(ddb::test::MemoryState& state, env::Table table) {
  uint64_t sum = 0;
  for (const auto& [key, value] : state[table]) sum += replica::row_hash(key, value);
  return sum;
}

struct AtLevel {
  explicit AtLevel(uint32_t at_level) : level{at_level} {
    range.id = RangeId{1};
    range.epoch = {1, 1};
  }

  void apply(CommandBody body) {
    env::WriteBatch out;
    REQUIRE(machine.apply({LogIndex{++index}, Term{1}}, {1, std::move(body), level}, range, state, out));
    state.apply(out);
    CHECK(machine.record().hash == sum_as_stored(state, env::Table::data) + sum_of<ReleasedLock>(state, env::Table::lock) +
                                       sum_of<ReleasedRecord>(state, env::Table::txn));
  }

  const uint32_t level;
  uint64_t index = 0;
  proto::RangeDescriptor range;
  ddb::test::MemoryState state;
  DataState machine;
};

/// What a later release may do with a row of its own.
struct Grown {
  uint32_t old = 1;
  Bytes added{"new"};
  static constexpr auto fields() { return FieldList<&Grown::old, &Grown::added>{}; }
  static constexpr std::array since{codec::FieldsSince{.level = 0, .count = 1}, codec::FieldsSince{.level = 7, .count = 2}};
};
struct Old {
  uint32_t old = 1;
  static constexpr auto fields() { return FieldList<&Old::old>{}; }
};

}  // namespace

TEST_CASE("UP2: the same commands come to the same sums by the fields that earlier releases have") {
  for (const uint32_t level : {0U, 2U}) {
    CAPTURE(level);
    AtLevel replica{level};
    const proto::Attempt one{Timestamp{10}, Timestamp{11}}, two{Timestamp{20}, Timestamp{21}},
        three{Timestamp{30}, Timestamp{31}};
    replica.apply(PrepareCommand{.attempt = one,
                                 .anchor = "a",
                                 .min_commit_ts = Timestamp{12},
                                 .writes = {{"a", "row", 1}, {"b", std::nullopt, -1}},
                                 .record = proto::RecordKind::staging,
                                 .keys = {"a", "b"}});
    replica.apply(DecideCommand{.attempt = one, .anchor = "a", .commit_ts = Timestamp{12}, .keys = {"a"}});
    replica.apply(ResolveCommand{.attempt = one, .commit_ts = Timestamp{12}, .keys = {"b"}});
    replica.apply(ForgetCommand{.records = {{one, "a"}}});
    replica.apply(PrepareCommand{.attempt = two,
                                 .anchor = "c",
                                 .min_commit_ts = Timestamp{22},
                                 .writes = {{"c", "row", 1}},
                                 .record = proto::RecordKind::pending,
                                 .keys = {}});
    replica.apply(DecideCommand{.attempt = two, .anchor = "c", .commit_ts = Timestamp{23}, .keys = {}, .spans = {{"c", "d"}}});
    replica.apply(PrepareCommand{.attempt = three,
                                 .anchor = "e",
                                 .min_commit_ts = Timestamp{32},
                                 .writes = {{"e", "row", 1}},
                                 .record = proto::RecordKind::none,
                                 .keys = {}});
    replica.apply(CommitCommand{.attempt = {Timestamp{40}, Timestamp{41}},
                                .commit_ts = Timestamp{41},
                                .writes = {{"f", "row"}, {"g", std::nullopt}},
                                .rows = 1});
    CHECK(replica.state[env::Table::lock].size() == 2);
    CHECK(replica.state[env::Table::txn].size() == 2);
  }
}

TEST_CASE("UP2: a new field is written at its level, and read by whoever knows it") {
  CHECK(codec::encode_at(Grown{}, 0) == codec::encode(Old{}));
  CHECK(codec::encode_at(Grown{}, 6) == codec::encode(Old{}));
  CHECK(codec::encode_at(Grown{}, 7) == codec::encode(Grown{}));
  CHECK(codec::encode_at(Grown{}, 99) == codec::encode(Grown{}));
}
