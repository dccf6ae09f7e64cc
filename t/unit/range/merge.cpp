// What the entries of a merge make of a range's record (M1, M2, M3, L3, H1).
#include <doctest/doctest.h>

#include "range/data_state.hpp"
#include "unit/support/memory_state.hpp"

using namespace ddb;
using namespace ddb::range;
using namespace ddb::replica;

namespace {

/// The state machine of one range, on rows that it shares with others.
struct Half {
  bool apply(CommandBody body) {
    env::WriteBatch out;
    const bool done = state.apply({LogIndex{++applied}, Term{6}}, {descriptor.epoch.split, std::move(body)}, descriptor, rows, out);
    rows.apply(out);
    return done;
  }
  bool put(BytesView key, uint64_t ts) {
    return apply(CommitCommand{{Timestamp{ts}, Timestamp{ts}}, Timestamp{ts}, {{key, "row"}}, 1});
  }

  ddb::test::MemoryState& rows;
  proto::RangeDescriptor descriptor;
  DataState state{};
  uint64_t applied = 10;
};

const proto::Freeze by_left{RangeId{1}, {1, 3}, {}};

}  // namespace

TEST_CASE("M1: after FREEZE nothing takes effect but what undoes it") {
  ddb::test::MemoryState rows;
  Half right{rows, {RangeId{2}, {"k", {}}, {1, 3}, {}, {}}};
  CHECK_FALSE(right.apply(FreezeCommand{2, by_left}));  // of another configuration
  REQUIRE(right.apply(FreezeCommand{1, by_left}));
  CHECK(right.state.record().frozen == proto::Frozen{by_left, LogIndex{right.applied}, Term{6}});
  const DataRecord frozen = right.state.record();
  CHECK_FALSE(right.put("m", 100));
  CHECK_FALSE(right.apply(ThresholdCommand{Timestamp{50}}));
  CHECK_FALSE(right.apply(FreezeCommand{1, by_left}));
  CHECK(right.state.record() == frozen);
  REQUIRE(right.apply(RaiseCommand{4}));
  CHECK_FALSE(right.state.record().frozen);
  CHECK(right.put("m", 100));
}

TEST_CASE("L3, H1: a merged range has the higher threshold, and counts and sums of both halves") {
  for (const uint64_t threshold : {20, 80}) {
    ddb::test::MemoryState rows;
    Half left{rows, {RangeId{1}, {{}, "k"}, {1, 3}, {}, {}}}, right{rows, {RangeId{2}, {"k", {}}, {1, 3}, {}, {}}};
    REQUIRE(left.apply(ThresholdCommand{Timestamp{50}}));
    REQUIRE(right.apply(ThresholdCommand{Timestamp{threshold}}));
    left.put("a", 100);
    right.put("m", 110);
    right.put("p", 120);
    const DataRecord one = left.state.record(), other = right.state.record();
    right.apply(FreezeCommand{1, by_left});
    proto::RangeDescriptor merged{RangeId{1}, {}, {1, 4}, {}, {}};
    REQUIRE(left.apply(AbsorbCommand{merged, {RangeId{2}, {1, 3}, LogIndex{right.applied}, Term{6}}, Timestamp{200}}));
    const DataRecord& whole = left.state.record();
    CHECK(whole.threshold == std::max(one.threshold, other.threshold));
    CHECK(whole.rows == 3);
    CHECK(whole.versions == 3);
    CHECK(whole.bytes == one.bytes + other.bytes);
    CHECK(whole.hash == one.hash + other.hash);
    CHECK_FALSE(rows.get(env::Table::range, data_record_key(RangeId{2})));
  }
}
