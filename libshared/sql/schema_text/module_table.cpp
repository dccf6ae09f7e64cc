#include "sql/schema_text/module_table.hpp"

#include "sql/parse/schema.hpp"

namespace ddb::sql {

std::optional<ModuleTable> parse_virtual_table(const ParsedStatement& s) {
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

std::optional<ModuleTable> parse_module_table(const ParsedStatement& create) {
  auto table = parse_virtual_table(create);
  for (const std::string_view module : {"fts5", "fts5vocab", "dbstat", "sqlite_dbpage"})
    if (table && same_name(table->module, module)) return std::nullopt;
  return table;
}

std::optional<ModuleTable> decode_stand_in(const ParsedStatement& query) {
  const size_t where = find_word(query, {0, query.tokens.size()}, "WHERE");  // raise_error('why', 'definition')
  if (where + 7 != query.tokens.size() || !query.is(where + 1, "raise_error")) return std::nullopt;
  const std::string create = query.name(where + 5);
  return parse_module_table(parse_statement(create));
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

}  // namespace ddb::sql
