// Expressions that a schema stores: CHECKs, indexes, generated columns, DEFAULTs and triggers. Context::stored chooses one of two ways to write them.
//
// Exactly: as in a query, but with SQLite's own operator wherever that computes the same, so that a dump of an ordinary table loads into SQLite.
// Loosely: with SQLite's operators and functions, as far as there are any. That is for what PostgreSQL refuses: SQLite's dialect, and what depends on
// the time zone in an index or a generated column. What SQLite alone knows, such as rowid or typeof(), is passed on.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace ddb::pg::queries {

/// The first function or collation in the SQL that SQLite lacks; empty: there is none.
std::string session_function(std::string_view sql);

/// GLOB's pattern for what LIKE's matches, with `escape` before what stands for itself. nullopt: it ends with that.
std::optional<std::string> glob_pattern(std::string_view like, char escape = '\\');

/// jsonb_typeof(x), in SQLite's words: these around json_type(x).
constexpr std::string_view json_kind_open = "replace(replace(replace(replace(replace(";
constexpr std::string_view json_kind_close =
    ", 'text', 'string'), 'integer', 'number'), 'real', 'number'), 'true', 'boolean'), 'false', 'boolean')";

}  // namespace ddb::pg::queries
