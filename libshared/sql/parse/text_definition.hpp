// What the statement that makes a full-text table says, and the names that come with one.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

struct TextDefinition {
  std::string name;
  std::vector<std::string> columns;
  TextOptions options;
  bool contentless_delete = false;   // rows can be deleted and replaced, although their documents are stored nowhere
  std::string unsupported_option{};  // one that is switched on, and that ddb does not implement
};

/// Of CREATE VIRTUAL TABLE ... USING fts5(...); nullopt: it is another statement. Only right for one that SQLite accepts.
std::optional<TextDefinition> parse_text_definition(std::string_view create);
TextDefinition text_definition_of(const Table& table);

/// The tables in which SQLite keeps a full-text table: t_data and so on. The shadow has them, the schema does not.
std::vector<std::string> parts_of_text(std::string_view name, const TextOptions& options);
/// The full-text table that SQLite keeps in a table of this name; nullptr: none.
const Table* owner_of_part(const Schema& schema, const std::string& name);

/// FT8: the condition uses what only the full-text table can answer, and its stage cannot.
bool searches_text(const ParsedStatement& s, TokenSpan where, const Table& table);
/// The INSERT names the table's own name or rank among its columns, as commands do.
bool is_text_command(const DmlHead& insert, const Table& table);

}  // namespace ddb::sql
