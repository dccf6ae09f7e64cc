#include "regional/grants.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/rule.hpp"

namespace ddb::regional {

namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

/// RC7: a grant has surely expired after this long, though monotonic clocks drift.
constexpr Duration grant_expiry = grant_life * 4 / 3;
/// The oracle's time may be this far ahead of its clock, because every commit at one of its timestamps waits that much longer.
constexpr Duration lead_max = 2 * error_max;
/// A larger step of the wall clock is not followed at once (oracle/timestamps.hpp).
constexpr Duration lag_max = milliseconds{500};
/// RC8: a clock repeats its report while it is in doubt.
constexpr Duration contradiction_memory = seconds{2};
/// By then the oracle's time is far above the clock's last ceiling, so another one may get its slot. Nodes report every 5 seconds.
constexpr Duration silence_max = seconds{12};
/// Programs that run for a shorter time are not listed unless they have a grant.
constexpr Duration passing_max = seconds{3};
constexpr size_t clocks_max = 16'384;

uint64_t to_us(Duration time) { return static_cast<uint64_t>(time.count()); }

}  // namespace

void Grants::begin(bool is_noted, Timestamp mark, Instant now) {
  clocks_.clear();
  taken_slots_.clear();
  phase_ = is_noted && DDB_KEEPS("RC7.successor") ? Phase::ending : Phase::idle;
  obstacle_ = "the oracle has a new leader";
  from_ = {};
  ceiling_ = mark;
  grants_end_ = now + grant_expiry;
}

std::string Grants::find_obstacle(const Reading& reading, Timestamp time, Instant now) const {
  if (!settings_.refusal.empty()) return settings_.refusal;
  if (!reading.error) return "the error of the oracle's clock is unknown";
  if (!bounds_) return fmt::format("the error of the oracle's clock is above {} ms", error_max / milliseconds{1});
  if (now < contradicted_until_) return "the clock of " + contradicted_ + " contradicts another one";
  const Duration lead = time_of(time) - bounds_->latest;
  return lead > lead_max || -lead > lag_max ? "the oracle's timestamps have yet to converge with its clock" : "";
}

Timestamp Grants::advance(Timestamp time, Instant now) {
  const Reading reading = read_wall(options_.source);
  bounds_ = reading.bounds();
  std::string obstacle = find_obstacle(reading, time, now);
  const bool is_sound = obstacle.empty();
  const bool may_run = is_sound && settings_.is_wanted && settings_.is_noted;
  if (phase_ != Phase::ending) obstacle_ = std::move(obstacle);
  if (phase_ == Phase::running && !may_run) phase_ = Phase::ending;
  // RC3 while its clock can be trusted. Otherwise only the ceiling is surely above all that was acknowledged (RC7).
  const Timestamp above_all = DDB_KEEPS("RC7") ? ceiling_ : Timestamp{};
  Timestamp least = phase_ == Phase::idle ? Timestamp{}
                    : !is_sound           ? above_all
                                          : timestamp_at(DDB_KEEPS("RC3.oracle") ? bounds_->latest : bounds_->earliest);
  if (phase_ == Phase::ending && (now >= grants_end_ || !DDB_KEEPS("RC7.expiry"))) {
    phase_ = Phase::idle;
    least = above_all;
  } else if (phase_ == Phase::idle && may_run) {
    phase_ = Phase::running;
    from_ = timestamp_at(time_of(time) + milliseconds{1} + (DDB_KEEPS("RC7.notice") ? options_.notice : Duration{}));
    grants_end_ = now;
    least = timestamp_at(bounds_->latest);
  }
  time_ = std::max(time, least);
  return least;
}

proto::RegionalTime Grants::answer(uint64_t asker, Timestamp last, Timestamp mark, Instant now) {
  proto::RegionalTime told;
  const auto known = phase_ == Phase::running && last >= from_ ? clocks_.find(asker) : clocks_.end();
  if (known != clocks_.end() && is_usable(known->second.report)) {
    Known& clock = known->second;
    if (!clock.slot) clock.slot = take_slot();
    told.slot = clock.slot;
  }
  if (told.slot) {
    ceiling_ = std::max(ceiling_, std::min(timestamp_at(time_of(last) + reach), mark));
    known->second.granted_until = grants_end_ = now + grant_expiry;
  }
  if (phase_ != Phase::idle) {
    told.from = from_;
    told.ceiling = ceiling_;
  }
  if (bounds_) {
    told.earliest_us = to_us(bounds_->earliest);
    told.latest_us = to_us(bounds_->latest);
  }
  return told;
}

std::optional<uint32_t> Grants::take_slot() {
  if (taken_slots_.size() == slots) return std::nullopt;
  uint32_t slot = 0;
  while (!taken_slots_.insert(slot).second) ++slot;
  return slot;
}

void Grants::hear(const proto::ClockReport& report, const std::function<std::string()>& address, Instant now) {
  auto known = clocks_.find(report.id);
  if (known == clocks_.end()) {
    if (report.id == 0 || clocks_.size() >= clocks_max) return;
    known = clocks_.emplace(report.id, Known{report, address(), now}).first;
  }
  known->second.report = report;
  known->second.heard = now;
  if (!report.is_contradicted) return;
  contradicted_ = name_of(report, known->second.address);
  contradicted_until_ = now + contradiction_memory;
}

void Grants::forget_silent(Instant now) {
  std::erase_if(clocks_, [&](const auto& entry) {
    const Known& clock = entry.second;
    const bool is_silent = now - clock.heard > silence_max;
    if (is_silent && clock.slot) taken_slots_.erase(*clock.slot);
    return is_silent;
  });
}

proto::ClocksState Grants::state() const {
  using enum proto::ClocksState;
  if (!settings_.is_wanted) return phase_ == Phase::idle ? off : stopping;
  if (phase_ == Phase::running) return time_ >= from_ ? on : starting;
  return obstacle_.empty() ? starting : fallen_back;
}

std::string Grants::reason() const { return state() == proto::ClocksState::fallen_back ? obstacle_ : ""; }

proto::ClocksStatus Grants::status(Instant now) const {
  proto::ClocksStatus status{error_us(), state(), reason()};
  std::map<NodeId, Instant> last_start;
  for (const auto& [id, clock] : clocks_)
    last_start[clock.report.node] = std::max(last_start[clock.report.node], clock.first_heard);
  for (const auto& [id, clock] : clocks_) {
    if (clock.report.node && clock.first_heard < last_start[clock.report.node]) continue;
    const bool has_grant = status.state == proto::ClocksState::on && is_usable(clock.report) && now < clock.granted_until;
    const bool is_lasting = clock.heard - clock.first_heard >= passing_max && now - clock.heard < passing_max;
    if (clock.report.node || has_grant || is_lasting) status.clocks.push_back({clock.report, clock.address, has_grant});
  }
  return status;
}

std::string name_of(const proto::ClockReport& report, const std::string& address) {
  if (report.node) return fmt::format("node {}", report.node.value);
  return address.empty() ? "a gateway" : "the gateway at " + address;
}

const char* name_of(proto::ClocksState state) {
  switch (state) {
    case proto::ClocksState::off: return "off";
    case proto::ClocksState::starting: return "starting";
    case proto::ClocksState::on: return "on";
    case proto::ClocksState::fallen_back: return "fallen back";
    case proto::ClocksState::stopping: return "stopping";
  }
  return "unknown";
}

}  // namespace ddb::regional
