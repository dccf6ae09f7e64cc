#include "server/peers.hpp"

#include <algorithm>
#include <utility>

#include "replica/batch_parts.hpp"

namespace ddb::server {

namespace {

constexpr size_t batch_bytes_max = 16 << 20;  // beyond: in parts. One message more always fits into a frame
constexpr size_t waiting_max = 8;             // batches; so the first vote or snapshot offer need not be repeated

/// FW5: TCP sees nothing wrong, yet heartbeats have not arrived for seconds. Those that wait behind a large batch do not count.
bool hangs(const net::PeerLink& link, const proto::PeerBatch& batch) {
  const proto::BadLink* bad = batch.vitals ? batch.vitals->bad_link(batch.to) : nullptr;
  return bad != nullptr && bad->is_cut && link.output_bytes() == 0 && link.health().is_stable(net::Loop::now());
}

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
  if (!peer.link || hangs(*peer.link, batch)) dial(batch.to, peer);
  if (peer.waiting) {
    if (peer.waiting->size() < waiting_max) peer.waiting->push_back(std::move(batch));
    return;
  }
  for (auto& part : replica::in_parts(std::move(batch), batch_bytes_max)) peer.link->send(std::move(part));
}

void Peers::try_long_packets() {
  for (const auto& [store, peer] : peers_)
    if (peer.link && peer.link->up()) peer.link->try_long_packets();
}

bool Peers::has(const net::Address& address, StoreId store) const {
  return std::ranges::any_of(peers_,
                             [&](const auto& one) { return one.second.address == address && (!store || one.first == store); });
}

bool Peers::is_lossy(StoreId store) const {
  const auto found = peers_.find(store);
  const auto fault = found != peers_.end() && found->second.link ? found->second.link->fault() : std::nullopt;
  return fault && fault->is_lossy;
}

std::vector<proto::LinkFault> Peers::link_faults() const {
  std::vector<proto::LinkFault> faults;
  for (const auto& [store, peer] : peers_)
    if (auto fault = peer.link ? peer.link->fault() : std::nullopt) faults.push_back(*std::move(fault));
  return faults;
}

std::vector<std::string> Peers::addresses() const {
  std::vector<std::string> all;
  for (const auto& [store, peer] : peers_)
    if (peer.link) all.push_back(net::to_string(peer.address));
  return all;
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
