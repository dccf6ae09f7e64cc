#include "txn/admission.hpp"

#include <algorithm>

namespace ddb::txn {

namespace {

constexpr size_t lanes_max = 1024;
constexpr int misses_to_act = 4;
constexpr int misses_to_lift = 10;  // the first ones still wait behind the work from before the limit
constexpr double first_limit = 2;
constexpr double limit_step = 0.5;
constexpr int slack_parts = 2;  // running beside others may use one such part of the time that a statement has to spare
constexpr Duration giving_up_min = std::chrono::milliseconds{100};  // a client that leaves sooner has other reasons
constexpr Duration retry_after_max = std::chrono::minutes{1};
// In timeouts of the lane:
constexpr int wait_timeouts = 2;
constexpr int retry_timeouts = 8;
constexpr int calm_timeouts = 10;

}  // namespace

Instant Admission::Lane::latest_start(const Statement& statement) const {
  const Duration time = statement.timeout > Duration{} ? statement.timeout : timeout;
  return statement.arrived + std::clamp(time - usual * 3 / 2, time / 8, time * 2 / 3);
}

/// OV1.
void Admission::Lane::watch(bool missed, Instant now) {
  misses = missed ? std::min(misses + 1, misses_to_act) : std::max(misses - 1, 0);
  if (misses < misses_to_act || now < exempt_until) return;
  *this = {.timeout = timeout, .troubled = now, .limit = first_limit, .growth = limit_step, .usual = timeout / slack_parts};
}

/// OV2. The target is relative to the fastest run, so that distance and slow disks are not taken for load.
void Admission::Lane::adjust(Duration ran, bool missed, Instant now) {
  if (!missed) fastest = std::min(fastest, ran);
  usual += (ran - usual) / 8;
  const Duration alone = fastest < timeout ? fastest : Duration{};
  const bool is_fast = ran <= alone + (timeout - alone) / slack_parts;
  if (is_fast && missed) return;  // its client had nearly given up before it began
  if (is_fast) {
    misses = 0;
    if (static_cast<double>(running.size() + 2) > limit) limit += growth;
    // It speeds up again, unless a single statement more could make all of them late.
    if (2 * ran < timeout || limit >= 3) growth = std::min(growth * (1 + 1 / limit), limit_step);
    return;
  }
  is_full = true;
  growth = limit_step / 8;
  misses = missed && limit < 2 ? misses + 1 : 0;
  limit = std::max(limit - (missed ? 1 : limit_step / 2), 1.0);
  if (misses < misses_to_lift) return;
  limit = 0;
  exempt_until = now + calm_timeouts * timeout;
}

void Admission::arrive(const Statement& statement, Instant now) {
  const auto found = lanes_.find(statement.kind);
  if (found == lanes_.end() || found->second.limit == 0 || statement.timeout > wait_timeouts * found->second.timeout)
    return decisions_.push_back({statement.id});
  Lane& lane = found->second;
  // With a margin, because a refusal now is better than one after the wait.
  const Instant start = now + lane.interval() * static_cast<Duration::rep>(lane.waiting.size()) * 3 / 2;
  if (lane.is_full && start > lane.latest_start(statement)) turn_down(lane, statement, now);
  else lane.waiting.push_back(statement);
  advance(lane, now);
}

void Admission::end(const Statement& statement, Outcome outcome, Instant now) {
  const Duration took = now - statement.arrived;
  const bool timed_out = statement.timeout > Duration{} && took >= statement.timeout * 9 / 10;  // alarms are not exact
  if (outcome == Outcome::missed && !timed_out && took < giving_up_min) outcome = Outcome::unknown;
  const bool missed = outcome == Outcome::missed;
  if (!lanes_.contains(statement.kind) && (!missed || lanes_.size() >= lanes_max)) return;
  Lane& lane = lanes_[statement.kind];
  if (missed) {
    lane.timeout = timed_out ? statement.timeout : took;
    lane.troubled = now;
  }
  if (lane.limit == 0) {
    if (outcome != Outcome::unknown) lane.watch(missed, now);
    return;
  }
  if (const auto ran = lane.running.extract(statement.id)) {
    if (outcome != Outcome::unknown) lane.adjust(now - ran.mapped(), missed, now);
  } else {
    for (auto* queue : {&lane.overdue, &lane.waiting})
      if (const auto at = std::ranges::find(*queue, statement.id, &Statement::id); at != queue->end()) queue->erase(at);
  }
  advance(lane, now);
}

void Admission::tick(Instant now) {
  for (auto at = lanes_.begin(); at != lanes_.end();) {
    Lane& lane = at->second;
    const bool is_calm = now - lane.troubled > calm_timeouts * std::max(lane.timeout, giving_up_min);
    if (is_calm) lane.limit = 0;
    std::erase_if(lane.running, [&](const auto& one) { return now - one.second > wait_timeouts * lane.timeout; });
    advance(lane, now);
    at = is_calm ? lanes_.erase(at) : std::next(at);
  }
}

/// OV3: every wait is bounded, whatever the running statements do.
void Admission::advance(Lane& lane, Instant now) {
  const auto is_open = [&] { return lane.limit == 0 || lane.has_room(); };
  while (!lane.waiting.empty()) {
    if (lane.limit > 0 && now > lane.latest_start(lane.waiting.front())) {
      turn_down(lane, lane.waiting.front(), now);
      lane.waiting.pop_front();
    } else if (is_open()) {
      admit_first(lane, lane.waiting, now);
    } else {
      break;
    }
  }
  // Spare room goes to the newest, whose client is most likely to wait for the answer.
  for (; !lane.overdue.empty() && is_open(); lane.overdue.pop_back()) {
    lane.running[lane.overdue.back().id] = now;
    decisions_.push_back({lane.overdue.back().id});
  }
  while (!lane.overdue.empty() && now - lane.overdue.front().arrived >= wait_timeouts * lane.timeout)
    admit_first(lane, lane.overdue, now);
}

void Admission::admit_first(Lane& lane, std::deque<Statement>& queue, Instant now) {
  lane.running[queue.front().id] = now;
  decisions_.push_back({queue.front().id});
  queue.pop_front();
}

/// Refused clients are told to return one after the other, at about the rate at which the lane admits.
void Admission::turn_down(Lane& lane, const Statement& statement, Instant now) {
  if (!statement.refusable || statement.timeout == Duration{}) {
    lane.overdue.insert(std::ranges::upper_bound(lane.overdue, statement.arrived, {}, &Statement::arrived), statement);
    return;
  }
  lane.troubled = now;
  const Instant earliest = now + lane.timeout / 4;
  lane.next_retry = std::max(lane.next_retry + lane.interval(), earliest);
  if (lane.next_retry > now + retry_timeouts * lane.timeout) lane.next_retry -= retry_timeouts / 2 * lane.timeout;
  decisions_.push_back({statement.id, std::min(lane.next_retry - now, retry_after_max)});
}

}  // namespace ddb::txn
