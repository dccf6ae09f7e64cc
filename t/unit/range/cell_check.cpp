// Validation by the cells that were read, at the leader (CV1, CV2).
#include <doctest/doctest.h>

#include "codec/archive.hpp"
#include "codec/row.hpp"
#include "unit/range/data_group.hpp"

using namespace ddb;
using range::test::DataGroup;

namespace {

env::Write row_of_cells(Bytes key, const std::vector<int64_t>& cells) {
  return DataGroup::put(std::move(key), codec::encode_row(1, std::vector<codec::ValueView>(cells.begin(), cells.end())));
}

/// A span as release 0.4.0 reads it.
struct SpanWithoutCells {
  Bytes start;
  Bytes end;

  static constexpr auto fields() { return FieldList<&SpanWithoutCells::start, &SpanWithoutCells::end>{}; }
};

}  // namespace

TEST_CASE("CV1: only a change of a cell that was read is a conflict") {
  DataGroup group;
  std::vector<int64_t> wide(70);
  group.commit_now(
      {row_of_cells("a", {0, 1, 2}), row_of_cells("b", {0, 1, 2}), DataGroup::put("c", "x"), row_of_cells("d", wide)});
  const Timestamp read_ts = group.next_timestamp();
  const auto validation = [&] {
    const Timestamp at = group.next_timestamp();
    return proto::ValidateRequest{
        {read_ts, at}, read_ts, at, {{"a", "f", 0, env::cell_bit(1) | env::cell_bit(3) | env::cell_bit(69)}}};
  };
  group.commit_now({row_of_cells("a", {0, 1, 3})});
  group.commit_now({row_of_cells("a", {0, 1, 4}), row_of_cells("d", wide)});
  group.ask<proto::Done>(validation());
  wide.back() = 1;
  SUBCASE("changed") { group.commit_now({row_of_cells("b", {0, 5, 2})}); }
  SUBCASE("changed back") {
    group.commit_now({row_of_cells("b", {0, 5, 2})});
    group.commit_now({row_of_cells("b", {0, 1, 2})});
  }
  SUBCASE("a cell that was missing") { group.commit_now({row_of_cells("b", {0, 1, 2, 0})}); }
  SUBCASE("a cell beyond the mask") { group.commit_now({row_of_cells("d", wide)}); }
  SUBCASE("deleted") { group.commit_now({{env::WriteKind::erase, "b", ""}}); }
  SUBCASE("inserted") { group.commit_now({row_of_cells("e", {0, 1, 2})}); }
  SUBCASE("no row") { group.commit_now({DataGroup::put("c", "y")}); }
  CHECK(group.ask<Error>(validation()).code == Code::conflict);
}

TEST_CASE("CV2: a validation waits only for a lock that changes what was read") {
  DataGroup group;
  group.commit_now({row_of_cells("a", {0, 1, 2})});
  const Timestamp read_ts = group.next_timestamp();
  const auto other = group.txn({row_of_cells("a", {0, 1, 3})});
  group.ask<proto::PrepareReply>(
      proto::PrepareRequest{other.attempt, "z", other.read_ts, other.writes, {}, proto::RecordKind::none, {}});
  const Timestamp at = group.next_timestamp();
  proto::ValidateRequest request{{read_ts, at}, read_ts, at, {{"a", "b", 0, env::cell_bit(1)}}};
  group.ask<proto::Done>(request);
  request.read_spans.front().cells = env::cell_bit(2);
  const uint64_t waiting = group.send(request);
  group.settle();
  CHECK_FALSE(group.answered(waiting));
}

TEST_CASE("CV1: older programs skip the cells of a span, and their spans have all") {
  const env::KeySpan whole{"a", "b"}, some{"a", "b", 0, 5}, grouped{"a", "b", 7, 5};
  CHECK(codec::encode(whole) == codec::encode(SpanWithoutCells{"a", "b"}));
  CHECK(codec::decode<SpanWithoutCells>(codec::encode(some)).value().end == "b");
  for (const env::KeySpan& span : {whole, some, grouped}) CHECK(codec::decode<env::KeySpan>(codec::encode(span)).value() == span);
}
