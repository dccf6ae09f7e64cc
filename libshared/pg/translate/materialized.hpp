// Materialized views: a table that has the rows, and beside it a view that says which these are, called as the table with "$query" behind
// its name. So whoever has no word for them, as SQLite, reads and keeps both.
#pragma once

#include <string>
#include <string_view>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// What the view of its query is called.
std::string query_name(std::string_view materialized);
/// The other way; empty: it is no such view's name.
std::string_view materialized_by(std::string_view view);
/// The view that says what the table holds; nullptr: the table is no materialized view.
const sql::View* find_query(const sql::Schema& schema, std::string_view table);

}  // namespace ddb::pg
