#include "env/span.hpp"

#include <algorithm>

namespace ddb::env {

namespace {

bool has_members_of(const KeySpan& outer, const KeySpan& inner) { return outer.member == 0 || outer.member == inner.member; }
bool share_a_member(const KeySpan& a, const KeySpan& b) { return has_members_of(a, b) || has_members_of(b, a); }

}  // namespace

KeySpan point_span(BytesView key) {
  KeySpan span{Bytes{key}, Bytes{key}};
  span.end.push_back('\0');
  return span;
}

bool is_point(const KeySpan& span) {
  return span.end.size() == span.start.size() + 1 && span.end.back() == '\0' && span.end.starts_with(span.start);
}

KeySpan with_cells(KeySpan span, Cells cells) {
  span.cells = cells;
  return span;
}

bool contains(const KeySpan& outer, const KeySpan& inner) {
  if (!has_members_of(outer, inner)) return false;
  return outer.start <= inner.start && (outer.end.empty() || (!inner.end.empty() && inner.end <= outer.end));
}

bool is_empty(const KeySpan& span) { return !span.end.empty() && span.end <= span.start; }

bool overlap(const KeySpan& a, const KeySpan& b) {
  return share_a_member(a, b) && (b.end.empty() || a.start < b.end) && (a.end.empty() || b.start < a.end);
}

std::vector<KeySpan> subtract(const KeySpan& a, const KeySpan& b) {
  if (!overlap(a, b) || !has_members_of(b, a)) return {a};
  std::vector<KeySpan> left;
  if (a.start < b.start) left.push_back({a.start, b.start, a.member});
  if (!b.end.empty() && (a.end.empty() || b.end < a.end)) left.push_back({b.end, a.end, a.member});
  return left;
}

KeySpan intersect(const KeySpan& a, const KeySpan& b) {
  if (!share_a_member(a, b)) return {a.start + '\0', a.start + '\0', a.member};
  const bool a_ends_first = b.end.empty() || (!a.end.empty() && a.end < b.end);
  return {std::max(a.start, b.start), a_ends_first ? a.end : b.end, std::max(a.member, b.member)};
}

KeySpan covered(const KeySpan& span, bool reverse, const std::optional<KeySpan>& rest) {
  if (!rest) return span;
  return reverse ? KeySpan{rest->end, span.end, span.member} : KeySpan{span.start, rest->start, span.member};
}

}  // namespace ddb::env
