#include "txn/span_set.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "base/rule.hpp"
#include "codec/group_key.hpp"

namespace ddb::txn {

namespace {

/// An empty end lies above every key.
bool reaches(const env::KeySpan& span, const Bytes& key) { return span.end.empty() || key <= span.end; }

void extend(env::KeySpan& span, const Bytes& end) {
  if (span.end.empty()) return;
  if (end.empty() || span.end < end) span.end = end;
}

}  // namespace

env::KeySpan span_of(BytesView key) {
  env::KeySpan span{Bytes{key}, Bytes{key}};
  span.end.push_back('\0');
  return span;
}

void SpanSet::add(env::KeySpan span) {
  DDB_ASSERT(span.end.empty() || span.start < span.end);
  normal_ = spans_.empty();
  constexpr size_t usual_spans = 4;
  if (spans_.empty()) spans_.reserve(usual_spans);
  spans_.push_back(std::move(span));
  if (spans_.size() <= 2 * spans_max_) return;  // seldom: a scan of many pages adds neighbours
  normalize();
  if (spans_.size() > spans_max_) join_neighbours();
}

bool SpanSet::covers(BytesView key) const {
  return std::ranges::any_of(spans_, [&](const env::KeySpan& span) { return codec::contains(span, key); });
}

const std::vector<env::KeySpan>& SpanSet::spans() {
  normalize();
  if (spans_.size() > spans_max_) join_neighbours();
  return spans_;
}

void SpanSet::normalize() {
  if (!normal_) merge(false);
}

/// Joins the spans that touch. Unless `mixes_cells`, only those with the same cells: one row that is read whole must not widen a scan.
void SpanSet::merge(bool mixes_cells) {
  const bool by_cells = !mixes_cells && DDB_KEEPS("CV1.apart");
  const auto kind = [&](const env::KeySpan& span) { return std::pair{span.member, by_cells ? span.cells : env::all_cells}; };
  const auto precedes = [&](const env::KeySpan& a, const env::KeySpan& b) { return kind(a) != kind(b) ? kind(a) < kind(b) : a.start < b.start; };
  if (!std::ranges::is_sorted(spans_, precedes)) std::ranges::sort(spans_, precedes);
  size_t kept = 0;
  for (auto& span : spans_) {
    if (kept > 0 && kind(spans_[kept - 1]) == kind(span) && reaches(spans_[kept - 1], span.start)) {
      extend(spans_[kept - 1], span.end);
      if (mixes_cells) spans_[kept - 1].cells |= span.cells;
    } else if (env::KeySpan& place = spans_[kept++]; &place != &span) {
      place = std::move(span);
    }
  }
  spans_.resize(kept);
  normal_ = true;
}

/// Halves their number, so that it stays rare.
void SpanSet::join_neighbours() {
  merge(true);
  while (spans_.size() > std::max<size_t>(spans_max_ / 2, 1)) {
    std::vector<env::KeySpan> joined;
    for (size_t i = 0; i < spans_.size(); ++i) {
      joined.push_back(std::move(spans_[i]));
      if (i + 1 == spans_.size() || spans_[i + 1].member != joined.back().member) continue;
      joined.back().end = std::move(spans_[++i].end);
      joined.back().cells |= spans_[i].cells;
    }
    spans_.swap(joined);
    if (spans_.size() == joined.size()) return;  // each member has one left
  }
}

}  // namespace ddb::txn
