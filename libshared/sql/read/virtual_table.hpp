// What SQLite's databases hold and no gateway runs: virtual tables other than FTS5's, and statistics.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "sql/parse/head.hpp"
#include "sql/schema_text/module_table.hpp"

namespace ddb::sql {

struct Schema;
struct SchemaObject;

/// sqlite_stat1 and its like, which ANALYZE fills.
bool is_statistics_table(std::string_view name);

/// Why CREATE VIRTUAL TABLE is refused; nullopt: it is of FTS5, or another statement. Code::refused, detail = the table's name.
std::optional<Error> virtual_table(const ParsedStatement& create);
/// The same for the INSERT INTO sqlite_schema that .dump writes in its place.
std::optional<Error> written_virtual_table(const ParsedStatement& insert);

/// nullopt: the view is no stand-in.
std::optional<ModuleTable> module_table(const SchemaObject& view);
std::optional<ModuleTable> find_module_table(const Schema& schema, std::string_view name);

}  // namespace ddb::sql
