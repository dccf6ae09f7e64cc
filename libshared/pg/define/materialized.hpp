// Materialized views: a table that has the rows, and beside it a view that says which these are, called as the table with "$query" behind
// its name. So whoever has no word for them, as SQLite, reads and keeps both.
#pragma once

#include <string>
#include <string_view>

#include "sql/parse/schema.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::pg {

constexpr std::string_view query_suffix = sql::materialized_query_suffix;

/// What the view of its query is called.
inline std::string query_name(std::string_view materialized) { return std::string{materialized}.append(query_suffix); }
/// The stored name of the table that has its rows; empty: it is of another kind.
inline std::string_view materialized_by(const sql::SchemaObject& object) {
  const auto* const query = sql::object_as<sql::MaterializedQuery>(object);
  return query == nullptr ? std::string_view{} : query->table;
}
/// The view that says what the table holds; nullptr: the table is no materialized view.
inline const sql::View* find_query(const sql::Schema& schema, std::string_view table) {
  const sql::View* const view = schema.views.empty() ? nullptr : schema.find_view(query_name(table));
  return view != nullptr && view->kind() == sql::ObjectKind::materialized_query ? view : nullptr;
}

}  // namespace ddb::pg
