// Finds in a text what SQLite has added or changed since 3.40. It reads tokens, because the text may be newer than the grammar of ../parse.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// The last version whose features are listed. t/unit/sql/sqlite_versions.cpp checks the list against the library in use.
constexpr SqliteVersion newest_listed_sqlite = 3'054'000;

struct SqliteFeature {
  /// By what an older SQLite does with it.
  enum class Kind : uint8_t {
    syntax,          // refuses the text
    function,        // refuses the call, unless the application has a function of this name
    argument,        // returns NULL or a wrong value, without an error
    changed_result,  // returns another value for some inputs, which is right by its own rules
  };
  SqliteVersion since = 0;
  Kind kind = Kind::syntax;
  std::string name;  // for messages: "jsonb()"
};

/// Of an expression or a CREATE statement. Formats and modifiers are only seen if they are literals.
std::vector<SqliteFeature> sqlite_features(std::string_view sql);

/// Begins the second name of a function of PostgreSQL's.
constexpr std::string_view postgres_function_prefix = "pg_catalog.";
/// SQLite 3.45 has a jsonb_set(), jsonb_insert() and jsonb_object() that are not PostgreSQL's. Returns the text with the
/// second names in calls that mean PostgreSQL's, so that no built-in function hides them.
std::string with_postgres_calls_qualified(std::string_view sql);

/// An estimate from above of the entries on the parser's stack. An open parenthesis or CASE keeps the tokens before it there, and the empty
/// clauses of a query too.
size_t parser_entries(const ParsedStatement& s);

/// Whether ../row/sqlite_versions.hpp has replaced a part of the text that this SQLite lacks.
bool has_placeholder(std::string_view sql);

}  // namespace ddb::sql
