#include "sql/read/lookahead.hpp"

#include <sqlite3.h>

#include <algorithm>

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
    std::vector<int> results;
    for (size_t part = 0; part < plan.equal.size(); ++part) {
      const auto key = std::ranges::find(source->keys, plan.path.parts[part].column);
      results.push_back(plan.fixed(part) && key != source->keys.end() ? static_cast<int>(key - source->keys.begin()) : -1);
    }
    if (!results.empty() && std::ranges::max(results) >= 0) candidates_.push_back({source, std::move(results)});
  }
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
  size_t examined = 0;
  for (Candidate& candidate : candidates_) {
    const KeyQuery& source = *candidate.source;
    if (sqlite3_stmt_busy(source.query.get()) != 0) continue;  // this loop is one of its own
    if (source.outer == 0 && (allows_costly_ || !source.is_costly)) examined = predict_from_list(candidate, current, sink);
    for (const OuterRows& rows : outer)
      if (examined == 0 && source.outer != 0 && rows.table == source.outer)
        examined = predict_from_rows(candidate, current, rows, sink);
    if (examined > 0) break;
  }
  return examined;
}

/// Nullopt: a value is NULL.
std::optional<Lookahead::Parts> Lookahead::parts_of_row(const Candidate& candidate) const {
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
