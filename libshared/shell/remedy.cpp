#include "shell/remedy.hpp"

#include <fmt/format.h>

#include "base/cause.hpp"
#include "cli/spelling.hpp"
#include "shell/psql_aliases.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::shell {

namespace {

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
  const sql::Column* key = error.cause == Cause::rowid_not_integer ? table.column(table.rowid_alias) : nullptr;
  if (key != nullptr) error.message = fmt::format("datatype mismatch: {}.{} takes integers only", table.name, key->name);
}

void add_remedy(Error& error, std::string_view statement, const sql::Schema& schema) {
  if (error.hint.empty()) error.hint = advice_for_psql(statement);
  if (!error.hint.empty()) return;
  if (error.cause == Cause::rowid_not_integer) {
    const sql::Table* table = schema.find_table(sql::parse_statement(statement).head.dml.table);
    if (table != nullptr) name_mismatch(error, *table);
    return;
  }
  if (error.cause == Cause::no_such_collation) error.hint = "ddb has BINARY, NOCASE, RTRIM and decimal";
  std::string near;
  const std::string& qualified = error.about().name;
  const std::string name = qualified.substr(qualified.rfind('.') + 1);  // npos + 1 is 0
  if (error.cause == Cause::no_such_table) near = cli::nearest(name, tables_in(schema));
  if (error.cause == Cause::no_such_column) near = cli::nearest(name, columns_in(statement, schema));
  if (!near.empty()) error.hint = fmt::format("perhaps {}", near);
}

}  // namespace ddb::shell
