#include "shell/remedy.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>

#include "sql/parse/head.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::shell {

namespace {

constexpr size_t name_bytes_max = 64;

/// Letters to add, drop, change or swap with the next one, to make one of the other.
size_t distance(std::string_view a, std::string_view b) {
  std::vector<size_t> before, last, row(b.size() + 1);
  std::iota(row.begin(), row.end(), size_t{0});
  for (size_t i = 1; i <= a.size(); ++i) {
    before = std::exchange(last, row);
    row[0] = i;
    for (size_t j = 1; j <= b.size(); ++j) {
      row[j] = std::min({last[j] + 1, row[j - 1] + 1, last[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1)});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) row[j] = std::min(row[j], before[j - 2] + 1);
    }
  }
  return row.back();
}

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

std::string nearest(std::string_view name, const std::vector<std::string>& names) {
  if (name.size() < 3 || name.size() > name_bytes_max) return {};
  const std::string wanted = sql::to_lower(name);
  size_t least = name.size() < 6 ? 2 : 3;  // so many letters make it another name
  std::string found;
  for (const std::string& one : names) {
    if (one.size() > name_bytes_max || sql::same_name(one, found)) continue;
    const size_t differs = distance(wanted, sql::to_lower(one));
    if (differs == least) found.clear();
    if (differs >= least) continue;
    least = differs;
    found = one;
  }
  return found;
}

void name_mismatch(Error& error, const sql::Table& table) {
  const sql::Column* key = error.message == "datatype mismatch" ? table.column(table.rowid_alias) : nullptr;
  if (key != nullptr) error.message += fmt::format(": {}.{} takes integers only", table.name, key->name);
}

void add_remedy(Error& error, std::string_view statement, const sql::Schema& schema) {
  if (!error.hint.empty()) return;
  if (error.message == "datatype mismatch") {
    const sql::Table* table = schema.find_table(sql::parse_statement(statement).head.dml.table);
    if (table != nullptr) name_mismatch(error, *table);
    return;
  }
  if (error.message.starts_with("no such collation sequence: ")) error.hint = "ddb has BINARY, NOCASE, RTRIM and decimal";
  std::string near;
  if (const auto table = name_behind(error.message, "no such table: "); !table.empty()) near = nearest(table, tables_in(schema));
  else if (const auto column = name_behind(error.message, "no such column: "); !column.empty())
    near = nearest(column, columns_in(statement, schema));
  else if (const auto other = name_behind(error.message, "has no column named "); !other.empty())
    near = nearest(other, columns_in(statement, schema));
  if (!near.empty()) error.hint = fmt::format("perhaps {}", near);
}

}  // namespace ddb::shell
