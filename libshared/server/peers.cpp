#include "server/peers.hpp"

#include <utility>

#include "replica/batch_parts.hpp"

namespace ddb::server {

namespace {

constexpr size_t batch_bytes_max = 16 << 20;  // beyond: in parts. One message more always fits into a frame
constexpr size_t waiting_max = 8;             // batches; so the first vote or snapshot offer need not be repeated

}  // namespace

void Peers::set_address(StoreId store, const net::Address& address) {
  Peer& peer = peers_.try_emplace(store, Peer{address}).first->second;
  if (peer.address == address) return;
  peer.address = address;
  if (peer.link) dial(store, peer);
}

void Peers::send(proto::PeerBatch batch) {
  const auto found = peers_.find(batch.to);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  peer.used = true;
  if (!peer.link) dial(batch.to, peer);
  if (peer.waiting) {
    if (peer.waiting->size() < waiting_max) peer.waiting->push_back(std::move(batch));
    return;
  }
  for (auto& part : replica::in_parts(std::move(batch), batch_bytes_max)) peer.link->send(std::move(part));
}

void Peers::dial(StoreId store, Peer& peer) {
  const auto up = [this, &peer](const proto::Hello&) {
    auto waiting = std::exchange(peer.waiting, std::nullopt);
    if (!waiting) return;
    for (auto& batch : *waiting) send(std::move(batch));
  };
  const auto down = [this, &peer, store](const Error&) {
    peer.waiting.reset();
    down_(store);
  };
  peer.waiting.emplace();
  peer.link =
      std::make_unique<net::PeerLink>(loop_, identity_, peer.address, net::PeerLink::Events{up, down, [](proto::Packet&&) {}});
  if (!sweep_.pending()) sweep_.after(linger_, [this] { close_unused(); });
}

void Peers::close_unused() {
  for (auto& [store, peer] : peers_) {
    if (!std::exchange(peer.used, false)) peer = {peer.address};
  }
  sweep_.after(linger_, [this] { close_unused(); });
}

}  // namespace ddb::server
