#include "backup/timeline.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "backup/times.hpp"
#include "base/rule.hpp"

namespace ddb::backup {

namespace {

constexpr size_t remembered_ends = 16;
constexpr uint32_t timeline_digit_shift = 28, copy_digit = 0xc;

Timestamp start_of(const Parts& timeline) {
  const auto full = std::ranges::find(timeline, Kind::full, &Part::kind);
  return (full != timeline.end() ? *full : timeline.front()).to;
}

}  // namespace

Timeline new_timeline(uint64_t random, bool is_of_copy) {
  const uint64_t digit = is_of_copy ? copy_digit : 1 + (random >> 32) % (copy_digit - 1);
  return static_cast<Timeline>(digit << timeline_digit_shift | random % (1U << timeline_digit_shift));
}

std::vector<Parts> timelines_of(const Parts& parts) {
  std::map<Timeline, Parts> by_id;
  for (const Part& part : parts) by_id[part.timeline].push_back(part);
  std::vector<Parts> timelines;
  for (auto& [id, own] : by_id) timelines.push_back(std::move(own));
  std::ranges::stable_sort(timelines, {}, [](const Parts& own) { return own.back().to; });
  return timelines;
}

Parts parts_of(Parts parts, Timeline timeline) {
  std::erase_if(parts, [&](const Part& part) { return part.timeline != timeline; });
  return parts;
}

Result<Timeline> choose_timeline(const Parts& parts, Timestamp at, const std::string& where) {
  std::vector<Parts> candidates = timelines_of(parts);
  const Timeline last = candidates.back().back().timeline;
  const bool is_of_copy = std::to_underlying(last) >> timeline_digit_shift == copy_digit;
  const Timestamp last_start = is_of_copy ? Timestamp{} : start_of(candidates.back());
  std::erase_if(candidates, [&](const Parts& own) {
    return at ? start_of(own) > at || !has_reached(own.back().to, at) : own.back().to < last_start;
  });
  if (candidates.empty()) return last;  // whose reader says what it lacks
  if (candidates.size() == 1) return candidates.front().back().timeline;
  std::string listed;
  for (const Parts& own : candidates) {
    listed += fmt::format("{}{} from {} to {}", listed.empty() ? "" : ", ", name_of(own.back().timeline), shown(start_of(own)),
                          shown(own.back().to));
  }
  return fail(Code::usage, fmt::format("copies of the cluster have written to {}, in the timelines {}", where, listed),
              "choose one with --timeline");
}

bool ChainRecord::has_moved_to(const std::vector<std::string>& addresses) const {
  return !oracles.empty() && !addresses.empty() && std::ranges::find_first_of(oracles, addresses) == oracles.end();
}

bool ChainRecord::remembers(Timestamp end) const { return std::ranges::binary_search(ends, end); }

bool ChainRecord::explains(const Parts& parts) const {
  return std::ranges::all_of(parts, [&](const Part& part) { return part.to < horizon || remembers(part.to); });
}

void ChainRecord::adopt(Timeline own, const Parts& parts) {
  if (timeline != own) *this = {.timeline = own};
  if (explains(parts)) return;
  horizon = parts.back().to;
  add(horizon, parts);
}

void ChainRecord::add(Timestamp end, const Parts& parts) {
  if (!remembers(end)) ends.insert(std::ranges::lower_bound(ends, end), end);
  const Timestamp newest = parts.empty() ? Timestamp{} : parts.back().to;
  if (ends.size() > remembered_ends) horizon = std::max(horizon, std::min(ends[ends.size() - remembered_ends], newest));
  ends.erase(ends.begin(), std::ranges::lower_bound(ends, horizon));
  // While writes fail, their ends pile up behind the newest file, which must stay.
  const auto failed = std::ranges::upper_bound(ends, newest);
  if (ends.end() - failed > 2 * std::ptrdiff_t{remembered_ends} && *failed != end) ends.erase(failed);
}

bool is_own_timeline(std::span<const ChainRecord> records, const Parts& parts) {
  ChainRecord all;
  for (const ChainRecord& record : records) {
    const auto is_listed = [&](Timestamp end) { return std::ranges::binary_search(parts, end, {}, &Part::to); };
    if (std::ranges::none_of(record.ends, is_listed) && DDB_KEEPS("J31.listed")) continue;
    all.horizon = std::max(all.horizon, record.horizon);
    all.ends.insert(all.ends.end(), record.ends.begin(), record.ends.end());
  }
  std::ranges::sort(all.ends);
  return all.explains(parts) || !DDB_KEEPS("J31");
}

}  // namespace ddb::backup
