#include "oracle/timestamps.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "base/rule.hpp"

namespace ddb::oracle {

namespace {

using std::chrono::milliseconds;

/// Time is steered by no more than this factor, either way (3).
constexpr int steer = 2;
constexpr Duration reach_min = milliseconds{4};
/// CK7: the next mark is proposed when half of the reach is left, and may take twice as long as the last.
constexpr int commits_per_reach = 4;
constexpr Duration slow_commit_min = milliseconds{250};
constexpr Duration slow_commit_max = milliseconds{4500};  // keeps the reach well within the minute that a recovery skips

Duration to_time(uint64_t wall_millis) { return milliseconds{std::min(wall_millis, wall_millis_max)}; }
Duration to_time(Timestamp mark) { return milliseconds{mark.millis()}; }

uint64_t to_millis(Duration time) {
  return static_cast<uint64_t>(std::chrono::duration_cast<milliseconds>(time).count());
}

}  // namespace

void Clock::observe(Timestamp mark, Instant now) {
  // Marks that follow each other faster than time can run come out of a log that is being caught up with.
  const bool live = seen_ && to_time(mark) - to_time(seen_->mark) <= steer * (now - seen_->at);
  seen_ = Sighting{mark, now, live};
}

void Clock::start(Timestamp mark, Instant now, uint64_t wall_millis) {
  const Duration floor = DDB_KEEPS("O1.start") ? to_time(mark) : Duration{};
  const Duration wall = to_time(wall_millis);
  const bool first = mark.millis() == 0;  // a new oracle has nothing to compare the clock with
  const bool known = seen_ && seen_->live;
  const Duration known_max = known ? to_time(seen_->mark) + steer * (now - seen_->at) : Duration{};
  const Duration believed = known                                          ? std::min(wall, known_max)
                            : first || wall - floor <= options_.leap_max   ? wall
                                                                           : floor;
  running_ = true;
  time_ = std::max(floor, believed);
  at_ = started_ = now;
  mark_ = mark;
  commit_time_ = {};
  next_ = DDB_KEEPS("O1.start") ? mark : Timestamp{};
}

void Clock::advance(Instant now, uint64_t wall_millis) {
  DDB_ASSERT(running_);
  DDB_ASSERT(now >= at_);
  const Duration elapsed = now - at_;
  time_ += std::clamp(to_time(wall_millis) - time_, elapsed / steer, elapsed * steer);
  at_ = now;
}

std::optional<Timestamp> Clock::take(uint32_t count, Instant now, uint64_t wall_millis) {
  DDB_ASSERT(count >= 1);
  DDB_ASSERT(count <= timestamps_max);
  advance(now, wall_millis);
  const Timestamp first = std::max(next_, Timestamp::of(to_millis(time_), 0));
  if (DDB_KEEPS("O1.mark") && first.value + count > mark_.value) return std::nullopt;
  next_ = Timestamp{first.value + count};  // a full counter carries into the next millisecond
  return first;
}

Timestamp Clock::peek(Instant now, uint64_t wall_millis) {
  advance(now, wall_millis);
  return std::max(next_, Timestamp::of(to_millis(time_), 0));
}

void Clock::skip_to(Timestamp ts) {
  next_ = std::max(next_, ts);
  time_ = std::max(time_, to_time(ts));
}

/// How far the next mark is ahead of time (5, 6).
Duration Clock::reach(uint64_t wall_millis) const {
  const Duration lead = time_ - to_time(wall_millis), made_up = (at_ - started_) / steer;
  const Duration usual = std::min(options_.window, std::max({options_.window - lead, made_up, reach_min}));
  if (commit_time_ < slow_commit_min || !DDB_KEEPS("CK7")) return usual;
  // Time that is far ahead runs at half speed. With the full reach, elections in a row would add to its lead.
  const Duration slow = commits_per_reach * commit_time_;
  return std::max(usual, lead > slow ? slow / steer : slow);
}

bool Clock::low(Instant now, uint64_t wall_millis) {
  advance(now, wall_millis);
  return mark_ < Timestamp::of(to_millis(time_ + reach(wall_millis) / 2), 0);
}

Timestamp Clock::next_mark(Instant now, uint64_t wall_millis) {
  advance(now, wall_millis);
  return std::max(mark_, Timestamp::of(to_millis(time_ + reach(wall_millis)), 0));
}

void Clock::raise(Timestamp mark, Duration commit_time) {
  DDB_ASSERT(running_);
  commit_time_ = std::clamp(commit_time, commit_time_ / 2, slow_commit_max);
  mark_ = std::max(mark_, mark);
}

}  // namespace ddb::oracle
