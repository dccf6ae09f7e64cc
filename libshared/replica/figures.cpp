#include "replica/figures.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "proto/replicas.hpp"

namespace ddb::replica {

namespace {

constexpr double noteworthy = 0.5;  // of a limit
constexpr double cold = 0.25;       // two that come to less could be one
constexpr size_t busiest_told = 100;
constexpr uint64_t steps_in_minute = 6;
constexpr size_t away_told = 5'000;  // U24: upkeep counts only those that it hears of
constexpr size_t told_max = 1'000;   // of any other kind
constexpr size_t pairs_told = 100;   // of neighbours that could be merged
constexpr size_t looked_at_in_turn = 1'000;
constexpr uint64_t share_in_turn = 10;  // one in so many of those that would be all

void add_steps(std::vector<proto::LoadStep>& sums, const std::vector<proto::LoadStep>& steps) {
  if (sums.size() < steps.size()) sums.resize(steps.size());
  for (size_t i = 0; i < steps.size(); ++i) {
    sums[i].requests += steps[i].requests;
    sums[i].rows += steps[i].rows;
    sums[i].bytes_in += steps[i].bytes_in;
    sums[i].bytes_out += steps[i].bytes_out;
    sums[i].core_us += steps[i].core_us;
    sums[i].past += steps[i].past;
  }
}

double share_of(uint64_t found, uint64_t limit) {
  return static_cast<double>(found) / static_cast<double>(std::max<uint64_t>(limit, 1));
}

/// How much a range does of what it may, in the worst of its steps: 1 is all of one limit.
double share_of_load(const Replica& replica, const proto::LoadLimits& limits, Instant now) {
  if (replica.measured().idle()) return 0;
  constexpr double seconds = std::chrono::duration<double>(Load::step_length).count();
  double most = 0;
  for (const auto& step : replica.measured().steps(now)) {
    most = std::max({most, share_of(step.requests, limits.requests) / seconds, share_of(step.core_us, limits.core_us) / seconds,
                     share_of(step.bytes_in + step.bytes_out, limits.network) / seconds});
  }
  return most;
}

double share_of_limits(const Replica& replica, const proto::LoadLimits& limits, Instant now) {
  return std::max(share_of(replica.size().bytes, limits.size), share_of_load(replica, limits, now));
}

size_t count_on(const proto::RangeDescriptor& range, const std::vector<StoreId>& stores) {
  return static_cast<size_t>(std::ranges::count_if(
      range.replicas, [&](const auto& member) { return std::ranges::find(stores, member.store) != stores.end(); }));
}

/// Of each range one store tells: its leader's, or each if that is one of `stores`, or there is none.
bool is_to_tell(const Replica& replica, const std::vector<StoreId>& stores) {
  if (replica.leads() || !replica.leader()) return true;
  const auto* leader = proto::find_replica(replica.descriptor(), replica.leader());
  return leader == nullptr || std::ranges::find(stores, leader->store) != stores.end();
}

using Ranked = std::vector<std::pair<double, RangeId>>;

void take_first(Ranked ranked, size_t count, std::set<RangeId>& into) {
  const auto last = ranked.begin() + static_cast<ptrdiff_t>(std::min(ranked.size(), count));
  std::ranges::partial_sort(ranked, last, std::greater{});
  for (auto at = ranked.begin(); at != last; ++at) into.insert(at->second);
}

}  // namespace

void Figures::worked(Duration time, Instant now) {
  uint64_t efforts = 0;
  for (const RangeId range : busy_) {
    if (const Replica* replica = replicas_.find(range)) efforts += replica->measured().effort();
  }
  for (const RangeId range : std::exchange(busy_, {})) {
    Replica* replica = replicas_.find(range);
    if (replica == nullptr || efforts == 0) continue;
    const double share = static_cast<double>(replica->measured().effort()) / static_cast<double>(efforts);
    const auto own = std::chrono::duration_cast<Duration>(time * share);
    replica->load()->worked(own, now);
    shedding_.worked(range, own);
  }
}

std::set<RangeId> Figures::worth_telling(const proto::FiguresRequest& of, Instant now) {
  Ranked full, busiest, away;
  for (const auto& [range, replica] : replicas_) {
    const size_t on_stores = of.stores.empty() || !replica->initialised() ? 0 : count_on(replica->descriptor(), of.stores);
    const uint64_t requests = replica->measured().idle() ? 0 : replica->requests_per_1000s(now);
    const double size = share_of(replica->size().bytes, limits_.size), load = share_of_load(*replica, limits_, now);
    // U10: a follower that is asked much tells so, too.
    if (load < noteworthy && ((on_stores == 0 && requests == 0 && size < 1) || !is_to_tell(*replica, of.stores))) continue;
    // Nearly every range is above half of its size in the end, and nothing is to be done for those.
    if (size >= 1 || load >= noteworthy) full.emplace_back(std::max(size, load / noteworthy), range);
    if (requests > 0) busiest.emplace_back(requests, range);
    // Those with fewest replicas elsewhere, and of these the coldest.
    if (on_stores > 0) away.emplace_back(static_cast<double>(on_stores) - load / (1 + load), range);
  }
  std::set<RangeId> ranges;
  take_first(std::move(full), told_max, ranges);
  take_first(std::move(busiest), busiest_told, ranges);
  take_first(std::move(away), away_told, ranges);
  add_in_turn(ranges, of.all_up_to / share_in_turn);
  add_cold_pairs(ranges, now);
  return ranges;
}

/// Each question goes on where the last one ended: so all of them come up in time, though none of them has to.
void Figures::add_in_turn(std::set<RangeId>& ranges, size_t count) {
  auto at = replicas_.after(told_up_to_);
  for (size_t i = 0; i < replicas_.size() && count > 0; ++i, ++at) {
    if (at == replicas_.end()) at = replicas_.begin();
    told_up_to_ = at->first;
    if (!at->second->leads()) continue;
    ranges.insert(at->first);
    --count;
  }
}

void Figures::add_cold_pairs(std::set<RangeId>& ranges, Instant now) {
  size_t pairs = 0;
  const size_t looked_at = std::min(replicas_.size(), looked_at_in_turn);
  auto at = replicas_.after(looked_up_to_);
  for (size_t i = 0; i < looked_at && pairs < pairs_told; ++i, ++at) {
    if (at == replicas_.end()) at = replicas_.begin();
    looked_up_to_ = at->first;
    const Replica& left = *at->second;
    if (!left.leads()) continue;
    const Replica* right = replicas_.right_of(left);
    if (right == nullptr || share_of_limits(left, limits_, now) + share_of_limits(*right, limits_, now) >= cold) continue;
    ranges.insert({left.range(), right->range()});
    ++pairs;
  }
}

proto::FiguresReply Figures::tell(const proto::FiguresRequest& of, Instant now) {
  if (of.limits) limits_ = *of.limits;
  std::set<RangeId> wanted{of.ranges.begin(), of.ranges.end()};
  const bool all = of.all || (wanted.empty() && replicas_.size() <= of.all_up_to);
  if (wanted.empty() && !all) wanted = worth_telling(of, now);
  proto::FiguresReply reply;
  for (const auto& [range, replica] : replicas_) {
    replica->load()->forget_old(now);
    if (!replica->initialised()) continue;
    reply.replicas += 1;
    reply.leaders += replica->leads() ? 1 : 0;
    reply.bytes += replica->size().bytes;
    if (!replica->measured().idle()) add_steps(reply.steps, replica->measured().steps(now));
    if (replica->leads() && replica->measured().steps_since(now) < steps_in_minute) ++reply.unmeasured;
    if (!all && !wanted.contains(range)) continue;
    reply.ranges.push_back(replica->figures(now));
    reply.ranges.back().refused_percent = static_cast<uint32_t>(100 * shedding_.refused_share(range));
    const auto* health = replica->health();
    if (health != nullptr && !health->stopped && !replica->damaged()) reply.ranges.back().damaged = health->damaged;
  }
  return reply;
}

}  // namespace ddb::replica
