#include "server/peers.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <vector>

#include "unit/net/loopback.hpp"

using namespace ddb;
using namespace ddb::net;
using namespace std::chrono_literals;

namespace {

/// A store that notes the incarnations in the batches that it gets.
struct OtherStore {
  explicit OtherStore(Loop& loop) {
    auto opened = Listener::open(loop, any_port, {}, [this, &loop](ConnectionPtr connection) {
      const auto note = [this](proto::Packet&& packet) { got.push_back(std::get<proto::PeerBatch>(packet).incarnation.value); };
      links.push_back(std::make_unique<Link>(loop, std::move(connection), identity,
                                             Link::Events{[](const proto::Hello&) {}, note, [this](const Error&) { ++closed; }}));
    });
    REQUIRE(opened);
    listener = std::move(*opened);
  }

  Identity identity{42, StoreId{2}};
  std::unique_ptr<Listener> listener;
  std::vector<std::unique_ptr<Link>> links;
  std::vector<uint64_t> got;
  size_t closed = 0;
};

struct TwoStores {
  TwoStores() { peers.set_address(StoreId{2}, other.listener->address()); }

  void send(uint64_t number) {
    proto::PeerBatch batch;
    batch.to = StoreId{2};
    batch.incarnation = Incarnation{number};
    peers.send(std::move(batch));
  }

  Loop loop;
  OtherStore other{loop};
  Identity identity{42, StoreId{1}};
  int downs = 0;
  server::Peers peers{loop, identity, [this](StoreId) { ++downs; }, 200ms};
};

}  // namespace

TEST_CASE_FIXTURE(TwoStores, "a link to a store exists only while it is used, and loses nothing when it is made") {
  run_for(loop, 50ms);
  CHECK(other.links.empty());
  send(1);
  send(2);
  run_until(loop, [&] { return other.closed == 1; });
  send(3);
  run_until(loop, [&] { return other.got.size() == 3; });
  CHECK(other.got == std::vector<uint64_t>{1, 2, 3});
  for (int beat = 0; beat < 30; ++beat) {
    send(4);
    run_for(loop, 20ms);
  }
  CHECK(other.links.size() == 2);
  CHECK(downs == 0);
}

TEST_CASE_FIXTURE(TwoStores, "a store that is not there is reported, and is reached at its new address") {
  OtherStore moved{loop};
  other.listener.reset();
  send(1);
  run_until(loop, [&] { return downs > 0; });
  peers.set_address(StoreId{2}, moved.listener->address());
  send(2);
  run_until(loop, [&] { return !moved.got.empty(); });
  CHECK(moved.got == std::vector<uint64_t>{2});
}

TEST_CASE_FIXTURE(TwoStores, "FW5: a connection whose heartbeats do not arrive is replaced, without losing a batch") {
  server::Peers lasting{loop, identity, [](StoreId) {}};
  lasting.set_address(StoreId{2}, other.listener->address());
  proto::PeerBatch heartbeat;
  heartbeat.to = StoreId{2};
  heartbeat.vitals = proto::Vitals{.bad_links = {{.store = StoreId{2}, .is_cut = true}}};
  for (size_t sent = 1; other.links.size() < 2; ++sent) {
    REQUIRE(sent < 30);
    lasting.send(heartbeat);
    run_until(loop, [&] { return other.got.size() == sent; });
    run_for(loop, 100ms);
  }
}
