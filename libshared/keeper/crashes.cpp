#include "keeper/crashes.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/brief.hpp"
#include "keeper/health.hpp"

namespace ddb::keeper {

std::vector<Problem> crash_problems(std::vector<Crash> crashes, int64_t now) {
  const auto age_of = [now](const Crash& crash) {
    return std::chrono::seconds{std::max<int64_t>(now - (crash.millis / 1000), 0)};
  };
  std::erase_if(crashes, [&](const Crash& crash) { return age_of(crash) >= crash_warning_lasts; });
  if (crashes.empty()) return {};
  const Crash& last = *std::ranges::max_element(crashes, {}, &Crash::millis);
  const std::string several = crashes.size() > 1 ? fmt::format("{} crashes within an hour; ", crashes.size()) : "";
  return {{Severity::warning, "crash", fmt::format("{}{} ago, {}", several, brief_time(age_of(last)), last.text),
           "report the lines with event=crash of its log: ddb-oncall(7); this warning ends an hour after the crash"}};
}

}  // namespace ddb::keeper
