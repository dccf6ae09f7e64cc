#include "cli/repeats.hpp"

#include <algorithm>
#include <utility>

namespace ddb::cli {

namespace {

constexpr Duration first_period = std::chrono::minutes{1};
constexpr Duration period_max = std::chrono::hours{1};
constexpr int period_growth = 10;

/// Without the values that are measured anew each time.
std::string kind_of_line(std::string_view line) {
  std::string kind{line};
  for (const std::string_view key : {" after=", " for=", " free="}) {
    const size_t at = kind.find(key);
    if (at != std::string::npos) kind.erase(at, kind.find(' ', at + 1) - at);
  }
  return kind;
}

}  // namespace

bool Repeats::admit(std::string_view line, Instant now, uint64_t unix_millis) {
  std::erase_if(seen_, [&](const auto& at) { return at.second.count.times == 0 && now >= at.second.due; });
  std::string key = kind_of_line(line);
  if (seen_.size() >= lines_max && !seen_.contains(key)) return true;
  Seen& seen = seen_[std::move(key)];
  if (seen.written < written_max) {
    ++seen.written;
    seen.period = first_period;
    seen.due = now + first_period;
    return true;
  }
  seen.count = {std::string{line}, seen.count.times + 1, unix_millis};
  seen.order = ++admitted_;
  return false;
}

std::vector<Repeats::Count> Repeats::take(Instant now) {
  std::map<uint64_t, Count> due;
  for (auto& [key, seen] : seen_) {
    if (seen.count.times == 0 || now < seen.due) continue;
    due[seen.order] = std::exchange(seen.count, {});
    if (now == Instant::max()) continue;
    seen.period = std::min(period_growth * seen.period, period_max);
    seen.due = now + seen.period;
  }
  std::vector<Count> counts;
  counts.reserve(due.size());
  for (auto& [order, count] : due) counts.push_back(std::move(count));
  return counts;
}

std::optional<Instant> Repeats::next_due() const {
  std::optional<Instant> first;
  for (const auto& [key, seen] : seen_)
    if (seen.count.times > 0) first = std::min(first.value_or(seen.due), seen.due);
  return first;
}

}  // namespace ddb::cli
