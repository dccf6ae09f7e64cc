#include "shell/remedy.hpp"

#include <fmt/format.h>

#include "cli/spelling.hpp"
#include "shell/psql_aliases.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::shell {

namespace {

/// The words behind `mark` in a message, without the name of a table or schema in front.
std::string_view name_behind(std::string_view message, std::string_view mark) {
  const size_t at = message.find(mark);
  if (at == std::string_view::npos) return {};
  const std::string_view name = message.substr(at + mark.size());
  return name.substr(name.rfind('.') + 1);  // npos + 1 is 0
}

/// Columns of the tables that a statement names.
std::vector<std::string> columns_in(std::string_view statement, const sql::Schema& schema) {
  std::vector<std::string> names;
  for (const sql::Token& token : sql::tokenize(statement.substr(0, 10'000))) {
    if (token.kind != sql::TokenKind::word && token.kind != sql::TokenKind::quoted) continue;
    const sql::Table* table = schema.find_table(sql::unquote(statement.substr(token.offset, token.size)));
    for (size_t i = 0; table != nullptr && i < table->columns.size(); ++i) names.push_back(table->columns[i].name);
  }
  return names;
}

std::vector<std::string> tables_in(const sql::Schema& schema) {
  std::vector<std::string> names;
  for (const auto& [id, table] : schema.tables) names.push_back(table.name);
  for (const auto& [id, view] : schema.views) names.push_back(view.name);
  return names;
}

}  // namespace

void name_mismatch(Error& error, const sql::Table& table) {
  const sql::Column* key = error.message == "datatype mismatch" ? table.column(table.rowid_alias) : nullptr;
  if (key != nullptr) error.message += fmt::format(": {}.{} takes integers only", table.name, key->name);
}

void add_remedy(Error& error, std::string_view statement, const sql::Schema& schema) {
  if (error.hint.empty()) error.hint = advice_for_psql(statement);
  if (!error.hint.empty()) return;
  if (error.message == "datatype mismatch") {
    const sql::Table* table = schema.find_table(sql::parse_statement(statement).head.dml.table);
    if (table != nullptr) name_mismatch(error, *table);
    return;
  }
  if (error.message.starts_with("no such collation sequence: ")) error.hint = "ddb has BINARY, NOCASE, RTRIM and decimal";
  std::string near;
  if (const auto table = name_behind(error.message, "no such table: "); !table.empty())
    near = cli::nearest(table, tables_in(schema));
  else if (const auto column = name_behind(error.message, "no such column: "); !column.empty())
    near = cli::nearest(column, columns_in(statement, schema));
  else if (const auto other = name_behind(error.message, "has no column named "); !other.empty())
    near = cli::nearest(other, columns_in(statement, schema));
  if (!near.empty()) error.hint = fmt::format("perhaps {}", near);
}

}  // namespace ddb::shell
