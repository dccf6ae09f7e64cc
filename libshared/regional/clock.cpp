#include "regional/clock.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/rule.hpp"

namespace ddb::regional {

namespace {

using std::chrono::milliseconds;

constexpr Duration renewal_interval = milliseconds{100};
constexpr Duration oracle_delay_max = milliseconds{50};  // the oracle's time may jump
/// RC8. A contradiction that only commits reveal is not seen again while the clocks are unused.
constexpr Duration distrust = std::chrono::seconds{30};
/// Monotonic clocks are taken to run at least 7/8 as fast as true time, and at most 8/7.
constexpr int drift_divisor = 8;

/// The lowest timestamp of the slot above `above`.
Timestamp next_in_slot(uint32_t slot, Timestamp above) {
  const auto first = static_cast<uint16_t>(oracle_counters + slot * slot_counters);
  if (above.counter() < first) return Timestamp::of(above.millis(), first);
  return above.counter() + 1U < first + slot_counters ? above.next() : Timestamp::of(above.millis() + 1, first);
}

}  // namespace

// The oracle.

Clock::Question Clock::ask(uint32_t count, Instant now) {
  if (!is_watched_) return {{count}, now};
  asked_ = now;
  return {{count, report(now)}, now, read_wall(source_).bounds()};
}

proto::ClockReport Clock::report(Instant now) const {
  return {id_, node_, read_wall(source_).error_us(), now < contradicted_until_, static_cast<uint64_t>(round_trip_.count())};
}

Instant Clock::renewal_due() const { return is_watched_ ? asked_ + renewal_interval : Instant::max(); }

void Clock::learn(const Question& question, const proto::TimestampReply& reply, Instant now) {
  if (reply.first <= heard_) return;  // a later answer has overtaken it
  heard_ = Timestamp{reply.first.value + question.request.count - 1};
  heard_at_ = now;
  round_trip_ = now - question.asked;
  is_watched_ = reply.regional.has_value();
  const proto::RegionalTime told = reply.regional.value_or(proto::RegionalTime{});
  from_ = told.from;
  ceiling_ = std::max(told.ceiling, heard_);
  slot_ = told.slot && *told.slot < slots ? told.slot : std::nullopt;
  grant_ends_ = DDB_KEEPS("RC1.life") ? question.asked + grant_life : Instant::max();
  revision_ = told.revision;
  if (told.latest_us == 0) return;
  oracle_earliest_ = from_us(told.earliest_us);
  oracle_earliest_at_ = now;
  // RC8: the oracle has read its clock between the two readings here.
  const auto after = read_wall(source_).bounds();
  const bool is_ahead = question.bounds && question.bounds->earliest > from_us(told.latest_us);
  if (is_ahead || (after && after->latest < *oracle_earliest_)) contradict(now);
}

void Clock::contradict(Instant now) {
  if (!DDB_KEEPS("RC8")) return;
  ++counts_.contradictions;
  contradicted_until_ = now + distrust;
}

std::optional<Interval> Clock::trusted_bounds(Instant now) const {
  return now < contradicted_until_ ? std::nullopt : read_wall(source_).bounds();
}

// Timestamps.

Clock::Next Clock::next(Timestamp above, Instant now) {
  if (!DDB_KEEPS("RC6")) above = {};
  const auto bounds = has_grant(now) && !is_behind(awaited_) ? trusted_bounds(now) : std::nullopt;
  if (!bounds) return {.wait = oracle_delay(above, now)};
  const Duration latest = DDB_KEEPS("RC3") ? bounds->latest : bounds->earliest;
  const Timestamp present = std::max(timestamp_at(latest), heard_);
  const Timestamp ts = next_in_slot(DDB_KEEPS("RC1") ? *slot_ : 0, std::max({present, highest_, above}));
  if (ts >= ceiling_ && DDB_KEEPS("RC1.ceiling")) return {};
  // A clock that followed one high floor would delay all its other transactions, and raise the floors of their keys as well.
  if (ts.millis() > present.millis() + 1) return {.wait = time_of(ts) - milliseconds{1} - latest};
  ++counts_.given;
  highest_ = ts;
  return {.ts = ts};
}

Duration Clock::oracle_delay(Timestamp above, Instant now) const {
  if (above <= heard_ || above > ceiling_) return {};
  const Duration oracle_time = time_of(heard_) + (now - heard_at_) + round_trip_;
  return std::clamp(time_of(above) - oracle_time, Duration{}, oracle_delay_max);
}

bool Clock::will_do(Timestamp ts, Timestamp above) const { return ts > above || above > ceiling() || !DDB_KEEPS("RC6.oracle"); }

// Commit wait.

/// RC6: without bounds of its own, it goes by the oracle's, which are old by the time of the answer's trip.
std::optional<Duration> Clock::earliest(Instant now) const {
  if (const auto bounds = trusted_bounds(now)) return DDB_KEEPS("RC4.error") ? bounds->earliest : bounds->latest;
  if (!oracle_earliest_) return std::nullopt;
  const Duration elapsed = now - oracle_earliest_at_;
  return *oracle_earliest_ + elapsed - elapsed / drift_divisor;
}

Timestamp Clock::past(Instant now) const {
  if (!from_) return Timestamp{UINT64_MAX};
  const Timestamp first_present = std::max(*from_, timestamp_at(earliest(now).value_or(Duration{})));
  return first_present ? first_present.prev() : Timestamp{};
}

std::optional<Duration> Clock::time_until_past(Timestamp ts, Instant now) const {
  if (!from_ || ts < *from_) return Duration{};
  const auto time = earliest(now);
  if (!time) return std::nullopt;
  return std::max(time_of(ts) + milliseconds{1} - *time, Duration{});
}

void Clock::committed(Timestamp ts, Instant now) {
  highest_ = std::max(highest_, ts);
  // While a grant lasts, every node waits for the timestamps from from_ on.
  if (!has_grant(now) || ts < from_) return;
  if (const auto bounds = read_wall(source_).bounds(); bounds && timestamp_at(bounds->latest) <= ts) contradict(now);
}

// Metadata and leases.

bool Clock::is_ahead_of_oracle() const { return is_on() && highest_ > heard_ && DDB_KEEPS("RC9.write"); }

bool Clock::is_behind(Revision revision) const { return is_on() && revision > revision_ && DDB_KEEPS("RC9.read"); }

/// The oracle's time may run at half speed (env/lease.hpp).
Duration Clock::lease_margin() { return DDB_KEEPS("RC9.lease") ? 2 * reach : Duration{}; }

// For people.

std::string Clock::obstacle(Instant now) const {
  if (!is_watched_) return {};
  if (now < contradicted_until_) return "its clock contradicts another one";
  const auto error = read_wall(source_).error;
  if (!error) return "the error of its clock is unknown";
  if (*error > error_max) return fmt::format("the error of its clock is above {} ms", error_max / milliseconds{1});
  return has_grant(now) ? "" : "it has no grant from the oracle";
}

}  // namespace ddb::regional
