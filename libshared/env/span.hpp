// What spans of keys have to do with each other. An empty end lies above every key. A span with a `member` has only some of the keys
// within its bounds (GR6), and every function on spans respects that. Code that means the bounds alone needs the type Bounds.
#pragma once

#include <vector>

#include "env/kv.hpp"

namespace ddb::env {

/// The span of one key, and whether a span is one.
KeySpan point_span(BytesView key);
bool is_point(const KeySpan& span);
/// The same keys, of whose rows these cells were read (CV1).
KeySpan with_cells(KeySpan span, Cells cells);

/// All keys in [start, end), whatever table they belong to. It borrows both.
struct Bounds {
  BytesView start;
  BytesView end;

  bool contains(BytesView key) const { return start <= key && (end.empty() || key < end); }
};
inline Bounds bounds(const KeySpan& span) { return {span.start, span.end}; }

/// A key's member is in its encoding: use codec::contains(), or bounds().
bool contains(const KeySpan& span, BytesView key) = delete;
bool contains(const KeySpan& outer, const KeySpan& inner);
bool is_empty(const KeySpan& span);
bool overlap(const KeySpan& a, const KeySpan& b);
/// What `b` leaves of `a`: at most two spans. No span can say "all but one member", so a member is taken only from itself.
std::vector<KeySpan> subtract(const KeySpan& a, const KeySpan& b);
/// What lies in both.
KeySpan intersect(const KeySpan& a, const KeySpan& b);
/// The part of `span` that a scan has read, if it has left `rest`.
KeySpan covered(const KeySpan& span, bool reverse, const std::optional<KeySpan>& rest);

}  // namespace ddb::env
