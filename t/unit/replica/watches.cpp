// What a store knows of its peers, its disk and its lease: Q2, A6, A8, D5.
#include <doctest/doctest.h>

#include "proto/recovery.hpp"
#include "replica/disk_watch.hpp"
#include "replica/peer_watch.hpp"
#include "replica/store_lease.hpp"

using namespace ddb;
using namespace ddb::replica;
using namespace std::chrono_literals;

namespace {

constexpr Instant dawn{1h};
constexpr StoreId neighbour{12};

proto::PeerBatch heartbeat(uint64_t incarnation, bool ailing = false) {
  return {1, neighbour, StoreId{11}, Incarnation{incarnation}, {}, ailing};
}

}  // namespace

TEST_CASE("a peer's restart is news, and so is an ailing disk; words from before are void (Q2, A6)") {
  using News = PeerWatch::News;
  PeerWatch peers{1s};
  CHECK(peers.heard(heartbeat(2), dawn) == News::changed);
  CHECK(peers.heard(heartbeat(2), dawn) == News::none);
  CHECK(peers.heard(heartbeat(1), dawn) == News::stale);
  CHECK(peers.is_well(neighbour));
  CHECK(peers.heard(heartbeat(2, true), dawn) == News::changed);
  CHECK_FALSE(peers.is_well(neighbour));
  CHECK(peers.heard(heartbeat(2), dawn) == News::none);
  CHECK(peers.heard(heartbeat(3), dawn) == News::changed);
}

TEST_CASE("what a peer's program knows is as it last said; a program that says nothing knows nothing new") {
  PeerWatch peers{1s};
  CHECK_FALSE(peers.level_of(neighbour));
  peers.lost(neighbour);
  CHECK_FALSE(peers.level_of(neighbour));
  peers.heard(heartbeat(1), dawn);
  CHECK(peers.level_of(neighbour) == 0);
  auto newer = heartbeat(2);
  newer.level = proto::program_level;
  peers.heard(newer, dawn);
  CHECK(peers.level_of(neighbour) == proto::program_level);
}

TEST_CASE("a peer's silence is noticed once, and not by who stood still himself (Q2)") {
  PeerWatch peers{1s};
  peers.fallen_silent(dawn);
  peers.heard(heartbeat(1), dawn);
  CHECK(peers.fallen_silent(dawn + 900ms).empty());
  CHECK(peers.fallen_silent(dawn + 1s) == std::vector{neighbour});
  CHECK(peers.fallen_silent(dawn + 1100ms).empty());
  CHECK_FALSE(peers.is_well(neighbour));
  peers.heard(heartbeat(1), dawn + 1200ms);
  CHECK(peers.fallen_silent(dawn + 10s).empty());
  CHECK(peers.fallen_silent(dawn + 10900ms).empty());
  CHECK(peers.fallen_silent(dawn + 11s) == std::vector{neighbour});
}

TEST_CASE("one slow sync does not change a disk's figure, and idleness does not either") {
  DiskWatch disk;
  Instant now = dawn;
  const auto sync = [&](Duration time) {
    disk.began_write(now);
    disk.wrote(now += time);
    disk.sample(now);
  };
  for (int i = 0; i < 9; ++i) sync(30ms);
  sync(2s);
  for (int i = 0; i < 9; ++i) disk.sample(now += 1s);
  CHECK(disk.sync_time() == 30ms);
  CHECK(disk.last_sync_time() == 2s);
  CHECK(disk.wait(now) == 0s);
}

TEST_CASE("a large write may take longer, as long as the disk gets on with it (A8)") {
  DiskWatch disk;
  disk.began_write(dawn, 32'000'000);
  CHECK(disk.wait(dawn + 1s) == 0s);
  CHECK(disk.wait(dawn + 3s) == 1s);
}

TEST_CASE("what a peer's disk has left is as it last said, also while it is silent (A7)") {
  PeerWatch peers{1s};
  CHECK_FALSE(peers.any_full());
  auto full = heartbeat(1);
  full.space = proto::Space::low;
  peers.heard(full, dawn);
  peers.heard(full, dawn);
  CHECK(peers.any_full());
  peers.lost(neighbour);
  CHECK(peers.space_of(neighbour) == proto::Space::low);
  peers.heard(heartbeat(2), dawn);
  CHECK_FALSE(peers.any_full());
  CHECK(peers.space_of(neighbour) == proto::Space::ample);
}

TEST_CASE("a lease counts from when it was asked for, and orders are known before it holds (D5, N4)") {
  StoreTurn turn;
  turn.now = dawn;
  OracleCalls calls;
  bool held_before = true;
  StoreLease* self = nullptr;
  StoreLease lease{turn, {}, calls, [&](const env::MetaRange&) { held_before = self->is_valid(); }};
  self = &lease;
  lease.tick();
  lease.tick();
  const auto asked = calls.take();
  REQUIRE(asked.size() == 1);
  CHECK(lease.due() == Instant::max());
  turn.now += 10s;
  CHECK_FALSE(lease.is_valid());
  calls.answer(asked.front().token, proto::OracleReply{env::MetaRange{}});
  CHECK_FALSE(held_before);
  CHECK(lease.is_valid());
  turn.now = dawn + std::chrono::milliseconds{proto::store_lease_ms} - 1s;
  CHECK_FALSE(lease.is_valid());
}

TEST_CASE("a store that was written off has failed; one that is not answered asks again (N4)") {
  StoreTurn turn;
  turn.now = dawn;
  OracleCalls calls;
  StoreLease lease{turn, {}, calls, [](const env::MetaRange&) {}};
  lease.tick();
  calls.answer(calls.take().front().token, fail(Code::unavailable, "no oracle"));
  CHECK_FALSE(turn.failed);
  CHECK(lease.due() == dawn + 200ms);
  turn.now = lease.due();
  lease.tick();
  calls.answer(calls.take().front().token,
               proto::OracleReply{Error{Code::refused, "written off", "", proto::written_off_prefix}});
  CHECK(turn.failed);
}
