#include "keeper/clocks.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "regional/grants.hpp"

namespace ddb::keeper {

namespace {

std::string in_ms(Duration time) { return fmt::format("{:.1f} ms", std::chrono::duration<double, std::milli>{time}.count()); }

}  // namespace

bool matter_here(const proto::ClocksStatus& status) {
  const auto matters = [](const proto::KnownClock& clock) {
    return clock.report.error_us || regional::from_us(clock.report.round_trip_us) > 2 * regional::error_max;
  };
  return status.state != proto::ClocksState::off || status.error_us || std::ranges::any_of(status.clocks, matters);
}

std::string clocks_fact(const proto::ClocksStatus& status) {
  std::optional<uint64_t> error = status.error_us;
  size_t unknown = error ? 0 : 1;
  Duration round_trip{};
  std::optional<Duration> gain;
  for (const proto::KnownClock& clock : status.clocks) {
    error = std::max(error, clock.report.error_us);
    unknown += clock.report.error_us ? 0 : 1;
    round_trip = std::max(round_trip, regional::from_us(clock.report.round_trip_us));
    gain = std::max(gain, regional::gain(clock.report));
  }
  const std::string state = fmt::format("regional ones {}", regional::name_of(status.state));
  if (!error) return fmt::format("{}; errors unknown; the oracle is up to {} away", state, in_ms(round_trip));
  const std::string errors = fmt::format("errors up to {}{}", in_ms(regional::from_us(*error)),
                                         unknown == 0 ? "" : fmt::format(", {} unknown", unknown));
  const bool is_on = status.state == proto::ClocksState::on;
  if (gain <= Duration{}) return fmt::format("{}; {}; they {} nothing", state, errors, is_on ? "save" : "would save");
  return fmt::format("{}; {}; they {} a commit up to {}", state, errors, is_on ? "save" : "would save", in_ms(*gain));
}

std::vector<Problem> clock_problems(const proto::ClocksStatus& status) {
  constexpr const char* remedy = "see ddb-status clocks, and DDB_CLOCK in ddb-regions(7)";
  if (status.state == proto::ClocksState::fallen_back)
    return {{Severity::warning, "regional-clocks", "all timestamps come from the oracle, because " + status.reason, remedy}};
  const auto lacks_bound = [](const proto::KnownClock& clock) { return !regional::is_usable(clock.report); };
  const auto first = std::ranges::find_if(status.clocks, lacks_bound);
  if (status.state != proto::ClocksState::on || first == status.clocks.end()) return {};
  const auto others = std::ranges::count_if(status.clocks, lacks_bound) - 1;
  const std::string who =
      regional::name_of(first->report, first->address) + (others == 0 ? " waits" : fmt::format(" and {} more wait", others));
  return {{Severity::warning, "regional-clocks", who + " for the oracle's timestamps: the clock's error is unknown or too large",
           remedy}};
}

}  // namespace ddb::keeper
