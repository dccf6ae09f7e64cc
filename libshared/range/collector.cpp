#include "range/collector.hpp"

#include <algorithm>
#include <array>

#include "base/rule.hpp"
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

uint64_t garbage_of(const replica::DataRecord& record) {
  return record.versions - std::min(record.rows, record.versions) + record.records + record.tentatives.all().size();
}

/// H7: the first key of the span that may have garbage or an old record; nullopt: none has.
std::optional<Bytes> skip_swept(env::State& state, const env::KeySpan& span, Timestamp since, Timestamp threshold) {
  auto key = mvcc::skip_older(state, span, since);
  if (key == span.start) return key;
  const auto records = find_old_records(state, {span.start, key.value_or(span.end)}, threshold, 1);
  return records.empty() ? key : mvcc::user_key_of(records.front().key).value_or(span.start);
}

}  // namespace

bool Collector::has_garbage(const replica::DataRecord& record, const env::KeySpan& range, const replica::Allowance& allowance) {
  if (may_hide_garbage(record)) return true;
  return record.versions > record.rows || record.records > 0 || !record.tentatives.all().empty() || has_dropped(range, allowance);
}

/// F17: keys beyond the range get the lowest threshold of all, so a merge can take the higher one for each key.
ThresholdCommand Collector::allowed(const env::KeySpan& range, const replica::Allowance& allowance, uint32_t level) {
  if (!allowance.by_key || (level < proto::level_of_key_thresholds && DDB_KEEPS("F17.level"))) return {allowance.threshold};
  const Timestamp outside = DDB_KEEPS("F17.merge") ? allowance.threshold : allowance.by_key->lowest(range);
  return {allowance.threshold, allowance.by_key->within(range, outside)};
}

bool Collector::raises(const ThresholdCommand& command, const replica::DataRecord& record, const env::KeySpan& range) {
  if (!command.by_key) return command.threshold > record.lowest_threshold(range);
  const auto rises = [&](const env::KeySpan& part) { return command.by_key->at(part.start) > record.lowest_threshold(part); };
  return std::ranges::any_of(command.by_key->parts(range), rises);
}

bool Collector::is_worth_a_sweep(const replica::DataRecord& record, const env::KeySpan& range,
                                 const replica::Allowance& allowance) const {
  const bool is_overdue = record.threshold < allowance.overdue;
  if (has_dropped(range, allowance) || (may_hide_garbage(record) && (is_overdue || allowance.is_urgent))) return true;
  const uint64_t garbage = garbage_of(record);
  const uint64_t ripe = allowance.is_urgent || !DDB_KEEPS("H5.ripe") ? garbage : std::min(garbage, history_.ripe());
  return garbage > 0 && (is_much(ripe, record) || is_overdue);
}

void Collector::observe(const replica::DataRecord& record, const env::KeySpan& range, const replica::Allowance& allowance, Instant now) {
  // The versions that a large transaction replaces only begin to age with its commit.
  if (!record.tentatives.any(mvcc::Tentative::State::pending)) history_.observe(garbage_of(record), allowance.lag, now);
  if (!sweeping() || left_.front().dropped || record.bytes <= options_.small_bytes) return;
  const env::KeySpan rest = env::intersect({left_.front().position, left_.front().span.end}, range);
  const auto awaits_next_sweep = [&](const replica::Allowance::Dropped& dropped) {
    if (!env::overlap(dropped.span, rest)) return false;
    const env::KeySpan span = env::intersect(dropped.span, rest);
    const Timestamp next = allowance.by_key && record.by_key ? allowance.by_key->lowest(span) : allowance.threshold;
    return record.lowest_threshold(span) < dropped.at && dropped.at <= next;
  };
  if (std::ranges::any_of(allowance.dropped, awaits_next_sweep)) left_.clear();
}

bool Collector::is_much(uint64_t garbage, const replica::DataRecord& record) const {
  constexpr uint64_t rows_per_garbage_max = 10;
  return record.bytes <= options_.small_bytes || garbage >= record.rows / rows_per_garbage_max;
}

