// Ranges that have grown too large (U5).
#include <fmt/format.h>

#include <algorithm>

#include "policy/round.hpp"

namespace ddb::policy {

namespace {

constexpr uint32_t grains = 16;      // that a full piece is made of, where new rows come in order
constexpr uint64_t pieces_max = 64;  // at once

/// 9 of 10 new rows came behind those before them. Usually what they leave behind them is full, and what is before them is not: be it the
/// end of the last table or a table that is still empty.
bool grows_in_order(const proto::RangeFigures& figures) {
  return figures.inserted > 0 && figures.appended * 10 >= figures.inserted * 9;
}

SplitAction cut_by_size(const proto::RangeFigures& figures, uint64_t full) {
  const uint64_t pieces = std::clamp<uint64_t>(figures.bytes / full, 1, pieces_max);
  if (!grows_in_order(figures)) return {{}, static_cast<uint32_t>(std::max<uint64_t>(pieces, 2)), 1, {}};
  // Nearly full pieces, which rest from then on, and what is left grows.
  const uint64_t parts = std::clamp(figures.bytes * (grains + 1) / full, pieces * grains + 1, (pieces_max + 1) * grains);
  return {{}, static_cast<uint32_t>(parts), grains, {}};
}

/// What was said of the range when it had just come out of a cut; null: none is remembered.
uint64_t* size_at_first(Memory& memory, const env::KeySpan& span) {
  const auto left = memory.cuts.find(span.start), right = memory.cuts.find(span.end);
  const auto is_there = [&](auto cut) { return cut != memory.cuts.end() && !cut->second.merged; };
  if (is_there(left) && (!is_there(right) || left->second.made >= right->second.made)) return &left->second.right;
  return is_there(right) ? &right->second.left : nullptr;
}

/// Sizes are estimates after a cut: whoever went by them would cut again what is not full. Zero: it may be cut.
uint64_t next_size(Round& round, const RangeView& range) {
  const uint64_t full = round.snapshot.range_bytes, now = range.figures->bytes;
  uint64_t* first = size_at_first(round.memory, range.range.span);
  if (first == nullptr) return 0;
  if (*first == 0) *first = std::max<uint64_t>(now, 1);
  const uint64_t next = std::min(*first + full / 4, 2 * full);
  return now < next ? next : 0;
}

}  // namespace

Place idlest_heir(const Round& round, const RangeView& range, const Load& load) {
  const auto old = round.snapshot.nodes.find(range.led_by());
  if (old == round.snapshot.nodes.end()) return {};
  const auto rank = [&](const NodeView& node, const Load& more) {
    return std::pair{node.load.most() + more.most(), node.leaders};
  };
  const NodeView* best = &old->second;
  for (const auto& replica : range.range.replicas) {
    const auto node = round.snapshot.nodes.find(replica.node);
    if (replica.role != proto::ReplicaRole::voter || node == round.snapshot.nodes.end() || node == old) continue;
    if (!takes_leaders(node->second.store)) continue;
    if (rank(node->second, load) < rank(*best, {})) best = &node->second;
  }
  return best == &old->second ? Place{} : best->store.place;
}

void split_by_size(Round& round) {
  const uint64_t full = round.snapshot.range_bytes;
  for (RangeView& range : round.snapshot.ranges) {
    if (range.figures == nullptr) {
      round.explain(Job::size, range, "its leader does not report its size");
      continue;
    }
    const auto& figures = *range.figures;
    const uint64_t next = next_size(round, range);
    const std::string size = figures.bytes >= full || round.is_asked(range)
                                 ? fmt::format("{} of {}", text_of_bytes(figures.bytes), text_of_bytes(full))
                                 : "";
    if (figures.bytes < full) {
      if (round.is_asked(range)) round.tell(Job::size, range, "no: " + size);
    } else if (next != 0) {
      if (round.is_asked(range))
        round.tell(Job::size, range,
                   fmt::format("{}, as estimated after a cut: the next one comes at {}", size, text_of_bytes(next)));
    } else if (figures.rows == 1) {
      round.tell(Job::size, range, size + ": it is one row, which nothing can cut");
    } else if (round.is_free(Job::size, range)) {
      SplitAction split = cut_by_size(figures, full);
      split.last_led_by = idlest_heir(round, range, range.load.value_or(Load{}));
      round.act(Job::size, range, size + (grows_in_order(figures) ? ", and new rows come in the order of their keys" : ""),
                std::move(split));
    }
  }
}

}  // namespace ddb::policy
