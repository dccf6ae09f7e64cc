#include "sql/read/row_checks.hpp"

#include <sqlite3.h>

#include <algorithm>

#include "sql/read/key_ranges.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/row/stable_results.hpp"

namespace ddb::sql {

namespace {

Affinity affinity_of_term(const Table& table, const FilterTerm& term) {
  return affinity_of(table, {.column = term.column, .expression = {}});
}

Bytes in_key_order(const ValueView& value, Collation collation) {
  Bytes bytes;
  codec::append_key_part(bytes, value, {collation, false});
  return bytes;
}

Value with_column_affinity(sqlite3_value* value, Affinity affinity) {
  const int type = sqlite3_value_type(value);
  if (affinity >= Affinity::numeric && type == SQLITE_TEXT) return as_number(value);
  if (affinity == Affinity::text && (type == SQLITE_INTEGER || type == SQLITE_FLOAT)) return text_of_number(value);
  return to_owned(view_of(value));
}

bool compares_nulls(ConstraintOp op) { return op == ConstraintOp::is || op == ConstraintOp::is_not; }

/// Stops at the first operand for which `test` is false.
bool all_operands(const FilterTerm& term, std::span<sqlite3_value*> arguments, const auto& test) {
  if (term.argument < 0) return true;
  sqlite3_value* const argument = arguments[static_cast<size_t>(term.argument)];
  if (term.op != ConstraintOp::in) return test(argument);
  sqlite3_value* item = nullptr;
  for (int rc = sqlite3_vtab_in_first(argument, &item); rc == SQLITE_OK; rc = sqlite3_vtab_in_next(argument, &item))
    if (!test(item)) return false;
  return true;
}

}  // namespace

void RowChecks::Check::add(const ValueView& operand) {
  if (!codec::is_null(operand) || compares_nulls(term.op)) operands.push_back(in_key_order(operand, term.collation));
}

bool RowChecks::Check::holds_for(const ValueView& value) const {
  using enum ConstraintOp;
  if (term.op == is_null || term.op == not_null) return codec::is_null(value) == (term.op == is_null);
  if (operands.empty() || (codec::is_null(value) && !compares_nulls(term.op))) return false;
  const Bytes own = in_key_order(value, term.collation);
  switch (term.op) {
    case lt: return own < operands.front();
    case le: return own <= operands.front();
    case gt: return own > operands.front();
    case ge: return own >= operands.front();
    case ne:
    case is_not: return own != operands.front();
    default: return std::ranges::binary_search(operands, own);
  }
}

void RowChecks::start(const Table& table, std::span<const FilterTerm> terms, std::span<sqlite3_value*> arguments) {
  clear();
  for (const FilterTerm& term : terms) {
    Check& check = checks_.emplace_back(Check{term});
    all_operands(term, arguments, [&](sqlite3_value* operand) {
      check.add(to_view(with_column_affinity(operand, affinity_of_term(table, term))));
      return true;
    });
    std::ranges::sort(check.operands);
  }
}

size_t RowChecks::add_if_certain(const Table& table, const FilterTerm& term, std::span<sqlite3_value*> arguments, Origin origin,
                                 size_t list_max) {
  const bool is_equality = term.op == ConstraintOp::eq || term.op == ConstraintOp::is || term.op == ConstraintOp::in;
  Check check{term};
  size_t values = 0;
  const bool is_certain = all_operands(term, arguments, [&](sqlite3_value* operand) {
    const auto value = constant_for(operand, affinity_of_term(table, term), origin, is_equality);
    if (++values > list_max || !value || !sorts_as_key(*value, term.collation)) return false;
    check.add(to_view(*value));
    return true;
  });
  if (is_certain) std::ranges::sort(checks_.emplace_back(std::move(check)).operands);
  return values;
}

Result<bool> RowChecks::pass(const std::function<Result<ValueView>(uint32_t)>& value_of) const {
  for (const Check& check : checks_) {
    const auto value = value_of(check.term.column);
    if (!value) return std::unexpected(value.error());
    if (!check.holds_for(*value)) return false;
  }
  return true;
}

}  // namespace ddb::sql
