#include "sql/read/lookahead.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <array>

#include "sql/read/row_selection.hpp"
#include "sql/row/rows.hpp"

namespace ddb::sql {

namespace {

constexpr size_t lookahead_rows_max = 16384;  // for one prediction
constexpr size_t first_list_rows = 1024;      // each further run goes four times as far
constexpr int list_runs_max = 6;
constexpr size_t list_bytes_max = 16 << 20;
constexpr size_t list_part_overhead = 64;

/// The query borrows the result.
OuterRows::Cells bind_inputs(const KeyQuery& source, const OuterRows& rows, size_t row) {
  OuterRows::Cells cells = rows.peek(row, source.inputs);
  for (int i = 0; const auto& cell : cells) source.query.bind(++i, cell ? to_view(*cell) : ValueView{});
  return cells;
}

bool reproduces(const Lookahead::Parts& guess, const Lookahead::Parts& current) {
  return std::ranges::equal(guess, current, [](const Bytes& one, const Bytes& other) { return one.empty() || one == other; });
}

/// The place of a key among the query's results; -1: it is none of them.
int result_for(const KeyQuery& query, SearchedKey key) {
  const auto found = std::ranges::find(query.keys, key);
  return found == query.keys.end() ? -1 : static_cast<int>(found - query.keys.begin());
}

Lookahead::Parts ends_of_pieces(std::span<const KeyPiece> pieces) {
  Lookahead::Parts ends;
  for (const KeyPiece& piece : pieces) ends.append_range(std::array{piece.start, piece.span().end});
  std::ranges::sort(ends);  // pieces are disjoint, so each start stays before its end
  return ends;
}

}  // namespace

bool OuterRows::passes(size_t row) const {
  if (filter == nullptr) return true;
  const Cells cells = bind_inputs(*filter, *this, row);
  const ResetGuard guard{filter->query};
  return filter->query.step() != SQLITE_DONE;
}

Lookahead::Lookahead(const Table& table, const ReadPlan& plan, const KeyQueries::List& queries) : table_{table}, plan_{plan} {
  for (const auto& source : queries) {
    if (source->inner == 0) filters_.push_back(source);
    if (source->inner != table.id) continue;
    add_bounds(source);
    std::vector<int> results;
    for (size_t part = 0; part < plan.equal.size(); ++part)
      results.push_back(plan.fixed(part) ? result_for(*source, {plan.path.parts[part].column}) : -1);
    if (!results.empty() && std::ranges::max(results) >= 0) candidates_.push_back({source, std::move(results)});
  }
}

void Lookahead::add_bounds(const std::shared_ptr<const KeyQuery>& source) {
  using enum SearchedKey::Role;
  Candidate candidate{source, {}};
  const auto take = [&](const KeyTerm& term, size_t part, SearchedKey::Role role) {
    const int result = term.argument < 0 ? -1 : result_for(*source, {plan_.path.parts[part].column, role});
    if (result < 0) return;
    candidate.results.resize(std::max(candidate.results.size(), static_cast<size_t>(term.argument) + 1), -1);
    candidate.results[static_cast<size_t>(term.argument)] = result;
    candidate.has_bounds |= role != equal;
  };
  for (size_t part = 0; part < plan_.equal.size(); ++part)
    if (plan_.fixed(part)) take(plan_.equal[part], part, equal);
  if (plan_.lower && plan_.lower->op != KeyTerm::Op::not_null) take(*plan_.lower, plan_.equal.size(), lower);
  if (plan_.upper) take(*plan_.upper, plan_.equal.size(), upper);
  if (candidate.has_bounds) candidates_.push_back(std::move(candidate));
}

void Lookahead::add_filters(std::span<OuterRows> outer) const {
  for (OuterRows& rows : outer) {
    for (const auto& filter : filters_) {
      if (filter->outer != rows.table || rows.filter != nullptr) continue;
      rows.filter = filter.get();
      if (!rows.passes(rows.position)) rows.filter = nullptr;
    }
  }
}

size_t Lookahead::predict(const Parts& current, std::span<const OuterRows> outer, const Sink& sink) {
  return predict_by(false, current, outer, sink);
}

size_t Lookahead::predict_spans(const RangeContext& ranges, std::span<sqlite3_value*> arguments, std::span<const KeyPiece> pieces,
                                std::span<const OuterRows> outer, const std::function<bool(env::KeySpan)>& sink) {
  ranges_ = &ranges, arguments_ = arguments;
  return predict_by(true, ends_of_pieces(pieces), outer, [&](const Parts& ends) {
    for (size_t i = 0; i < ends.size(); i += 2)
      if (ends[i].size() <= env::user_key_bytes_max && ends[i + 1].size() <= env::user_key_bytes_max &&
          !sink({ends[i], ends[i + 1]}))
        return false;
    return true;
  });
}

size_t Lookahead::predict_by(bool has_bounds, const Parts& current, std::span<const OuterRows> outer, const Sink& sink) {
  size_t examined = 0;
  for (Candidate& candidate : candidates_) {
    const KeyQuery& source = *candidate.source;
    if (candidate.has_bounds != has_bounds) continue;
    if (sqlite3_stmt_busy(source.query.get()) != 0) continue;  // this loop is one of its own
    if (source.outer == 0 && (allows_costly_ || !source.is_costly)) examined = predict_from_list(candidate, current, sink);
    for (const OuterRows& rows : outer)
      if (examined == 0 && source.outer != 0 && rows.table == source.outer)
        examined = predict_from_rows(candidate, current, rows, sink);
    if (examined > 0) break;
  }
  return examined;
}

/// What the look-up will read if the query's row gives its arguments. Nullopt: nothing.
std::optional<Lookahead::Parts> Lookahead::spans_of_row(const Candidate& candidate) const {
  std::vector arguments(arguments_.begin(), arguments_.end());
  for (size_t i = 0; i < candidate.results.size(); ++i)
    if (candidate.results[i] >= 0) arguments.at(i) = sqlite3_column_value(candidate.source->query.get(), candidate.results[i]);
  const auto pieces = key_pieces(*ranges_, arguments.data()).pieces;
  return pieces.empty() ? std::nullopt : std::optional{ends_of_pieces(pieces)};
}

/// Nullopt: a value is NULL.
std::optional<Lookahead::Parts> Lookahead::parts_of_row(const Candidate& candidate) const {
  if (candidate.has_bounds) return spans_of_row(candidate);
  Parts parts(candidate.results.size());
  for (size_t part = 0; part < parts.size(); ++part) {
    if (candidate.results[part] < 0) continue;
    const KeyColumn& column = plan_.path.parts[part];
    sqlite3_value* const result = sqlite3_column_value(candidate.source->query.get(), candidate.results[part]);
    const auto value = constant_for(result, affinity_of(table_, column), Origin::literal, true);
    if (!value || codec::is_null(*value)) return std::nullopt;
    codec::append_key_part(parts[part], to_view(*value), column.order());
  }
  return parts;
}

/// An expression may fail for a row that the statement never gets to, so errors are ignored.
size_t Lookahead::predict_from_rows(const Candidate& candidate, const Parts& current, const OuterRows& rows,
                                    const Sink& sink) const {
  const Query& query = candidate.source->query;
  size_t examined = 0;
  bool fits = false;
  for (size_t row = rows.position; row < rows.size && ++examined < lookahead_rows_max; ++row) {
    if (!rows.passes(row)) continue;
    const OuterRows::Cells cells = bind_inputs(*candidate.source, rows, row);
    const ResetGuard guard{query};
    while (++examined < lookahead_rows_max && query.step() == SQLITE_ROW) {
      const auto parts = parts_of_row(candidate);
      if (parts && fits && !sink(*parts)) return examined;
      fits = fits || (parts && reproduces(*parts, current));
    }
    if (!fits) return 0;
  }
  return examined;
}

size_t Lookahead::predict_from_list(Candidate& candidate, const Parts& current, const Sink& sink) const {
  std::deque<Parts>& ahead = candidate.ahead;
  while (!ahead.empty() && !reproduces(ahead.front(), current)) ahead.pop_front();
  if (ahead.empty() && candidate.runs < list_runs_max) refill(candidate, current);
  size_t examined = 0;
  for (const Parts& parts : ahead)
    if (++examined == lookahead_rows_max || !sink(parts)) break;
  return examined;
}

/// The query starts anew each time, because its cursors must not outlive those of the statement.
void Lookahead::refill(Candidate& candidate, const Parts& current) const {
  const Query& query = candidate.source->query;
  const ResetGuard guard{query};
  if (candidate.source->is_costly) candidate.runs = list_runs_max - 1;
  size_t bytes = 0;
  for (size_t left = first_list_rows << 2 * candidate.runs++; left > 0 && bytes < list_bytes_max && query.step() == SQLITE_ROW;
       --left) {
    auto parts = parts_of_row(candidate);
    if (!parts || (candidate.ahead.empty() && !reproduces(*parts, current))) continue;
    for (const Bytes& part : *parts) bytes += part.size() + list_part_overhead;
    candidate.ahead.push_back(*std::move(parts));
  }
}

}  // namespace ddb::sql
