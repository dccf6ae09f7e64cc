// Reads of many spans, and of the rows behind index entries: R7, R8.
#include <doctest/doctest.h>

#include "codec/key.hpp"
#include "env/span.hpp"
#include "unit/range/data_group.hpp"

using namespace ddb;
using range::test::DataGroup;

namespace {

proto::ReadRequest batch_of_spans(Timestamp ts, std::vector<env::KeySpan> spans, uint32_t rows_max = 100) {
  proto::ReadRequest request{ts, {}, {}, false, rows_max, 1 << 20};
  request.spans = std::move(spans);
  return request;
}

Bytes followed_row_key(int64_t id) {
  Bytes key = "row";
  codec::append_key_part(key, id);
  return key;
}

/// Rows 1 to 3, and a request for their entries in a descending index.
proto::ReadRequest indexed_rows(DataGroup& group) {
  Bytes index;
  codec::append_key_prefix(index, 1, 1);
  for (auto& member : group.members) member.host.range.span = {};
  for (const int64_t id : {1, 2, 3}) {
    Bytes entry = index;
    codec::append_key_part(entry, std::string_view{"same"}, {.descending = true});
    codec::append_key_part(entry, id);
    group.commit_now({DataGroup::put(followed_row_key(id), "old"), DataGroup::put(entry, "")});
  }
  auto request = batch_of_spans(group.next_timestamp(), {{index, prefix_end(index)}});
  request.follow = {"row", 1};
  return request;
}

}  // namespace

TEST_CASE("R7: a batch answers its spans in their order, each up to the limit") {
  DataGroup group;
  group.commit_now({DataGroup::put("b1", "1"), DataGroup::put("b2", "2"), DataGroup::put("b3", "3"), DataGroup::put("k", "4")});
  auto request = batch_of_spans(group.next_timestamp(), {env::point_span("k"), {"d", "e"}, {"b", "c"}}, 2);
  const auto reply = group.ask<proto::ReadReply>(request);
  CHECK(reply.rows == std::vector<env::KeyValue>{{"k", "4"}, {"b1", "1"}, {"b2", "2"}});
  CHECK(reply.spans == std::vector<env::SpanResult>{{true, 1}, {true, 0}, {true, 2, env::KeySpan{"b3", "c"}}});
  request.reverse = true;
  CHECK(group.ask<proto::ReadReply>(request).rows[1].key == "b3");
  request.bytes_max = 1;
  CHECK(group.ask<proto::ReadReply>(request).spans == std::vector<env::SpanResult>{{true, 1}, {}, {}});
  CHECK(group.ask<Error>(batch_of_spans(request.read_ts, {{"c", "b"}})).code == Code::usage);
  CHECK(group.ask<Error>(batch_of_spans(request.read_ts, {{"b", "c"}}, 0)).code == Code::usage);
  CHECK(group.ask<Error>(batch_of_spans({}, {{"b", "c"}})).code == Code::usage);
}

TEST_CASE("R7: a batch waits for latches, and leaves spans with locks unread") {
  DataGroup group;
  group.ask<proto::PrepareReply>(range::test::prepare(group.txn({DataGroup::put("k", "v")}), "z"));
  group.send(group.txn({DataGroup::put("b", "v")}));
  group.give();
  const auto read = group.send(batch_of_spans(group.next_timestamp(), {{"j", "l"}, env::point_span("k"), {"b", "c"}}));
  group.give();
  CHECK_FALSE(group.answered(read));
  group.commit();
  CHECK(group.answer<proto::ReadReply>(read).spans == std::vector<env::SpanResult>{{}, {}, {true, 1}});
}

TEST_CASE("R7: nobody commits below a batch, small or large") {
  for (const size_t others : {size_t{1}, size_t{100}}) {
    DataGroup group;
    const auto early = group.txn({DataGroup::put("k", "v")});
    auto request = batch_of_spans(group.next_timestamp(), std::vector<env::KeySpan>(others, {"b", "c"}));
    request.spans.push_back({"j", "l"});
    group.ask<proto::ReadReply>(request);
    CHECK(group.ask<proto::CommitReply>(early).commit_ts > request.read_ts);
  }
}

TEST_CASE("R8: rows that are latched or locked are not followed, and nobody commits below the others") {
  DataGroup group;
  auto request = indexed_rows(group);
  const auto early = group.txn({DataGroup::put(followed_row_key(3), "new")});
  group.ask<proto::PrepareReply>(range::test::prepare(group.txn({DataGroup::put(followed_row_key(1), "new")}), "z"));
  group.send(group.txn({DataGroup::put(followed_row_key(2), "new")}));
  group.give();
  request.read_ts = group.next_timestamp();
  const auto read = group.send(request);
  group.give();
  CHECK(group.answer<proto::ReadReply>(read).followed == std::vector<std::optional<Bytes>>{{}, {}, "old"});
  CHECK(group.ask<proto::CommitReply>(early).commit_ts > request.read_ts);
}

TEST_CASE("R8: rows of another range on the same store are not followed") {
  DataGroup group;
  const auto request = indexed_rows(group);
  group.host().range.span.end = followed_row_key(2);
  CHECK(group.ask<proto::ReadReply>(request).followed == std::vector<std::optional<Bytes>>{"old", {}, {}});
}
