// How the virtual tables of programs' modules are stored.
#pragma once

#include <optional>
#include <span>
#include <string>

#include "sql/parse/head.hpp"

namespace ddb::sql {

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
/// The same, of any module.
std::optional<ModuleTable> parse_virtual_table(const ParsedStatement& s);
/// Of the query of a view; nullopt: it is no stand-in.
std::optional<ModuleTable> decode_stand_in(const ParsedStatement& query);
/// The CREATE VIEW of its stand-in. `columns`: may be empty, if the module is not at hand.
std::string stand_in(const ModuleTable& table, std::span<const std::string> columns);
/// The UPDATE of sqlite_schema that makes the stand-in the virtual table again in a file of SQLite's. Sessions pass over it, so one dump
/// serves both.
std::string from_stand_in(const ModuleTable& table);

}  // namespace ddb::sql
