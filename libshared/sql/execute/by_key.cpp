// The values of a statement by key: its row's key, and the columns that it reads and writes.
#include "sql/execute/by_key.hpp"

#include <sqlite3.h>

#include <algorithm>

#include "sql/parse/sql_error.hpp"
#include "sql/row/cell_mask.hpp"
#include "sql/row/one_row_table.hpp"
#include "sql/row/unrefused_memory.hpp"
#include "sql/write/plain_stage.hpp"

namespace ddb::sql {

namespace {

/// As a column of this affinity stores it. SQLite converts between texts and numbers, in place.
Value stored_under(Affinity affinity, sqlite3_value* given) {
  const UnrefusedMemory unrefused;
  const ValueView value = view_of(given);
  if (stays_under(affinity, value)) return codec::to_owned(value);
  if (affinity == Affinity::text) {
    const auto* const text = reinterpret_cast<const char*>(sqlite3_value_text(given));
    return text != nullptr ? Value{std::string{text}} : Value{};
  }
  sqlite3_value_numeric_type(given);
  Value number = codec::to_owned(view_of(given));
  if (const auto* real = std::get_if<double>(&number); real != nullptr && is_whole_number(*real))
    number = static_cast<int64_t>(*real);
  const auto* integer = std::get_if<int64_t>(&number);
  if (integer != nullptr && affinity == Affinity::real) return static_cast<double>(*integer);
  return number;
}

}  // namespace

std::unique_ptr<ByKey> ByKey::of(std::optional<ByKeyForm> form) {
  return form ? std::make_unique<ByKey>(*std::move(form)) : nullptr;
}

ByKey::ByKey(ByKeyForm form) : form_{std::move(form)}, stored_{form_.table} {
  for (const size_t position : form_.results) cells_ |= cell_mask(form_.table, {&form_.table.columns[position].id, 1});
}

std::optional<Bytes> ByKey::key(std::span<const ValueView> parameters) {
  if (form_.limit) {
    const ValueView limit = form_.limit->in(parameters);
    if (!std::holds_alternative<int64_t>(limit) || std::get<int64_t>(limit) == 0) return std::nullopt;
  }
  values_.clear();
  for (size_t i = 0; i < form_.key.size(); ++i) {
    const ValueView& value = values_.emplace_back(form_.key[i].in(parameters));
    const Affinity affinity = affinity_of(form_.table, form_.table.key_columns()[i]);
    const bool reads_more = affinity == Affinity::blob && std::holds_alternative<int64_t>(value);  // BI1
    if (codec::is_null(value) || std::holds_alternative<double>(value) || reads_more || !stays_under(affinity, value))
      return std::nullopt;
  }
  auto key = row_key_of(form_.table, values_);
  return key ? std::optional{*std::move(key)} : std::nullopt;
}

Result<std::span<const ValueView>> ByKey::selected(BytesView key, BytesView value) {
  const auto damaged = [&] { return fail(Code::bad_data, "a row of table " + form_.table.name + " is damaged"); };
  if (!stored_.open(key, value)) return damaged();
  values_.clear();
  for (const size_t position : form_.results) {
    const auto cell = stored_.value(form_.table.columns[position].id);
    if (!cell) return damaged();
    values_.push_back(*cell);
  }
  return values_;
}

/// Steps to the query's only row. False: SQLite has an error.
bool ByKey::evaluate(const Query& query, std::span<const ValueView> parameters, const Row& row) const {
  const int taken = query.parameters();
  int number = 0;
  for (const ValueView& value : parameters)
    if (++number <= taken) query.bind(number, value);
  return (form_.one_row ? form_.one_row->step(query, {row.rowid, views(row)}) : query.step()) == SQLITE_ROW;
}

bool ByKey::assign(std::span<const ValueView> parameters, Row& row) const {
  const ResetGuard guard{form_.expressions};
  auto number = static_cast<int>(parameters.size());
  for (const size_t position : form_.read) form_.expressions.bind(++number, codec::to_view(row.values[position]));
  if (!evaluate(form_.expressions, parameters, row)) return false;
  std::vector<Value> results;  // all before any is assigned: they may borrow from the row
  results.reserve(form_.assigned.size());
  for (const size_t position : form_.assigned) {
    sqlite3_value* const result = sqlite3_column_value(form_.expressions.get(), static_cast<int>(results.size()));
    results.push_back(stored_under(form_.table.columns[position].affinity, result));
  }
  for (size_t i = 0; i < results.size(); ++i) row.values[form_.assigned[i]] = std::move(results[i]);
  return true;
}

std::optional<bool> ByKey::passes_checks(const Row& row) const {
  if (!form_.checks) return true;
  const ResetGuard guard{form_.checks};
  if (!evaluate(form_.checks, {}, row)) return std::nullopt;
  return form_.checks.integer(0) != 0;
}

SqlResult<void> ByKey::check(const Row& row) const {
  for (size_t i = 0; i < row.values.size(); ++i) {
    const Column& column = form_.table.columns[i];
    if (!column.not_null || !codec::is_null(row.values[i])) continue;
    return refuse(null_value_error(form_.table.name, column.name));
  }
  return {};
}

std::optional<std::vector<Value>> ByKey::returned(std::span<const ValueView> parameters, const Row& row) const {
  std::vector<Value> values;
  if (form_.returning) {
    const ResetGuard guard{form_.returning};
    if (!evaluate(form_.returning, parameters, row)) return std::nullopt;
    values.resize(static_cast<size_t>(form_.returning.columns()));
    for (int i = 0; Value & value : values) value = codec::to_owned(form_.returning.column(i++));
    return values;
  }
  values.reserve(form_.results.size());
  for (const size_t position : form_.results) values.push_back(row.values[position]);
  return values;
}

}  // namespace ddb::sql
