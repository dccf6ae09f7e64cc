#include "sql/write/plain_insert.hpp"

#include <algorithm>
#include <string>

#include "sql/write/plain_stage.hpp"

namespace ddb::sql {

namespace {

/// The rows are all that the source is, and have the statement's parameters in their order.
bool are_parameters(const ParsedStatement& s, const DmlHead& head, size_t width) {
  size_t number = 0;
  const auto is_next = [&](size_t token) { return ++number, s.at(token) == "?" || s.at(token) == "?" + std::to_string(number); };
  for (const TokenSpan row : head.rows) {
    if (row.last - row.first != 2 * width - 1) return false;
    for (const TokenSpan value : split_row(s, row))
      if (value.last != value.first + 1 || !is_next(value.first)) return false;
  }
  return !head.rows.empty() && head.rows.back().last + 1 == head.source.last;
}

}  // namespace

std::optional<PlainInsert> PlainInsert::of(const ParsedStatement& s, const Table& table, const Schema& schema) {
  const DmlHead& head = s.head.dml;
  const size_t width = head.has_columns ? head.column_names.size() : table.columns.size();
  const bool bare = head.with.empty() && head.on_conflict == OnConflict::none && head.upsert.empty() && head.returning.empty();
  if (s.head.kind != StatementKind::insert || !bare || !are_parameters(s, head, width) || !has_plain_stage(table, schema))
    return std::nullopt;
  PlainInsert plan{table};
  std::vector<bool> given(table.columns.size());
  for (size_t i = 0; i < width; ++i) {
    const Column* const column = head.has_columns ? table.find_column(head.column_names[i]) : &table.columns[i];
    if (column == nullptr || given[table.position(column->id)]) return std::nullopt;
    given[plan.positions_.emplace_back(table.position(column->id))] = true;
  }
  for (size_t i = 0; i < given.size(); ++i) {
    const Column& column = table.columns[i];
    if (!given[i] && column.id != table.rowid_alias && (column.not_null || !column.default_sql.empty())) return std::nullopt;
  }
  return plan;
}

void PlainInsert::use_types(const Schema& schema) {
  for (const size_t position : positions_) conversions_.push_back(conversion_for(*table_, table_->columns[position], &schema));
}

std::optional<std::vector<Value>> PlainInsert::converted(std::span<const ValueView> values) const {
  std::vector<Value> out;
  out.reserve(values.size());
  for (const ValueView& value : values) {
    const Conversion& convert = conversions_[out.size() % width()];
    auto typed = convert ? convert(value) : codec::to_owned(value);
    if (!typed) return std::nullopt;
    out.push_back(*std::move(typed));
  }
  return out;
}

bool PlainInsert::takes(std::span<const ValueView> values) const {
  const auto fits = [&](size_t position, const ValueView& value) {
    const Column& column = table_->columns[position];
    return column.id == table_->rowid_alias ? codec::is_null(value) || std::holds_alternative<int64_t>(value)
                                            : is_plain(column, value);
  };
  for (; !values.empty(); values = values.subspan(width()))
    if (!std::ranges::equal(positions_, values.first(width()), fits)) return false;
  return true;
}

void PlainInsert::spread(std::span<const ValueView> values, std::span<ValueView> row) const {
  for (size_t i = 0; i < width(); ++i) row[positions_[i]] = values[i];
}

}  // namespace ddb::sql
