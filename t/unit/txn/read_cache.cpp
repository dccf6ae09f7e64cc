#include "txn/read_cache.hpp"

#include "unit/txn/one_range.hpp"

namespace {

ReadReply leased_row(uint64_t since, uint64_t until, KeySpan span = {"p", ""}) {
  ReadReply reply = one_range::values({"9.99"});
  reply.lease = {std::move(span), Timestamp{since}, Timestamp{until}};
  return reply;
}

ReadRequest point_at(const Bytes& key, uint64_t ts) {
  ReadRequest request = one_range::point(key);
  request.read_ts = Timestamp{ts};
  return request;
}

/// Two ranges that meet at "p". The price is cached, under a lease from 5 to 100.
struct CachedPrice : Ranges {
  CachedPrice() { cache.learn("price", point_at("price", 8), leased_row(5, 100)); }
  KeySpan range_of(BytesView key) const override { return key < "p" ? KeySpan{"", "p"} : KeySpan{"p", ""}; }

  void read_and_commit(uint64_t c0) {
    world.coordinator.read("price", one_range::point("price"));
    world.give_timestamp(10);
    CHECK(world.read_done()->from_cache);
    world.coordinator.commit(one_range::one_write);
    world.give_timestamp(c0);
  }

  ReadCache cache{1 << 16};
  one_range::World world{{.ranges = this, .cache = &cache}};
};

}  // namespace

TEST_CASE_FIXTURE(CachedPrice, "E6: a cached read leaves one request that cannot commit after the lease") {
  read_and_commit(11);
  const auto sent = world.sent_as<CommitRequest>();
  CHECK(sent.read_spans.empty());
  CHECK(sent.latest == Timestamp{100});
}

TEST_CASE_FIXTURE(CachedPrice, "E6: a commit after the lease renews it, and is still one request") {
  read_and_commit(101);
  CHECK(world.sent_as<ReadRequest>().read_ts == Timestamp{101});
  world.reply(leased_row(5, 200));
  CHECK(world.sent_as<CommitRequest>().latest == Timestamp{200});
}

TEST_CASE_FIXTURE(CachedPrice, "E6: it validates if the range has been written since") {
  read_and_commit(101);
  CHECK(world.sent_as<ReadRequest>().read_ts == Timestamp{101});
  world.reply(leased_row(50, 200));
  CHECK(world.sent_as<proto::ValidateRequest>().read_spans == std::vector{span_of("price")});
}

TEST_CASE_FIXTURE(CachedPrice, "E6: one read renews the lease, and rows stay only if nothing was written") {
  CHECK_FALSE(cache.find("price", point_at("price", 4)));
  CHECK_FALSE(cache.find("price", point_at("price", 60)));
  CHECK(cache.find("price", point_at("price", 100)));
  CHECK_FALSE(cache.find("price", point_at("price", 101)));
  cache.learn("q", point_at("q", 110), leased_row(5, 200));
  CHECK(cache.find("price", point_at("price", 111)));
  cache.learn("q", point_at("q", 210), leased_row(205, 300));
  cache.learn("price", point_at("price", 112), leased_row(5, 200));  // a late reply
  CHECK_FALSE(cache.find("price", point_at("price", 211)));
  CHECK_FALSE(cache.unchanged_until(span_of("price"), Timestamp{111}));
  cache.learn("r", point_at("r", 310), leased_row(305, 400, {"r", ""}));  // after a split
  CHECK_FALSE(cache.knows("q"));
  cache.learn("r", point_at("r", 410), one_range::values({"no longer cached"}));
  CHECK_FALSE(cache.knows("r"));
}

TEST_CASE_FIXTURE(CachedPrice, "E6: the cache is bounded, and does not answer reads that lock") {
  ReadRequest locking = point_at("price", 9);
  locking.update_id = Timestamp{9};
  cache.learn("price", locking, leased_row(5, 100));
  CHECK_FALSE(cache.find("price", locking));
  int hits = 0;
  for (int i = 0; i < 2000; ++i) cache.learn("q", point_at("q" + std::to_string(i), 9), leased_row(5, 100));
  for (int i = 0; i < 2000; ++i) hits += cache.find("q", point_at("q" + std::to_string(i), 9)) ? 1 : 0;
  CHECK(hits > 0);
  CHECK(hits < 512);
}
