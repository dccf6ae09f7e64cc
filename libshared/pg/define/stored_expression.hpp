// Translates the expressions that a table or an index stores. Errors are thrown, as text.hpp says.
#pragma once

#include <optional>
#include <string>

#include "pg/define/text.hpp"

namespace ddb::pg::define {

/// 0A000, 42P17, here and below: some connection could not evaluate it. A CHECK may read the clock and the session.
std::string stored_condition(const Expression& condition, const sql::Table& table);
/// Of an index's WHERE, or of a column of the table that it generates.
std::string stored_immutable(const Expression& value, const sql::Table& table, const sql::Column* generated = nullptr);

/// Expression::stored_words() with each moment in a form that no setting of a session changes. `column`: that stores it, or nullptr.
std::string settled_words(const Expression& value, const sql::Table& table, const sql::Column* column);

/// An expression as an index has it among its keys.
struct StoredKey {
  queries::Value value;  // it can be printed, and take a COLLATE
  bool has_source = false;
};
/// With the collation by which equal numerics are one key.
StoredKey stored_key(const Expression& key, const sql::Table& table);

/// True if only sessions have the function or collation of this rewritten node.
bool needs_session(const queries::Value& node);
/// Leaves such calls, and the subqueries that ANY and ALL become, to the session that evaluates a CHECK or a DEFAULT. SQLite allows
/// neither there.
queries::Value with_session_calls(const queries::Value& rewritten);
bool has_subquery(const Node& node);
/// Whether SQL that a schema holds, which any release may have written, differs from a translation only in parentheses, comments, and
/// casts that change nothing.
bool is_same_sql(std::string_view a, std::string_view b);

}  // namespace ddb::pg::define
