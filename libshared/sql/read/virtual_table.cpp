#include "sql/read/virtual_table.hpp"

#include <string>

#include "sql/parse/rewriter.hpp"
#include "sql/parse/schema.hpp"
#include "sql/parse/stand_in.hpp"
#include "sql/parse/text_definition.hpp"

namespace ddb::sql {

bool is_statistics_table(std::string_view name) {
  constexpr std::string_view stem = "sqlite_stat";
  return name.size() == stem.size() + 1 && same_name(name.substr(0, stem.size()), stem) && is_digit(name.back());
}

/// Of any module.
static std::optional<ModuleTable> parse_virtual_table(const ParsedStatement& s) {
  if (!s.is(0, "CREATE") || !s.is(1, "VIRTUAL") || !s.is(2, "TABLE")) return std::nullopt;
  size_t name = s.is(3, "IF") ? 6 : 3;
  if (s.symbol(name + 1, ".")) name += 2;
  const size_t last = s.tokens.size();
  const size_t module = find_word(s, {name, last}, "USING") + 1;
  if (!s.is_name(name) || !s.is_name(module)) return std::nullopt;
  return ModuleTable{.name = s.name(name),
                     .module = s.name(module),
                     .arguments = module + 1 < last ? std::string{s.cut({module + 1, last})} : "",
                     .sql = "CREATE VIRTUAL TABLE " + std::string{s.cut({name, last})}};
}

std::optional<Error> virtual_table(const ParsedStatement& s) {
  const auto table = parse_virtual_table(s);
  if (!table || same_name(table->module, "fts5")) return std::nullopt;
  const bool older_text = same_name(table->module, "fts3") || same_name(table->module, "fts4");
  return Error{Code::refused, "virtual tables of this kind are not supported: " + table->name + " USING " + table->module,
               std::string{older_text ? "use fts5; or " : ""} + "ddb-route --skip-virtual leaves it out", table->name};
}

std::optional<ModuleTable> parse_module_table(const ParsedStatement& create) {
  auto table = parse_virtual_table(create);
  for (const std::string_view module : {"fts5", "fts5vocab", "dbstat", "sqlite_dbpage"})
    if (table && same_name(table->module, module)) return std::nullopt;
  return table;
}

std::optional<ModuleTable> module_table(const View& view) {
  if (!stand_in_condition(view)) return std::nullopt;
  const ParsedStatement s = parse_statement(view.sql);
  const std::string create = s.name(s.tokens.size() - 2);
  auto table = parse_module_table(parse_statement(create));
  return table && table->name == view.name ? table : std::nullopt;
}

std::optional<ModuleTable> find_module_table(const Schema& schema, std::string_view name) {
  const View* const view = schema.find_view(name);
  return view != nullptr ? module_table(*view) : std::nullopt;
}

std::string stand_in(const ModuleTable& table, std::span<const std::string> columns) {
  std::string results;
  for (const std::string& column : columns) results += (results.empty() ? "NULL AS " : ", NULL AS ") + quote_name(column);
  const std::string why = "virtual table " + table.name + " needs the module " + table.module +
                          ": name it in a statement of a program under ddb-sqlite";
  return "CREATE VIEW " + quote_name(table.name) + " AS SELECT " + (results.empty() ? "NULL" : results) + " WHERE raise_error(" +
         quote_text(why) + ", " + quote_text(table.sql) + ")";
}

std::string from_stand_in(const ModuleTable& table) {
  return "UPDATE sqlite_schema SET type='table',sql=" + quote_text(table.sql) +
         " WHERE type='view' AND name=" + quote_text(table.name);
}

std::optional<Error> written_virtual_table(const ParsedStatement& s) {
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    if (s.tokens[i].kind != TokenKind::string) continue;
    const std::string text = s.name(i);
    if (auto error = virtual_table(parse_statement(text))) return error;
    if (const auto table = parse_text_definition(text))
      return Error{Code::refused, "a full-text table cannot be written into sqlite_schema: " + table->name,
                   "give the whole dump to ddb-route, or the file to ddb-route import", table->name};
  }
  return std::nullopt;
}

}  // namespace ddb::sql
