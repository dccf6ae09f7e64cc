#include "replica/peer_watch.hpp"

#include <utility>

namespace ddb::replica {

namespace {

constexpr int beats_per_silence = 3;

}  // namespace

PeerWatch::News PeerWatch::heard(const proto::PeerBatch& batch, Instant now) {
  Peer& peer = peers_[batch.from];
  if (batch.incarnation < peer.incarnation) return News::stale;
  const bool changed = batch.incarnation != peer.incarnation || (batch.ailing && !peer.ailing);
  const bool was_silent = peer.silent;
  full_ -= peer.space != proto::Space::ample;
  full_ += batch.space != proto::Space::ample;
  if (batch.vitals || batch.incarnation != peer.incarnation) peer.vitals = batch.vitals;
  peer = {batch.incarnation, now, batch.ailing, false, batch.level, batch.space, batch.is_congested, std::move(peer.vitals)};
  return changed ? News::changed : was_silent ? News::back : News::none;
}

bool PeerWatch::lost(StoreId peer) { return !std::exchange(peers_[peer].silent, true); }

bool PeerWatch::is_silent(StoreId peer) const {
  const auto found = peers_.find(peer);
  return found == peers_.end() || found->second.silent;
}

bool PeerWatch::is_well(StoreId peer) const {
  const auto found = peers_.find(peer);
  return found != peers_.end() && !found->second.silent && !found->second.ailing;
}

const proto::Vitals* PeerWatch::vitals_of(StoreId peer) const {
  const auto found = peers_.find(peer);
  return found != peers_.end() && found->second.vitals ? &*found->second.vitals : nullptr;
}

proto::Ailment PeerWatch::ailment_of(StoreId peer) const {
  const proto::Vitals* vitals = vitals_of(peer);
  return vitals != nullptr ? vitals->ailment : proto::Ailment::none;
}

std::optional<uint32_t> PeerWatch::level_of(StoreId peer) const {
  const auto found = peers_.find(peer);
  return found == peers_.end() || !found->second.incarnation ? std::nullopt : std::optional{found->second.level};
}

Incarnation PeerWatch::incarnation_of(StoreId peer) const {
  const auto found = peers_.find(peer);
  return found == peers_.end() ? Incarnation{} : found->second.incarnation;
}

proto::Space PeerWatch::space_of(StoreId peer) const {
  const auto found = peers_.find(peer);
  return found == peers_.end() ? proto::Space::ample : found->second.space;
}

std::vector<StoreId> PeerWatch::fallen_silent(Instant now) {
  std::vector<StoreId> out;
  // Who stood still itself has heard nobody, and must not blame others for it.
  const bool stood_still = now - last_look_ >= silence_;
  last_look_ = now;
  for (auto& [store, peer] : peers_) {
    if (stood_still) peer.heard = now;
    if (peer.silent || now - peer.heard < silence_) continue;
    peer.silent = true;
    out.push_back(store);
  }
  return out;
}

bool PeerWatch::beat_due(Instant now) {
  if (now < next_beat_) return false;
  next_beat_ = now + silence_ / beats_per_silence;
  return true;
}

}  // namespace ddb::replica