void Collector::begin_sweep(const env::KeySpan& range, const replica::DataRecord& record, const replica::Allowance& allowance) {
  constexpr uint32_t skipping_sweeps_max = 23;
  sweep_ = {.span = range, .through = record.collectable(range), .thresholds = record.thresholds()};
  const bool was_swept = swept_.through && (env::contains(swept_.span, range) || !DDB_KEEPS("H7"));
  if (was_swept && swept_.skipping < skipping_sweeps_max && !allowance.is_urgent && !is_much(garbage_of(record), record)) {
    sweep_.since = swept_.through;
    sweep_.skipping = swept_.skipping + 1;
  }
  history_.take_ripe();
  left_.clear();
  for (const auto& dropped : allowance.dropped) {
    if (!env::overlap(dropped.span, range)) continue;
    const env::KeySpan span = env::intersect(dropped.span, range);
    if (dropped.at <= record.lowest_threshold(span)) left_.push_back({span, span.start, dropped.at});
  }
  for (const env::KeySpan& part : sweep_.thresholds.parts(range)) {
    const bool is_held = record.by_key && was_swept && swept_.thresholds.lowest(part) == record.threshold_at(part.start);
    if (!is_held) left_.push_back({part, part.start, {}});
  }
}

std::optional<CommandBody> Collector::next(env::State& state, const env::KeySpan& range, const replica::DataRecord& record, Instant now) {
  sweep_.span = env::intersect(sweep_.span, range);
  Part& part = left_.front();
  const env::KeySpan left = env::intersect({part.position, part.span.end, part.span.member}, range);
  if (env::is_empty(left) || left.member != 0) return next_piece(state, range, record, now);
  if (part.dropped) {
    if (auto extent = next_extent(state, left, part, record)) return extent;
  } else if (sweep_.since) {
    auto key = skip_swept(state, left, sweep_.since, record.lowest_threshold(left));
    if (!key) return end_part(), std::nullopt;
    part.position = *std::move(key);
  }
  return next_piece(state, range, record, now);
}

/// H6. A table of less than one extent goes row by row, which keeps the range's counts exact.
std::optional<EraseSpanCommand> Collector::next_extent(env::State& state, const env::KeySpan& left, Part& part, const replica::DataRecord& record) {
  const env::KeySpan stored = mvcc::stored_span(left);
  const auto cursor = state.cursor(env::Table::data, stored.end);
  const auto extent = cursor->seek(stored.start) ? state.first_extent(cursor->key(), stored.end) : std::nullopt;
  if (!extent) return std::nullopt;
  const bool is_last = extent->end == stored.end || !cursor->seek(extent->end);
  if (!std::exchange(part.is_amid_extents, !is_last) && is_last) return std::nullopt;
  const auto end = is_last ? left.end : mvcc::user_key_of(cursor->key());
  if (!end || *end == left.start) return std::nullopt;  // one key has all these versions
  if (!is_last) part.position = *end;
  const uint64_t live = extent->rows * std::min(record.rows, record.versions) / std::max<uint64_t>(record.versions, 1);
  return EraseSpanCommand{{left.start, *end}, *part.dropped, {live, extent->rows, extent->bytes}};
}

void Collector::end_part() {
  left_.pop_front();
  if (left_.empty()) swept_ = sweep_;
}

std::optional<CollectCommand> Collector::next_piece(env::State& state, const env::KeySpan& range, const replica::DataRecord& record,
                                                    Instant now) {
  Part& part = left_.front();
  const env::KeySpan whole = env::intersect(part.span, range);  // the range may have split
  const env::KeySpan left{std::max(part.position, whole.start), whole.end, whole.member};
  const bool none = env::is_empty(left);
  mvcc::Garbage garbage;
  if (!none) {
    garbage = mvcc::find_garbage(state, left, record.collectable(left),
                                 {.keys_max = options_.piece_max,
                                  .versions_max = options_.piece_max,
                                  .whole = part.dropped.has_value(),
                                  .bytes_max = options_.piece_bytes});
  }
  if (options_.pace != nullptr && garbage.next && state.misses() == 0)
    options_.pace->charge(garbage.kept_bytes, now);
  const env::KeySpan piece{left.start, garbage.next ? *garbage.next + '\0' : whole.end, whole.member};
  const bool found = !garbage.versions.empty() || (!none && !find_old_records(state, piece, record.lowest_threshold(piece), 1).empty());
  const auto dropped = part.dropped;
  if (whole.member != 0) {  // GR7: other members stay, so each piece is found clear before the next one
    if (found) return CollectCommand{piece, options_.piece_max, dropped};
    const bool is_done = !none && is_member_clear(state, {left.start, garbage.next.value_or(whole.end), whole.member});
    if (is_done && !garbage.next) cleared_.push_back(whole);
    if (is_done && garbage.next) part.position = *garbage.next;
    else end_part();
  } else if (garbage.next) {
    part.position = *garbage.next;
  } else if (!dropped || !found) {  // else it is looked at once more, when that is gone
    if (dropped && !none && is_clear(state, whole)) cleared_.push_back(whole);
    end_part();
  }
  if (!found) return std::nullopt;
  return CollectCommand{piece, options_.piece_max, dropped};
}

}  // namespace ddb::range
