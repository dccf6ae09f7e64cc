#include "keeper/probe.hpp"

#include <algorithm>
#include <utility>

#include "base/rule.hpp"
#include "codec/archive.hpp"
#include "proto/admin.hpp"
#include "proto/echo.hpp"
#include "replica/store.hpp"

namespace ddb::keeper {

namespace {

constexpr Duration ping_timeout = std::chrono::milliseconds{600};
constexpr Duration retransmission_min = std::chrono::milliseconds{150};  // TCP waits at least 200 ms
constexpr uint32_t pings_on_clean_link = 16;
constexpr uint32_t pings_max = 32;
constexpr uint64_t chronic_ms = 10'000;
constexpr uint32_t short_pings = 4;  // come first, so that a link which loses only long packets does not seem cut (FW6)
constexpr Duration timer_delay_min = std::chrono::milliseconds{70};  // below the 100 ms period of a processor quota
constexpr uint64_t loop_window_ms_min = 300;  // a starved process begins its probe just when it has got its turn
static_assert(Probe::bad_pings_min * (ping_timeout + Probe::tick_interval) < Probe::duration_max);

uint64_t whole_millis(Duration time) { return time / std::chrono::milliseconds{1}; }

}  // namespace

Probe::Probe(const proto::ProbeRequest& request, const std::vector<std::string>& peers, Send send)
    : send_{std::move(send)}, ranges_{request.ranges} {
  for (const std::string& address : peers)
    if (std::ranges::count(request.silent, address) == 0) links_.push_back({.report = {.address = address}});
}

bool Probe::tick(Instant now, Duration computed, replica::Store* store) {
  began_ ? time_loop(now, computed) : begin(now, store);
  ticked_ = now;
  computed_ = computed;
  for (const Link& link : links_)
    if (link.ping != 0 && now - link.sent >= ping_timeout) ping_ended(link.ping, false, now);
  const bool is_writing = store != nullptr && !is_full_ && watch_store(*store, now);
  if (store != nullptr && store->is_from_old_image()) store_.ailment = proto::Ailment::old_image;
  const bool is_pinging = std::ranges::any_of(links_, [](const Link& link) { return link.ping != 0; });
  const bool is_timing = processor_.window_ms < std::max(loop_window_ms_min, 2 * processor_.stalled_ms);
  return now - *began_ >= duration_max || (!is_writing && !is_pinging && !is_timing);
}

void Probe::begin(Instant now, replica::Store* store) {
  began_ = now;
  for (Link& link : links_) ping_again(link, now);
  if (store == nullptr) return;
  for (const proto::BadLink& link : store->vitals().bad_links)
    if (store->peers().ailment_of(link.store) == proto::Ailment::failed_disk && DDB_KEEPS("DG5"))
      store_.failed_peers.push_back(link.store);
  is_full_ = store->status({.ranges = {RangeId{}}, .keys = {}}).full;
  for (auto& [range, after] : ranges_) {
    const replica::Replica* replica = store->replica(range);
    if (replica == nullptr || is_full_) continue;
    // A range that clients write to needs no entry of ours, and a replica that is catching up only has to make progress.
    if (replica->raft().last().index <= after && DDB_KEEPS("DG1")) store->append_noop(range, now);
    after = std::min(after, replica->raft().applied_index());
  }
}

void Probe::time_loop(Instant now, Duration computed) {
  const Duration late = now - ticked_ - tick_interval;
  const Duration stalled = DDB_KEEPS("DG3.busy") ? late - (computed - computed_) : late;
  processor_.window_ms = whole_millis(now - *began_);
  if (late >= timer_delay_min) processor_.late_ms += whole_millis(late);
  if (stalled < timer_delay_min) return;
  processor_.stalled_ms += whole_millis(stalled);
  ++processor_.stalls;
}

/// True while there is more to see. An applied entry is committed, and synced on this store (A1).
bool Probe::watch_store(replica::Store& store, Instant now) {
  // The median of an idle store is stale, and the last sync may be an exception: further entries decide.
  const uint64_t last_ms = whole_millis(store.last_sync_time());
  // A disk that has been sick for a while keeps its figure fresh, and may be fast at times (SK2).
  const uint64_t median_ms = store.vitals().sync_us / 1000;
  const bool is_chronic = store.vitals().ailment == proto::Ailment::slow_disk && store.vitals().ailing_ms >= chronic_ms;
  store_.sync_ms = is_chronic ? median_ms : std::min(median_ms, last_ms);
  store_.stuck_ms = store.vitals().disk_wait_ms;
  store_.ailment = store.vitals().ailment;
  const bool is_in_doubt = last_ms >= slow_sync_ms && store_.sync_ms < slow_sync_ms;
  store_.committed.reset();
  for (const auto& [range, after] : ranges_) {
    const replica::Replica* replica = store.replica(range);
    if (replica == nullptr) continue;
    const LogIndex applied = replica->raft().applied_index();
    store_.committed = store_.committed.value_or(true) && applied > after;
    if (is_in_doubt && applied == replica->raft().last().index) store.append_noop(range, now);
  }
  return is_in_doubt || !store_.committed.value_or(true);
}

void Probe::ping_ended(uint64_t ping, bool is_answered, Instant now) {
  const auto link = std::ranges::find(links_, ping, &Link::ping);
  if (link == links_.end()) return;
  if (!is_answered) {
    ++link->report.lost;
  } else if (++link->report.answered > 1) {  // the first answer has waited for the handshakes
    link->round_trips.push_back(now - link->sent);
    const Duration limit = std::ranges::min(link->round_trips) + retransmission_min;
    link->report.late = std::ranges::count_if(link->round_trips, [&](Duration time) { return time >= limit; });
  }
  ping_again(*link, now);
}

/// One ping at a time, so that a short stall of either process delays only one of them.
void Probe::ping_again(Link& link, Instant now) {
  const uint32_t sent = link.report.answered + link.report.lost, bad = link.report.late + link.report.lost;
  link.ping = 0;
  if (bad >= bad_pings_min || sent >= (bad == 0 ? pings_on_clean_link : pings_max)) return;
  link.ping = ++last_ping_;
  link.sent = now;
  // Nodes and oracles of release 0.4.0 answer this too, from memory, and to the key of a gateway.
  send_(link.ping, link.report.address,
        sent < short_pings ? codec::encode(proto::AdminRequest{proto::EventsRequest{}}) : proto::long_echo());
}

proto::ProbeReply Probe::reply(uint64_t wall_millis) const {
  proto::ProbeReply out{.store = store_, .processor = processor_, .wall_millis = wall_millis};
  for (const Link& link : links_) out.links.push_back(link.report);
  return out;
}

}  // namespace ddb::keeper
