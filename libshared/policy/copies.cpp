#include "policy/copies.hpp"

#include <algorithm>
#include <cmath>

#include "codec/archive.hpp"
#include "policy/memory.hpp"

namespace ddb::policy {

namespace {

constexpr Duration forecast_window = std::chrono::minutes{2};
constexpr double empty_copy_bytes = 1 << 20;  // its steps take about as long as so many bytes

}  // namespace

Backlog read_backlog(const env::MetaRange& entries) {
  const auto entry = std::ranges::find(entries.entries, backlog_key, &env::MetaEntry::key);
  return entry == entries.entries.end() ? Backlog{} : codec::decode<Backlog>(entry->value).value_or(Backlog{});
}

std::optional<uint64_t> Forecast::update(const Backlog& backlog, Timestamp now) {
  const double work = static_cast<double>(backlog.bytes) + empty_copy_bytes * static_cast<double>(backlog.copies);
  // New work would hide the progress before it.
  if (!work_.empty() && work > 1.1 * work_.back().second) work_.clear();
  work_.emplace_back(now, work);
  while (work_.size() > 2 && time_since(work_[1].first, now) >= forecast_window) work_.pop_front();
  if (backlog.copies == 0) return 0;
  const auto& [then, before] = work_.front();
  if (before <= work) return std::nullopt;
  return static_cast<uint64_t>(std::ceil(std::chrono::duration<double>(time_since(then, now)).count() * work / (before - work)));
}

}  // namespace ddb::policy
