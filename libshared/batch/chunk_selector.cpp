#include "batch/chunk_selector.hpp"

#include <algorithm>
#include <utility>

#include "batch/hash_aggregate.hpp"
#include "batch/top_n.hpp"

namespace ddb::batch {

namespace {

std::vector<ColumnSource> selected_sources(const codec::Selection& selection) {
  std::vector<ColumnSource> sources;
  sources.reserve(selection.columns.size());
  for (const codec::SelectColumn& column : selection.columns)
    sources.push_back({column, column.part ? selection.key[*column.part] : codec::SelectKeyPart{}});
  return sources;
}

/// One aggregate for each cell of the totals. Adds their expressions to the program.
Aggregation selected_aggregation(const codec::Selection& selection, Program& program) {
  Aggregation out;
  for (const uint32_t column : selection.group_by) out.keys.push_back({program.column(column), {.separates_reals = true}});
  for (const codec::SelectAggregate& total : selection.totals) {
    const uint32_t term = total.total == codec::SelectTotal::rows ? 0 : program.column(total.column);
    const auto add = [&](AggregateFunction function, uint32_t argument) {
      out.aggregates.push_back({.function = function, .argument = argument, .collation = total.collation});
    };
    switch (total.total) {
      case codec::SelectTotal::rows: add(AggregateFunction::count_rows, term); break;
      case codec::SelectTotal::count: add(AggregateFunction::count, term); break;
      case codec::SelectTotal::min: add(AggregateFunction::min, term); break;
      case codec::SelectTotal::max: add(AggregateFunction::max, term); break;
      case codec::SelectTotal::sum: {
        const uint32_t integer = program.add(Op::coalesce, {program.add(Op::fit_bits, {term}, 64), program.constant(int64_t{0})});
        add(AggregateFunction::count, term);
        add(AggregateFunction::sum, integer);
        add(AggregateFunction::sum, program.add(Op::absolute, {integer}));
      }
    }
  }
  return out;
}

Bytes encoded_cells(std::span<const Vector> columns, uint32_t row) {
  std::vector<TextBuffer> texts(columns.size());
  std::vector<codec::ValueView> cells(columns.size());
  for (size_t i = 0; i < columns.size(); ++i) cells[i] = columns[i].cell(row).view(texts[i]);
  return codec::encode_row(0, cells);
}

}  // namespace

ChunkSelector::ChunkSelector(const codec::Selection& selection, Program program)
    : selection_{selection},
      decoder_{selected_sources(selection)},
      condition_{static_cast<uint32_t>(program.steps.size() - 1)},
      aggregation_{selected_aggregation(selection, program)},
      evaluator_{Evaluator::open(std::move(program), selection.columns.size())},
      is_usable_{evaluator_.has_value()} {}

std::optional<ChunkSelector::Selected> ChunkSelector::finish() {
  if (!is_usable_) return std::nullopt;
  const Chunk chunk = decoder_.finish();
  Rows rows = all_rows(chunk.size);
  if (!selection_.condition.empty() && !evaluator_->filter(condition_, chunk, rows)) return std::nullopt;
  if (!rows.empty() && !selection_.totals.empty()) return totals(chunk, rows);
  return Selected{.rows = selection_.first > 0 && rows.size() > selection_.first ? first_rows(chunk, rows) : std::move(rows)};
}

Rows ChunkSelector::first_rows(const Chunk& chunk, const Rows& rows) const {
  std::vector<SortKey> order;
  order.reserve(selection_.order.size());
  for (const codec::SelectOrder& term : selection_.order)
    order.push_back({term.column, term.collation, term.descending, term.nulls_last});
  Rows first = rows;
  keep_first_rows(chunk, order, selection_.first, first);
  std::ranges::sort(first);
  return first;
}

std::optional<ChunkSelector::Selected> ChunkSelector::totals(const Chunk& chunk, const Rows& rows) {
  HashAggregate aggregate{aggregation_};
  if (!aggregate.add(*evaluator_, chunk, rows)) return std::nullopt;
  const auto parts = aggregate.finish();
  if (!parts) return std::nullopt;
  Selected out;
  const size_t keys = aggregation_.keys.size();
  for (const Chunk& part : *parts)
    for (uint32_t row = 0; row < part.size; ++row)
      out.groups.push_back(
          {encoded_cells(std::span{part.columns}.first(keys), row), encoded_cells(std::span{part.columns}.subspan(keys), row)});
  return out;
}

}  // namespace ddb::batch
