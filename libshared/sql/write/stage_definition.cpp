#include "sql/write/stage_definition.hpp"

#include "sql/condition/volatile_calls.hpp"
#include "sql/parse/edits.hpp"
#include "sql/parse/foreign_messages.hpp"
#include "sql/schema_text/create_text.hpp"
#include "sql/schema_text/table_descriptor.hpp"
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
  const ParsedStatement s = parse_statement(create);
  Edits edits{s.text};
  const TableDescriptor declared = TableDescriptor::decode(create);
  for (const Column& column : table.columns) {
    if (!s.is(1, "TABLE") || column.default_sql.empty() || column.id == table.rowid_alias) continue;
    const TokenSpan span = declared.column(column.name).default_value;
    if (span.empty()) continue;
    const bool is_text = s.is_identifier(span.first) &&  // but in parentheses it would be a column
                         !s.is_any(span.first, {"NULL", "TRUE", "FALSE", "CURRENT_TIMESTAMP", "CURRENT_DATE", "CURRENT_TIME"});
    const std::string value = is_text ? quote_text(s.name(span.first)) : std::string{s.cut(span)};
    edits.replace(s.tokens[span.first].offset, s.tokens[span.last - 1].end(), "(" + typed_value(table, column, value) + ")");
  }
  return edits.apply();
}

std::string with_guarded_checks(sqlite3* db, const Schema& schema, const Table& stored, std::string create) {
  const ParsedStatement s = parse_statement(create);
  VolatileCalls calls{db, schema, s};
  Edits edits{create};
  for (const TableDescriptor table = TableDescriptor::decode(s, element_list(s)); const auto& check : table.checks) {
    const TokenSpan whole{check.condition.first - 1, check.condition.last + 1};
    if (!check.has_exceptions && !calls_routine(s.cut(whole)) && !calls.in(whole)) continue;
    edits.insert(s.tokens[whole.first].end(), check.has_exceptions ? guard_of_exceptions(stored) : std::string{check_guard});
    edits.insert(s.tokens[whole.last - 1].offset, std::string{check_guard_end});
  }
  return edits.apply();
}

}  // namespace ddb::sql
