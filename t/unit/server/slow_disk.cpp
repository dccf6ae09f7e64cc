// Fetches, back-pressure and the size of the map (OV6, OV9, OV10, OV12).
#include <doctest/doctest.h>

#include <thread>

#include "client/channel.hpp"
#include "lmdb/map_size.hpp"
#include "server/disk_fetcher.hpp"
#include "server/incoming.hpp"
#include "server/upkeep_throttle.hpp"
#include "server/write_throttle.hpp"

using namespace ddb;
using namespace std::chrono_literals;

TEST_CASE("fetcher: neighbouring extents become one read, and long ones several") {
  const BytesView map = "abcdefghijklmnop";
  const auto joined =
      server::join_extents({map.substr(8, 7), map.substr(2, 2), map.substr(0, 2), map.substr(1, 1), map.substr(5, 1)}, 4);
  CHECK(joined == std::vector<BytesView>{"abcd", "f", "ijkl", "mno"});
}

TEST_CASE("memory: large writes stop first, then followers take small ones only, and these slow down (OV10)") {
  for (const size_t memory : {size_t{64} << 20, size_t{600} << 20, size_t{64} << 30}) {
    const server::MemoryPlan plan{memory};
    const server::Brake small = plan.small_writes(), large = plan.large_writes();
    CHECK(plan.overlay_bytes_max <= memory / 5);
    CHECK_FALSE(large.pause(1 << 20, large.stops_at).has_value());
    CHECK(small.pause(1'000, large.stops_at).value().count() == 0);
    CHECK(plan.append_bytes_max(large.stops_at) == SIZE_MAX);
    CHECK(plan.append_bytes_max(small.slows_at) == server::large_write_bytes);
    CHECK(small.pause(1'000, small.slows_at).value().count() < small.pause(1'000, small.stops_at - 100'000).value().count());
    CHECK_FALSE(small.pause(1, plan.overlay_bytes_max).has_value());
    CHECK(plan.append_bytes_max(plan.overlay_bytes_max) == 0);
  }
}

TEST_CASE("throttle: writes wait in order for a flush, and their senders are told (OV9, OV10)") {
  net::Loop loop;
  size_t overlay = 1'000, told = 0;
  std::vector<uint64_t> resumed;
  server::WriteThrottle throttle{loop,
                                 {500, 1'000, 1s},
                                 {.overlay_bytes = [&] { return overlay; },
                                  .resume = [&](replica::RequestToken from, const auto&) { resumed.push_back(from.request); },
                                  .waiting = [&](const auto& held, NodeId) { told = held.size(); }}};
  proto::ClientRequest write;
  write.body.resize(200);
  for (uint64_t id = 1; id <= 4; ++id) CHECK(throttle.push({replica::ConnectionId{id}, id}, write) == (id < 4));
  throttle.closed(replica::ConnectionId{2});
  loop.run_until([&] { return told > 0; });
  CHECK(told == 2);
  CHECK(resumed.empty());
  overlay = 0;
  loop.run_until([&] { return throttle.waiting() == 0; });
  CHECK(resumed == std::vector<uint64_t>{1, 3});
}

TEST_CASE("notice: a node that waits for its disk gets more time, and is not taken for dead (OV9)") {
  bool is_stalled = false;
  NodeId follower;
  SUBCASE("the disk works") {}
  SUBCASE("a follower's disk has stalled") { is_stalled = true, follower = NodeId{3}; }
  SUBCASE("the disk has stalled") { is_stalled = true; }
  net::Loop loop;
  const net::Identity identity;
  std::unique_ptr<server::Incoming> node;
  net::Timer disk{loop};
  server::Incoming::Events events;
  events.closed = [](replica::ConnectionId) {};
  events.request = [&](replica::RequestToken from, const proto::ClientRequest&) {
    node->tell_waiting({from}, is_stalled, follower);
    if (!is_stalled) disk.after(2'100ms, [&node, from] { node->reply({from, "rows"}); });
  };
  node = server::Incoming::open(loop, {"127.0.0.1", 0}, false, proto::Asked::node, identity, events).value();
  client::Channel channel{loop, identity, node->address()};
  loop.run_until([&] { return channel.up(); });
  std::optional<Result<Bytes>> answer;
  channel.request(
      RangeId{1}, "read", 2s, [&](Result<Bytes>&& reply) { answer = std::move(reply); }, proto::Errand::goes_on, {},
      [] { return net::Loop::now() + 1min; });
  loop.run_until([&] { return answer.has_value(); });
  CHECK(channel.responsive());
  REQUIRE(answer->has_value() != is_stalled);
  if (is_stalled) CHECK(answer->error().message.ends_with(follower ? "a slow disk at node 3" : "its disk is slow"));
}

TEST_CASE("map: its size follows the disk beyond 1 TiB, where there is address space") {
  constexpr uint64_t tebibyte = uint64_t{1} << 40;
  CHECK(lmdb::fitting_map_bytes("", tebibyte, 3 * tebibyte) == lmdb::fitting_map_bytes("", 8 * tebibyte, 0));
  CHECK(lmdb::fitting_map_bytes("", tebibyte, tebibyte / 4) <= tebibyte);
  CHECK(lmdb::fitting_map_bytes("", 1 << 28, 3 * tebibyte) == 1 << 28);
}

TEST_CASE("OV12: upkeep waits for flushes, leaders first, and gives the loop a turn") {
  net::Loop loop;
  const server::MemoryPlan plan{256 << 20};
  size_t overlay_bytes = 0;
  bool is_resumed = false;
  server::UpkeepThrottle throttle{loop, plan, [&] { return overlay_bytes; }, [&] { is_resumed = true; }};
  CHECK(throttle.may_propose());
  overlay_bytes = plan.small_writes().slows_at;
  CHECK_FALSE(throttle.may_apply());
  overlay_bytes = plan.large_writes().slows_at;
  CHECK_FALSE(throttle.may_propose());
  for (int slice = 0; slice < 2; ++slice) {
    loop.run_until([&] { return is_resumed; });
    is_resumed = false;
    CHECK(throttle.may_apply());
    std::this_thread::sleep_for(30ms);
    CHECK_FALSE(throttle.may_apply());
  }
}
