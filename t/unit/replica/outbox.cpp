// What leaves a store, and when.
#include "unit/replica/parts.hpp"

using namespace ddb;
using namespace ddb::replica;
using ddb::replica::test::Parts;

namespace {

constexpr StoreId other{12};

proto::LogRecord record_of(uint64_t range, std::vector<proto::Entry> entries = {}) {
  return {{RangeId{range}, ReplicaId{1}}, std::nullopt, std::move(entries), std::nullopt};
}

proto::Entry entry_at(uint64_t index, Bytes data) {
  return {Term{1}, LogIndex{index}, proto::EntryKind::command, std::move(data)};
}

std::vector<proto::RaftMessage> a_vote() { return {{ReplicaId{1}, ReplicaId{2}, Term{6}, proto::RequestVoteReply{}}}; }

}  // namespace

TEST_CASE("a message that stands for something in the log leaves once that is durable (B1)") {
  Parts parts;
  const Replica& replica = parts.live(Parts::range(1, "a", "c", {other}));
  Outbox& outbox = parts.outbox;
  outbox.write(record_of(1));
  outbox.send_synced(replica, a_vote());
  const auto batch = outbox.next_batch();
  outbox.release();
  CHECK(outbox.take_messages().empty());
  outbox.synced(batch->number);
  const auto sent = outbox.take_messages();
  REQUIRE(sent.size() == 1);
  CHECK(sent.front().to == other);
  CHECK(sent.front().messages.size() == 1);
}

TEST_CASE("nothing is synced for the sake of a message alone: it waits for the batch before it") {
  Parts parts;
  const Replica& replica = parts.live(Parts::range(1, "a", "c", {other}));
  Outbox& outbox = parts.outbox;
  outbox.write(record_of(1));
  const auto batch = outbox.next_batch();
  outbox.send_synced(replica, a_vote());
  outbox.release();
  CHECK(outbox.take_messages().empty());
  outbox.synced(batch->number);
  CHECK(outbox.take_messages().size() == 1);
  outbox.send_synced(replica, a_vote());
  outbox.release();
  CHECK(outbox.take_messages().size() == 1);
}

TEST_CASE("messages to one store go together, and none to who is not known") {
  Parts parts;
  const Replica& replica = parts.live(Parts::range(1, "a", "c", {other}));
  parts.outbox.send_heartbeat(other);
  parts.outbox.send(replica, ReplicaId{2}, proto::Unrest{});
  parts.outbox.send(replica, ReplicaId{2}, proto::Unrest{});
  parts.outbox.send(replica, ReplicaId{9}, proto::Unrest{});
  const auto sent = parts.outbox.take_messages();
  REQUIRE(sent.size() == 1);
  CHECK(sent.front().messages.size() == 2);
}

TEST_CASE("within a batch a later record of a replica replaces what it voids (W5)") {
  Outbox outbox{{}, BatchNumber{5}};
  outbox.write(record_of(1, {entry_at(11, "a"), entry_at(12, "b")}));
  outbox.write(record_of(2, {entry_at(11, "x")}));
  outbox.write(record_of(1, {entry_at(12, "c")}));
  CHECK(outbox.last_of(RangeId{1}) == BatchNumber{5});
  const auto batch = outbox.next_batch();
  REQUIRE(batch);
  CHECK(batch->number == BatchNumber{5});
  REQUIRE(batch->records.size() == 2);
  CHECK(batch->records.front().entries == std::vector{entry_at(11, "a"), entry_at(12, "c")});
  CHECK(outbox.last_of(RangeId{1}) == BatchNumber{5});
  CHECK_FALSE(outbox.next_batch());
  CHECK(outbox.cover_batch().number == BatchNumber{6});
}

TEST_CASE("SK12: a bounded number of messages waits for a sync that does not end") {
  Parts parts;
  const Replica& replica = parts.live(Parts::range(1, "a", "c", {other}));
  parts.outbox.write(record_of(1));
  const auto batch = parts.outbox.next_batch();
  for (int i = 0; i < 33'000; ++i) parts.outbox.send_synced(replica, a_vote());
  parts.outbox.synced(batch->number);
  CHECK(parts.outbox.take_messages().at(0).messages.size() == 32'768);
}
