#include "sql/read/lookup_batcher.hpp"

#include <algorithm>
#include <ranges>
#include <unordered_set>

#include "sql/read/row_selection.hpp"
#include "sql/read/table_cache.hpp"

namespace ddb::sql {

namespace {

// Sizes of batches.
constexpr size_t first_guesses = 24;  // enough for the usual page of an application
constexpr size_t first_listed = 512;
constexpr size_t batch_growth = 4;
constexpr size_t batched_spans_max = 4096;
constexpr size_t batched_rows_max = 24576;  // a range stops after a few more
constexpr size_t batched_key_bytes_max = 1 << 20;
constexpr size_t predicted_pieces_max = 64;  // a longer list is a batch by itself
constexpr uint32_t span_rows_max = 8192;

// The budget, in rows.
constexpr int64_t first_budget = 1024;
constexpr int64_t budget_per_hit = 1024;
constexpr int64_t budget_per_miss = 32;
constexpr int64_t budget_max = 8 * batched_rows_max;
constexpr size_t predictions_per_row = 4;

// When key queries are worth deriving and running.
constexpr uint64_t unpredicted_min = 3;
constexpr size_t wasted_guesses_min = 48;
constexpr uint64_t rows_per_round_trip = 1000;

// Reading on.
constexpr uint32_t rising_misses_min = 8;
constexpr uint32_t first_read_on_rows = 64;
constexpr size_t read_on_rows_per_hit = 32;
constexpr uint32_t backoff_shift_max = 10;

bool entries_suffice(const Table& table, const Index& index, const ReadPlan& plan) {
  const auto is_in_entry = [&](uint32_t id) {
    return std::ranges::count(index.columns, id, &KeyColumn::column) +
               std::ranges::count(table.key_columns(), id, &KeyColumn::column) >
           0;
  };
  return plan.columns ? std::ranges::all_of(*plan.columns, is_in_entry)
                      : std::ranges::all_of(table.columns, is_in_entry, &Column::id);
}

}  // namespace

LookupBatcher::LookupBatcher(const Table& table, const ReadPlan& plan)
    : table_{table},
      plan_{plan},
      index_{plan.path.kind == KeyPath::Kind::index ? table.index(plan.path.index) : nullptr},
      follows_{index_ != nullptr && !entries_suffice(table, *index_, plan)},
      predictor_{plan},
      budget_{first_budget},
      guesses_max_{first_guesses},
      listed_max_{plan.limit >= 0 || plan.rows_wanted > 0 ? first_guesses : first_listed} {}

void LookupBatcher::begin_lookup() {
  ++lookups_;
  has_predicted_ = false;
  if (std::exchange(is_filtered_, false)) cache_.clear();
}

void LookupBatcher::end_lookup(size_t rows, bool to_end) {
  deepest_ = std::max(deepest_, rows);
  stops_early_ = stops_early_ || !to_end;
  if (rows > rows_max_) rows_max_ = static_cast<uint32_t>(std::min<size_t>(2 * rows, span_rows_max));
}

void LookupBatcher::expect_rows() {
  if (!std::exchange(follows_, true)) cache_.clear();
}

uint32_t LookupBatcher::page_rows(const Lookup& lookup) const {
  const size_t rows = stops_early_ ? 2 * deepest_ : std::max<size_t>(2 * deepest_, lookup.rows_max);
  return static_cast<uint32_t>(std::clamp<size_t>(rows, 1, span_rows_max));
}

std::optional<SpanCache::Slice> LookupBatcher::take(Reader& reader, const KeyPiece& piece) {
  auto slice = cache_.take(reader, piece, rows_max_);
  if (slice && slice->is_first_use) {
    ++hits_;
    budget_ = std::min(budget_ + budget_per_hit, budget_max);
  }
  return slice;
}

Result<std::optional<SpanCache::Slice>> LookupBatcher::read(Reader& reader, const Lookup& lookup) {
  const KeyPiece& piece = lookup.pieces.back();
  rows_max_ = page_rows(lookup);
  if (auto slice = take(reader, piece)) return slice;
  budget_ = std::min(budget_ + budget_per_miss, budget_max);
  if (pause_ > 0) {
    --pause_;
    return std::nullopt;
  }
  cache_.make_room();
  env::BatchRequest request{.spans = {piece.span()}, .reverse = plan_.reverse, .rows_max = rows_max_};
  // K5: a single value may have two pieces (BI1), and its row should still be read with its lock.
  if (!lookup.locks_row || std::ranges::count(plan_.equal, KeyTerm::Op::in, &KeyTerm::op) > 0) add_list(lookup, request);
  const bool is_list = request.spans.size() > 1;
  const bool guesses = add_guesses(lookup, request) || read_on(lookup, request);
  const bool saves_requests = is_list ? follows_ || !piece.point() : follows_ && !lookup.locks_row;  // a multi-get reads points
  if (!guesses && !saves_requests) return std::nullopt;

  add_selection(lookup, request);
  const auto fetched = cache_.fetch(reader, std::move(request), plan_);
  if (!fetched) return std::unexpected(fetched.error());
  fetched_ += fetched->rows;
  hits_ = 0;
  guessed_ = guesses ? fetched->spans : 0;
  rows_per_span_ = 1 + fetched->rows / std::max<size_t>(fetched->spans, 1);
  if (guesses) budget_ -= static_cast<int64_t>(fetched->spans + fetched->rows);
  if (is_list) listed_max_ = std::clamp(batch_growth * fetched->spans, first_guesses, batched_spans_max);
  auto slice = cache_.take(reader, piece, rows_max_);
  refusals_ = slice ? 0 : std::min(refusals_ + 1, backoff_shift_max);  // by locks, or by an older node
  pause_ = (1U << refusals_) - 1;
  return slice;
}

void LookupBatcher::add_list(const Lookup& lookup, env::BatchRequest& request) {
  size_t bytes = 0;
  for (const KeyPiece& piece : lookup.pieces | std::views::reverse | std::views::take(listed_max_) | std::views::drop(1)) {
    bytes += piece.start.size();
    if (bytes > batched_key_bytes_max) break;
    if (auto span = piece.span(); !cache_.holds(span, rows_max_)) request.spans.push_back(std::move(span));
  }
}

/// The predictor may do well enough alone. A subquery is only repeated when single look-ups have cost as much.
void LookupBatcher::consider_lookahead(const Lookup& lookup) {
  if (std::exchange(last_predicted_, lookups_) + 1 == lookups_) ++unpredicted_;
  const bool does_badly = unpredicted_ >= unpredicted_min || guessed_ >= 2 * hits_ + wasted_guesses_min;
  const auto has_other_bounds = [&] {
    return (plan_.lower || plan_.upper) && predictor_.has_other_bounds(lookup.pieces.front());
  };
  if (!lookahead_ && (does_badly || has_other_bounds())) start_lookahead(lookup);
  if (lookahead_ && unpredicted_ >= unpredicted_min + lookup.work / rows_per_round_trip) lookahead_->allow_costly();
}

void LookupBatcher::start_lookahead(const Lookup& lookup) {
  lookahead_.emplace(table_, plan_, lookup.key_queries());
  budget_ = std::max(budget_, first_budget);
}

/// Returns how many rows it has looked at.
size_t LookupBatcher::predict(const Lookup& lookup, std::vector<OuterRows> outer, const KeyPredictor::Sink& sink) {
  if (lookahead_ && (plan_.lower || plan_.upper) && !lookup.arguments.empty()) {
    const RangeContext ranges{table_, plan_, path_prefix(table_, plan_.path), lookup.columns_meet};
    lookahead_->add_filters(outer);
    const size_t examined = lookahead_->predict_spans(ranges, lookup.arguments, lookup.pieces, outer, sink);
    if (has_bounds_ahead_ = examined > 0; has_bounds_ahead_) return examined;
  }
  return predictor_.predict(lookup.pieces, std::move(outer), lookahead_ ? &*lookahead_ : nullptr, sink);
}

/// False: it has added none.
bool LookupBatcher::add_guesses(const Lookup& lookup, env::BatchRequest& request) {
  if (std::exchange(has_predicted_, true) || lookup.pieces.size() > predicted_pieces_max) return false;
  consider_lookahead(lookup);
  if (budget_ <= 0) return false;
  const size_t affordable = std::min(static_cast<size_t>(budget_), batched_rows_max) / rows_per_span_;
  const size_t wanted = std::min(guesses_max_, affordable);
  if (wanted == 0) return false;
  std::vector<OuterRows> outer = lookup.outer();
  if (outer.empty() && lookups_ == 1) return false;  // most statements look up nothing else
  std::unordered_set<Bytes> starts{request.spans.front().start};
  size_t added = 0;
  size_t bytes = 0;
  const KeyPredictor::Sink add = [&](env::KeySpan span) {
    if (cache_.holds(span, rows_max_) || !starts.insert(span.start).second) return true;
    bytes += span.start.size();
    request.spans.push_back(std::move(span));
    return ++added < wanted && bytes < batched_key_bytes_max;
  };
  size_t examined = predict(lookup, std::move(outer), add);
  if (!lookahead_ && lookups_ > 1 && !predictor_.has_source()) {  // no cursor has these keys, so further guesses would fail too
    start_lookahead(lookup);
    examined += predict(lookup, lookup.outer(), add);
  }
  budget_ -= static_cast<int64_t>(examined / predictions_per_row);
  guesses_max_ = std::clamp(batch_growth * added, guesses_max_, batched_spans_max);
  return added > 0;
}

/// Extends the request to the end of the path, if the keys have been rising. False: it has not.
bool LookupBatcher::read_on(const Lookup& lookup, env::BatchRequest& request) {
  if (predictor_.has_source() || has_bounds_ahead_ || lookup.pieces.size() > 1 || plan_.reverse || lookup.locks_row) return false;
  env::KeySpan& span = request.spans.front();
  rising_ = span.start > last_miss_ ? rising_ + 1 : 1;
  last_miss_ = span.start;
  const uint32_t last_rows = std::exchange(read_on_rows_, 0);
  if (hits_ * read_on_rows_per_hit < last_rows) {
    failed_reads_on_ = std::min(failed_reads_on_ + 1, backoff_shift_max);
    rising_ = 0;
  }
  if (rising_ < rising_misses_min << failed_reads_on_) return false;
  request.rows_max = read_on_rows_ = std::clamp<uint32_t>(batch_growth * last_rows, first_read_on_rows, span_rows_max);
  span.end = prefix_end(path_prefix(table_, plan_.path));
  return true;
}

/// Conditions may depend on the outer row, so only the first look-up passes them to the ranges.
void LookupBatcher::add_selection(const Lookup& lookup, env::BatchRequest& request) {
  Bytes columns = plan_.columns ? selection_of_columns(table_, *plan_.columns) : Bytes{};
  if (index_ == nullptr) {
    is_filtered_ = lookups_ == 1;
    request.select = is_filtered_ ? lookup.select : columns;
  } else if (follows_) {
    request.follow = {row_prefix(table_), static_cast<uint32_t>(index_->columns.size()), std::move(columns)};
  }
}

}  // namespace ddb::sql
