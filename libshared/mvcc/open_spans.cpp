#include "mvcc/open_spans.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace ddb::mvcc {

namespace {

constexpr size_t open_generations_max = 4;
constexpr size_t open_spans_max = 2048;  // of a generation; then their hull replaces them

bool ends_above(const Bytes& end, BytesView key) { return end.empty() || key < end; }

}  // namespace

void OpenSpans::add(env::KeySpan span, uint64_t question) {
  if (empty() || (generations_.back().question < question && generations_.size() < open_generations_max))
    generations_.emplace_back();
  generations_.back().question = question;
  auto& ends = generations_.back().ends;
  auto other = ends.upper_bound(span.start);
  if (other != ends.begin() && ends_above(std::prev(other)->second, span.start)) span.start = (--other)->first;
  for (; other != ends.end() && ends_above(span.end, other->first); other = ends.erase(other))
    if (!span.end.empty() && ends_above(other->second, span.end)) span.end = other->second;
  ends.emplace_hint(other, std::move(span.start), std::move(span.end));
  if (ends.size() <= open_spans_max) return;
  ends.begin()->second = ends.rbegin()->second;
  ends.erase(std::next(ends.begin()), ends.end());
}

bool OpenSpans::contains(BytesView key) const {
  return std::ranges::any_of(generations_, [&](const Generation& generation) {
    const auto after = generation.ends.upper_bound(key);
    return after != generation.ends.begin() && ends_above(std::prev(after)->second, key);
  });
}

std::vector<env::KeySpan> OpenSpans::close(uint64_t question) {
  std::vector<env::KeySpan> spans;
  for (; !empty() && generations_.front().question <= question; generations_.erase(generations_.begin()))
    for (auto& [start, end] : generations_.front().ends) spans.push_back({start, std::move(end)});
  return spans;
}

}  // namespace ddb::mvcc
