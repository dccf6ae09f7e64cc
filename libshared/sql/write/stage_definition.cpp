#include "sql/write/stage_definition.hpp"

#include "sql/condition/volatile_calls.hpp"
#include "sql/parse/foreign_messages.hpp"
#include "sql/schema_text/definition_text.hpp"
#include "sql/schema_text/typed_table.hpp"
#include "sql/write/stage_set.hpp"
#include "sql/write/typed_values.hpp"

namespace ddb::sql {

namespace {

/// It names every column, because in an UPDATE SQLite skips a CHECK whose columns stay as they are.
std::string guard_of_exceptions(const Table& table) {
  std::string out = "CASE WHEN " + std::string{check_waiver_function} + "(" + std::to_string(table.id) + ") THEN 1";
  for (const Column& column : table.columns) out.append(" WHEN 0 THEN ").append(quote_name(column.name));
  return out.append(" WHEN ").append(internal::live_function).append("() = 1 THEN ");
}

}  // namespace

std::string with_converted_defaults(const Table& table, std::string create) {
  if (!is_typed(table)) return create;
  TableText text{create};
  const ParsedStatement& s = text.statement();
  for (const Column& column : table.columns) {
    if (column.default_sql.empty() || column.id == table.rowid_alias) continue;
    const TableDescriptor::Column& declared = text.declared().column(column.name);
    const TableText::Clause clause = text.default_of(declared);
    if (clause.sql.empty()) continue;
    const size_t word = declared.default_value.first;
    const bool is_text = s.is_identifier(word) &&  // but in parentheses it would be a column
                         !s.is_any(word, {"NULL", "TRUE", "FALSE", "CURRENT_TIMESTAMP", "CURRENT_DATE", "CURRENT_TIME"});
    const std::string value = is_text ? quote_text(s.name(word)) : std::string{clause.value};
    text.set_value(clause, "(" + typed_value(table, column, value) + ")");
  }
  return text.print();
}

std::string with_guarded_checks(sqlite3* db, const Schema& schema, const Table& stored, std::string create) {
  TableText text{create};
  VolatileCalls calls{db, schema, text.statement()};
  for (const TableDescriptor::Check& check : text.declared().checks) {
    if (check.has_exceptions) text.enclose_condition(check, guard_of_exceptions(stored), check_guard_end);
    else if (calls_routine(check.expression) || calls.in(check.condition))
      text.enclose_condition(check, check_guard, check_guard_end);
  }
  return text.print();
}

}  // namespace ddb::sql
