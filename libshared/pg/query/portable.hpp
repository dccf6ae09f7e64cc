// Expressions that a schema stores: CHECKs, indexes, generated columns, DEFAULTs and triggers. Context::stored chooses one of two ways to write them.
//
// Exactly: as in a query, but with SQLite's own operator wherever that computes the same, so that a dump of an ordinary table loads into SQLite.
// Loosely: with SQLite's operators and functions, as far as there are any. That is for what PostgreSQL refuses: SQLite's dialect, and what depends on
// the time zone in an index or a generated column. What SQLite alone knows, such as rowid or typeof(), is passed on.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "pg/query/query.hpp"
#include "pg/query/scope.hpp"
#include "pg/query/select.hpp"
#include "pg/query/writer_names.hpp"

namespace ddb::pg::queries {

/// The first function or collation in the SQL that SQLite lacks; empty: there is none.
std::string session_function(std::string_view sql);

/// GLOB's pattern for what LIKE's matches, with `escape` before what stands for itself. nullopt: it ends with that.
std::optional<std::string> glob_pattern(std::string_view like, char escape = '\\');

/// jsonb_typeof(x), in SQLite's words: these around json_type(x).
constexpr std::string_view json_kind_open = "replace(replace(replace(replace(replace(";
constexpr std::string_view json_kind_close =
    ", 'text', 'string'), 'integer', 'number'), 'real', 'number'), 'true', 'boolean'), 'false', 'boolean')";

class PortableWriter {
 public:
  explicit PortableWriter(Writers& all);

  /// Writes the expression exactly.
  Value exact(const Node& node, Scope& scope);
  /// Writes it loosely. A value that has no type of PostgreSQL's counts as a text, which SQLite's operators take as it is.
  Value portable(const Node& node, Scope& scope);

 private:
  std::optional<Value> exact_call(const Node& node, Scope& scope);
  Value portable_column(const Node& node, Scope& scope);
  Value portable_operation(const Node& node, Scope& scope);
  Value portable_operator(std::string_view symbol, Value left, Value right, size_t offset);
  Value portable_call(const Node& node, Scope& scope);
  Value portable_cast(const Node& node, Scope& scope);

  const Context& context_;
  Conversions& conversions_;
  ExpressionWriter& expressions_;
  OperatorWriter& operators_;
  CallWriter& calls_;
  SqliteDialect& dialect_;
};

}  // namespace ddb::pg::queries
