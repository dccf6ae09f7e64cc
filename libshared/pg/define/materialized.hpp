// Materialized views: a table that has the rows, and beside it a view that says which these are, called as the table with "$query" behind
// its name. So whoever has no word for them, as SQLite, reads and keeps both.
#pragma once

#include <string>
#include <string_view>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

constexpr std::string_view query_suffix = sql::materialized_query_suffix;

/// What the view of its query is called.
inline std::string query_name(std::string_view materialized) { return std::string{materialized}.append(query_suffix); }
/// The other way; empty: it is no such view's name.
inline std::string_view materialized_by(std::string_view view) {
  return view.substr(0, view.ends_with(query_suffix) ? view.size() - query_suffix.size() : 0);
}
/// The view that says what the table holds; nullptr: the table is no materialized view.
inline const sql::View* find_query(const sql::Schema& schema, std::string_view table) {
  return schema.views.empty() ? nullptr : schema.find_view(query_name(table));
}

}  // namespace ddb::pg
