#include "replica/store_health.hpp"

#include <algorithm>
#include <utility>

#include "base/rule.hpp"

namespace ddb::replica {

namespace {

using namespace std::chrono_literals;
using proto::Ailment;
using proto::Vitals;

// A store is worse than its peers if it takes so many times as long, and a margin more.
constexpr int worse_factor = 4;
constexpr Duration sync_margin = 20ms;
constexpr Duration lateness_margin = 50ms;
constexpr Duration slowness_onset = 8s;           // longer than a burst of flushes
constexpr Duration examination_interval = 300ms;  // about
constexpr int64_t lateness_weight_max = 5;        // most of a MovingMedian

// Of a single wait for the disk or a timestamp.
constexpr Duration suspicious_wait = 500ms;  // peers are asked to try as well
constexpr Duration stalled_wait = 2s;
constexpr Duration stall_onset = 600ms;  // after a pause of the process, the answer may just be unread
constexpr Duration convincing_streak = 5s;

constexpr Duration doubtful_sync = 100ms;  // such a figure is kept fresh, whatever the peers report
constexpr Duration probe_pause_min = 250ms;
constexpr Duration probe_pause_max = 2s;
constexpr uint64_t light_bytes_per_s = 1 << 20;

// Stores notice a peer's death, and its return, at different times. These cover the difference.
constexpr Duration cut_onset = 1500ms;
constexpr Duration outage_memory = 5s;

uint64_t whole_us(Duration time) { return static_cast<uint64_t>(time / 1us); }
uint64_t whole_ms(Duration time) { return static_cast<uint64_t>(time / 1ms); }

/// The lower one of two, so that two slow stores of three are both found. Zero if there are no figures.
uint64_t lower_median(std::vector<uint64_t> figures) {
  std::ranges::sort(figures);
  return figures.empty() ? 0 : figures[(figures.size() - 1) / 2];
}

bool is_worse(Duration own, uint64_t peer_us, Duration margin) {
  return own > margin && (whole_us(own - margin) / worse_factor > peer_us || !DDB_KEEPS("SK1"));
}

}  // namespace

StoreHealth::StoreHealth(StoreId self, const PeerWatch& peers, TimestampQueue& timestamps)
    : self_{self},
      peers_{peers},
      timestamps_{timestamps},
      slow_disk_{slowness_onset},
      stalled_disk_{stall_onset},
      starved_{slowness_onset},
      no_timestamps_{stall_onset} {}

/// A thread that is late because it is busy is not starved: its successor would be as busy.
void StoreHealth::ticked(Instant due, Instant now) {
  const Instant expected = std::max(due, std::exchange(ticked_at_, now));
  const Duration explained = DDB_KEEPS("SK1.busy") ? worse_factor * std::exchange(worked_, {}) : Duration{};
  if (expected >= now) return;
  delay_max_ = std::max(delay_max_, now - expected);
  late_max_ = std::max(late_max_, now - expected - explained);
}

void StoreHealth::examine(const std::vector<StoreId>& neighbours, Instant now) {
  Witnesses witnesses;
  bool has_old_witness = false;  // earlier releases only report whether their disks stall
  for (const StoreId peer : neighbours) {
    if (!is_linked(peer)) continue;
    if (const Vitals* vitals = peers_.vitals_of(peer)) witnesses.push_back(vitals);
    else has_old_witness |= peers_.is_well(peer);
  }
  examine_links(neighbours, now);
  examine_processor(witnesses, now);
  examine_disk(witnesses, has_old_witness, now);
  examine_timestamps(witnesses, now);
  conclude(now);

  const auto is_own_cut = [&](const proto::BadLink& link) {
    return link.is_cut && std::ranges::any_of(witnesses, [&](const Vitals* peer) { return !peer->bad_link(link.store); });
  };
  may_have_fitter_peer_ = vitals_.ailment != Ailment::none || std::ranges::any_of(vitals_.bad_links, is_own_cut);
  examined_at_ = now;
}

bool StoreHealth::is_linked(StoreId peer) const {
  const Vitals* vitals = peers_.vitals_of(peer);
  return !peers_.is_silent(peer) && (vitals == nullptr || vitals->hears(self_));
}

void StoreHealth::examine_links(const std::vector<StoreId>& neighbours, Instant now) {
  // Loss shows mostly on busy links, so it may seem to end when the leaders have left (SK2).
  for (const StoreId peer : lossy_peers_) losses_.try_emplace(peer, Duration{});
  for (auto& [peer, loss] : losses_) loss.observe(lossy_peers_.erase(peer) > 0 && DDB_KEEPS("SK6.lossy"), now);
  for (const StoreId peer : neighbours) {
    const bool is_lossy = losses_.contains(peer) && losses_.at(peer).is_confirmed();
    if (is_linked(peer) && !is_lossy) continue;
    const auto [outage, is_new] = outages_.try_emplace(peer);
    if (is_new || outage->second.last != examined_at_) outage->second.since = now;
    outage->second.last = now;
  }
  const Duration memory = DDB_KEEPS("SK6.memory") ? outage_memory : Duration{};
  std::erase_if(outages_, [&](const auto& at) { return now - at.second.last > memory; });
  vitals_.bad_links.clear();
  for (const auto& [peer, outage] : outages_)
    vitals_.bad_links.push_back({peer, peers_.is_silent(peer), outage.last == now && now - outage.since >= cut_onset});
}

void StoreHealth::examine_processor(const Witnesses& witnesses, Instant now) {
  // A pause also delays the examinations, so it counts for those that it has cost.
  const Duration late = std::exchange(late_max_, {});
  const int64_t weight = DDB_KEEPS("SK2.weight") ? std::min(1 + late / examination_interval, lateness_weight_max) : 1;
  for (int64_t i = 0; i < weight; ++i) lateness_.add(late);
  vitals_.lateness_us = whole_us(lateness_.get());
  if (witnesses.empty() && lateness_.get() > lateness_margin) return;  // its own pauses may have cost it the witnesses
  std::vector<uint64_t> others;
  for (const Vitals* peer : witnesses) others.push_back(peer->lateness_us);
  starved_.observe(is_worse(lateness_.get(), lower_median(others), lateness_margin), now);
}

void StoreHealth::examine_disk(const Witnesses& witnesses, bool has_old_witness, Instant now) {
  disk_.sample(now);
  delay_.add(std::exchange(delay_max_, {}));
  const Duration wait = disk_.wait(now);
  vitals_.sync_us = whole_us(disk_.sync_time());
  vitals_.disk_wait_ms = whole_ms(wait);
  vitals_.logged_per_s = disk_.bytes_per_s();

  // An idle disk is faster than a loaded one without being better.
  std::vector<uint64_t> others;
  for (const Vitals* peer : witnesses) {
    if (vitals_.logged_per_s <= worse_factor * peer->logged_per_s + light_bytes_per_s || !DDB_KEEPS("SK1.load"))
      others.push_back(peer->disk_time_us());
  }
  vitals_.peer_sync_us = lower_median(others);
  // The end of a sync waits for the thread as a timer does, but may come earlier in the same pause.
  const bool is_slow = !others.empty() && is_worse(disk_.sync_time() - 2 * delay_.get(), vitals_.peer_sync_us, sync_margin);
  slow_disk_.observe(is_slow, now);
  if (is_slow) slow_sync_time_ = disk_.sync_time();
  // Leaders and status judge by this figure, and must not follow each good moment.
  if (slow_disk_.is_intermittent()) vitals_.sync_us = std::max(vitals_.sync_us, whole_us(slow_sync_time_));

  // A disk that always takes seconds is slow, and must not count as stalled towards the end of each sync.
  const bool is_overdue = wait >= suspicious_wait && wait > worse_factor * std::min(disk_.last_sync_time(), stalled_wait);
  const auto is_faster = [&](const Vitals* peer) { return is_worse(wait, peer->disk_time_us(), {}); };
  const bool is_alone = has_old_witness || stalled_disk_.is_acute(now) || std::ranges::any_of(witnesses, is_faster);
  stalled_disk_.observe(is_overdue && wait >= stalled_wait && is_alone && DDB_KEEPS("A8"), now);
  if (stalled_disk_.is_acute(now)) slow_disk_.confirm(now);

  vitals_.suspects_disk = (is_slow || is_overdue) && !slow_disk_.is_confirmed();
  const bool is_asked = std::ranges::any_of(witnesses, &Vitals::suspects_disk) && DDB_KEEPS("SK3.peers");
  const bool is_doubtful =
      is_slow || slow_disk_.is_confirmed() || std::max(disk_.sync_time(), disk_.last_sync_time()) >= doubtful_sync;
  needs_samples_ = is_asked || (is_doubtful && !witnesses.empty() && DDB_KEEPS("SK3.self"));
}

/// Probes leave a slow disk idle half of the time.
bool StoreHealth::wants_probe(Instant now) const {
  return needs_samples_ && disk_.idle_time(now) >= std::clamp(disk_.last_sync_time(), probe_pause_min, probe_pause_max);
}

void StoreHealth::examine_timestamps(const Witnesses& witnesses, Instant now) {
  const Duration wait = timestamps_.wait(now);
  vitals_.timestamp_wait_ms = whole_ms(wait);
  vitals_.timestamp_streak_ms = whole_ms(timestamps_.streak(now));

  // When the oracle comes back, some store is the first to notice. That does not make the others sick.
  const auto is_served = [&](const Vitals* peer) {
    return peer->timestamp_streak_ms >= whole_ms(std::min(wait / 2, convincing_streak)) || !DDB_KEEPS("SK5.peers");
  };
  const bool is_alone = no_timestamps_.is_acute(now) || std::ranges::any_of(witnesses, is_served);
  no_timestamps_.observe(wait >= stalled_wait && is_alone && DDB_KEEPS("SK5"), now);

  const auto waits = [](const Vitals* peer) { return peer->timestamp_wait_ms >= whole_ms(suspicious_wait); };
  if (no_timestamps_.is_confirmed() || std::ranges::any_of(witnesses, waits)) timestamps_.probe();
}

void StoreHealth::conclude(Instant now) {
  if (vitals_.ailment == Ailment::none) ailing_since_ = now;
  vitals_.ailment = stalled_disk_.is_acute(now)     ? Ailment::stalled_disk
                    : no_timestamps_.is_confirmed() ? Ailment::no_timestamps
                    : starved_.is_confirmed()       ? Ailment::starved
                    : slow_disk_.is_confirmed()     ? Ailment::slow_disk
                                                    : Ailment::none;
  vitals_.ailing_ms = vitals_.ailment == Ailment::none ? 0 : whole_ms(now - ailing_since_);
}

}  // namespace ddb::replica
