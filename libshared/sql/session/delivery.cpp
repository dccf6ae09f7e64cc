#include "sql/session/delivery.hpp"

#include <utility>

namespace ddb::sql {

Result<void> Delivery::columns(std::span<const ColumnInfo> columns) {
  columns_.assign(columns.begin(), columns.end());
  return {};
}

Result<void> Delivery::start() {
  return std::exchange(has_started_, true) || to_ == nullptr ? Result<void>{} : to_->columns(columns_);
}

Result<void> Delivery::row(std::span<const ValueView> values) {
  if (auto started = start(); !started) return started;
  ++rows_;
  if (shown_ != nullptr) (void)shown_->row(values);
  return to_ == nullptr ? Result<void>{} : to_->row(values);
}

Result<void> Delivery::pass_on(const OwnedRows& rows) {
  std::vector<ValueView> views;
  for (const std::vector<Value>& values : rows) {
    views.clear();
    for (const Value& value : values) views.push_back(codec::to_view(value));
    if (auto taken = row(views); !taken) return taken;
  }
  return {};
}

SqlResult<StatementResult> Delivery::finish(SqlResult<Outcome>&& outcome) {
  if (!outcome) return std::unexpected(std::move(outcome.error()));
  if (!outcome->columns.empty()) columns_ = std::move(outcome->columns);
  Result<void> taken;
  while (taken && outcome->spilled != nullptr && !outcome->spilled->empty()) {
    const auto rows = outcome->spilled->pop_rows(SIZE_MAX);
    taken = rows ? pass_on(*rows) : std::unexpected(rows.error());
  }
  if (taken && !outcome->rows.empty()) taken = pass_on(outcome->rows);
  if (taken && !has_started_ && !columns_.empty()) taken = start();
  if (!taken) return std::unexpected(to_sql_error(taken.error()));
  return std::move(outcome->result);
}

}  // namespace ddb::sql
