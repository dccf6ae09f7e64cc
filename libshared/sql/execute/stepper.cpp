#include "sql/execute/stepper.hpp"

#include <sqlite3.h>

#include <algorithm>

#include "sql/write/pieces.hpp"

namespace ddb::sql {

void Stepper::bind(const Query& query, const BoundPlan& bound, size_t run) const {
  if (bound.plan->variants) work_.optimizer().before_step(*bound.plan, query);
  const size_t width = bound.values.size() / bound.runs;
  const auto count = std::min(width, static_cast<size_t>(query.parameters()));
  for (size_t i = 0; i < count; ++i) query.bind(static_cast<int>(i) + 1, bound.values[run * width + i]);
}

SqlResult<void> Stepper::finish(const Query& query, OwnedRows* rows) const {
  const ResetGuard guard{query};
  int rc = progress_.step(query);
  for (; rc == SQLITE_ROW; rc = progress_.step(query)) {
    const auto kept = rows != nullptr ? keep_row(query, *rows) : Result<void>{};
    if (!kept) return errors_.of_store(work_.stages().take_error().value_or(kept.error()));
  }
  if (auto of_stage = work_.stages().take_error()) return errors_.of_store(*std::move(of_stage));
  return rc == SQLITE_DONE ? SqlResult<void>{} : errors_.of_step();
}

Result<void> Stepper::keep_row(const Query& query, OwnedRows& rows) const {
  rows.push_back(owned_row(query));
  StackFrame& frame = stack_.frame();
  Outcome* const outcome = frame.returning;
  if (outcome == nullptr || &rows != &outcome->rows) return {};
  for (const Value& value : rows.back()) frame.returned_bytes += owned_bytes(codec::to_view(value));
  if (frame.returned_bytes < std::min(piece_bytes, work_.spill().bytes_max)) return {};
  if (outcome->spilled == nullptr) outcome->spilled = std::make_shared<SpillQueue>(MemoryUse::result);
  for (const std::vector<Value>& row : rows)
    if (auto pushed = outcome->spilled->push_row(std::span{row}.first(outcome->columns.size())); !pushed) return pushed;
  outcome->result.rows += rows.size();
  rows.clear();
  frame.returned_bytes = 0;
  return {};
}

}  // namespace ddb::sql
