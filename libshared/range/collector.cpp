#include "range/collector.hpp"

#include <algorithm>
#include <array>

#include "env/span.hpp"
#include "mvcc/gc.hpp"
#include "mvcc/key.hpp"
#include "mvcc/lock.hpp"
#include "mvcc/reader.hpp"

namespace ddb::range {

namespace {

/// Neither versions nor locks: a lock may be part of a transaction that is committed elsewhere (V3), and stays.
bool is_clear(env::State& state, const env::KeySpan& span) {
  const env::KeySpan stored = mvcc::stored_span(span);
  return std::ranges::none_of(std::array{env::Table::data, env::Table::lock},
                              [&](env::Table table) { return state.cursor(table, stored.end)->seek(stored.start); });
}

/// The same for one member of a group. It takes a seek or two for each tenant.
bool is_member_clear(env::State& state, const env::KeySpan& span) {
  const mvcc::Tentatives none;
  const auto version = mvcc::Reader{state}.newer_in(span, {});
  const auto locks = mvcc::LockReader{state, true, none}.in_the_way(span, Timestamp{UINT64_MAX}, {}, 1);
  return version && !*version && locks && locks->empty();
}

bool has_dropped(const env::KeySpan& range, const replica::Allowance& allowance) {
  return std::ranges::any_of(allowance.dropped, [&](const auto& dropped) { return env::overlap(dropped.span, range); });
}

/// An uneven split has left counts that cannot be true, and may hide any amount of garbage.
bool may_hide_garbage(const replica::DataRecord& record) { return record.versions < record.rows; }

}  // namespace

bool Collector::has_garbage(const replica::DataRecord& record, const env::KeySpan& range, const replica::Allowance& allowance) {
  if (may_hide_garbage(record)) return true;
  return record.versions > record.rows || record.records > 0 || !record.tentatives.all().empty() || has_dropped(range, allowance);
}

bool Collector::is_worth_a_sweep(const replica::DataRecord& record, const env::KeySpan& range,
                                 const replica::Allowance& allowance) const {
  constexpr uint64_t rows_per_garbage_max = 10;
  const uint64_t garbage = record.versions - std::min(record.rows, record.versions) + record.records + record.tentatives.all().size();
  const bool is_overdue = record.threshold < allowance.overdue;
  if (has_dropped(range, allowance) || (may_hide_garbage(record) && (is_overdue || allowance.is_urgent))) return true;
  return garbage > 0 && (record.bytes <= options_.small_bytes || garbage >= record.rows / rows_per_garbage_max || is_overdue);
}

void Collector::begin_sweep(const env::KeySpan& range, Timestamp threshold, const replica::Allowance& allowance) {
  left_.clear();
  for (const auto& dropped : allowance.dropped) {
    if (dropped.at > threshold || !env::overlap(dropped.span, range)) continue;
    const env::KeySpan span = env::intersect(dropped.span, range);
    left_.push_back({span, span.start, dropped.at});
  }
  left_.push_back({range, range.start, {}});
}

std::optional<CollectCommand> Collector::next(env::State& state, const env::KeySpan& range, const replica::DataRecord& record,
                                              Instant now) {
  const Timestamp threshold = record.threshold;
  const uint64_t row_bytes = record.bytes / std::max<uint64_t>(record.versions, 1) + 1;
  const auto keys = static_cast<uint32_t>(std::clamp<uint64_t>(options_.piece_bytes / row_bytes, 1, options_.piece_max));
  Part& part = left_.front();
  const env::KeySpan whole = env::intersect(part.span, range);  // the range may have split
  const env::KeySpan left{std::max(part.position, whole.start), whole.end, whole.member};
  const bool none = env::is_empty(left);
  mvcc::Garbage garbage;
  if (!none) {
    garbage = mvcc::find_garbage(state, left, record.tentatives.collectable(threshold),
                                 {.keys_max = keys, .versions_max = options_.piece_max, .whole = part.dropped.has_value()});
  }
  if (options_.pace != nullptr && garbage.next && state.misses() == 0)
    options_.pace->charge((keys - std::min<uint64_t>(keys, garbage.versions.size())) * row_bytes, now);
  const env::KeySpan piece{left.start, garbage.next ? *garbage.next + '\0' : whole.end, whole.member};
  const bool found = !garbage.versions.empty() || (!none && !find_old_records(state, piece, threshold, 1).empty());
  const auto dropped = part.dropped;
  if (whole.member != 0) {  // GR7: other members stay, so each piece is found clear before the next one
    if (found) return CollectCommand{piece, options_.piece_max, dropped};
    const bool is_done = !none && is_member_clear(state, {left.start, garbage.next.value_or(whole.end), whole.member});
    if (is_done && !garbage.next) cleared_.push_back(whole);
    if (is_done && garbage.next) part.position = *garbage.next;
    else left_.pop_front();
  } else if (garbage.next) {
    part.position = *garbage.next;
  } else if (!dropped || !found) {  // else it is looked at once more, when that is gone
    if (dropped && !none && is_clear(state, whole)) cleared_.push_back(whole);
    left_.pop_front();
  }
  if (!found) return std::nullopt;
  return CollectCommand{piece, options_.piece_max, dropped};
}

}  // namespace ddb::range
