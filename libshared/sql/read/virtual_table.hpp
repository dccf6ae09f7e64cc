// What SQLite's databases hold and no gateway runs: virtual tables other than FTS5's, and statistics.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "sql/parse/head.hpp"

namespace ddb::sql {

struct Schema;
struct View;

/// sqlite_stat1 and its like, which ANALYZE fills.
bool is_statistics_table(std::string_view name);

/// Why CREATE VIRTUAL TABLE is refused; nullopt: it is of FTS5, or another statement. Code::refused, detail = the table's name.
std::optional<Error> virtual_table(const ParsedStatement& create);
/// The same for the INSERT INTO sqlite_schema that .dump writes in its place.
std::optional<Error> written_virtual_table(const ParsedStatement& insert);

/// A virtual table whose module runs in a program (sqlite/README.md). The schema has a view in its place, the *stand-in*, which holds the
/// definition and fails whoever reads or writes it. Every release treats that view alike, so it takes no schema level.
struct ModuleTable {
  std::string name;
  std::string module;
  std::string arguments;  // as written, with their parentheses; empty: none
  std::string sql;        // as SQLite keeps it in sqlite_schema
};

/// Of a CREATE VIRTUAL TABLE. nullopt: another statement, or a module that reads FTS5's parts or a file's pages, which a cluster has not.
std::optional<ModuleTable> parse_module_table(const ParsedStatement& create);
/// nullopt: the view is no stand-in.
std::optional<ModuleTable> module_table(const View& view);
std::optional<ModuleTable> find_module_table(const Schema& schema, std::string_view name);
/// The CREATE VIEW of its stand-in. `columns`: may be empty, if the module is not at hand.
std::string stand_in(const ModuleTable& table, std::span<const std::string> columns);
/// The UPDATE of sqlite_schema that makes the stand-in the virtual table again in a file of SQLite's. Sessions pass over it, so one dump
/// serves both.
std::string from_stand_in(const ModuleTable& table);

}  // namespace ddb::sql
