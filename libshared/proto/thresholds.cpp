#include "proto/thresholds.hpp"

#include <algorithm>
#include <iterator>

namespace ddb::proto {

Thresholds Thresholds::lower(std::span<const Thresholds> all) {
  if (all.size() <= 1) return all.empty() ? Thresholds{unlimited} : all.front();
  return lower(lower(all.first(all.size() / 2)), lower(all.subspan(all.size() / 2)));  // one by one would be quadratic
}

Thresholds Thresholds::lower(const Thresholds& a, const Thresholds& b) {
  return combine(a, b, [](Timestamp x, Timestamp y) { return std::min(x, y); });
}

Thresholds Thresholds::higher(const Thresholds& a, const Thresholds& b) {
  return combine(a, b, [](Timestamp x, Timestamp y) { return std::max(x, y); });
}

Thresholds Thresholds::combine(const Thresholds& a, const Thresholds& b, Timestamp (*choose)(Timestamp, Timestamp)) {
  std::vector<Step> steps;
  std::ranges::set_union(a.steps_, b.steps_, std::back_inserter(steps), {}, &Step::start, &Step::start);
  Thresholds both{choose(a.first_, b.first_)};
  for (const Step& step : steps) both.append(step.start, choose(a.at(step.start), b.at(step.start)));
  return both;
}

Thresholds Thresholds::within(const env::KeySpan& span, Timestamp outside) const {
  Thresholds part{span.start.empty() ? first_ : outside};
  part.append(span.start, at(span.start));
  for (const Step& step : steps_inside(span)) part.append(step.start, step.ts);
  if (!span.end.empty()) part.append(span.end, outside);
  return part;
}

bool Thresholds::is_valid() const {
  return std::ranges::adjacent_find(steps_, std::ranges::greater_equal{}, &Step::start) == steps_.end();
}

Timestamp Thresholds::at(BytesView key) const {
  const auto next = std::ranges::partition_point(steps_, [&](const Step& step) { return step.start <= key; });
  return next == steps_.begin() ? first_ : std::prev(next)->ts;
}

Timestamp Thresholds::lowest(const env::KeySpan& span) const {
  Timestamp ts = at(span.start);
  for (const Step& step : steps_inside(span)) ts = std::min(ts, step.ts);
  return ts;
}

Timestamp Thresholds::highest(const env::KeySpan& span) const {
  Timestamp ts = at(span.start);
  for (const Step& step : steps_inside(span)) ts = std::max(ts, step.ts);
  return ts;
}

std::vector<env::KeySpan> Thresholds::parts(const env::KeySpan& span) const {
  std::vector<env::KeySpan> all{span};
  for (const Step& step : steps_inside(span)) {
    all.back().end = step.start;
    all.push_back({step.start, span.end, span.member});
  }
  return all;
}

std::span<const Thresholds::Step> Thresholds::steps_inside(const env::KeySpan& span) const {
  const auto first = std::ranges::upper_bound(steps_, span.start, {}, &Step::start);
  return {first, span.end.empty() ? steps_.end() : std::ranges::lower_bound(first, steps_.end(), span.end, {}, &Step::start)};
}

void Thresholds::append(const Bytes& start, Timestamp ts) {
  if (ts != (steps_.empty() ? first_ : steps_.back().ts)) steps_.push_back({start, ts});
}

}  // namespace ddb::proto
