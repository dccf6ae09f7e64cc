// Translates the expressions that a table or an index stores. Errors are thrown, as text.hpp says.
#pragma once

#include <optional>
#include <string>

#include "pg/define/text.hpp"

namespace ddb::pg::define {

/// 0A000, 42P17, here and below: some connection could not evaluate it. A CHECK may read the clock.
std::string stored_condition(const Expression& condition, const sql::Table& table);
/// Of an index's WHERE, or of a column of the table that it generates.
std::string stored_immutable(const Expression& value, const sql::Table& table, const sql::Column* generated = nullptr);
/// Of an index, with the collation by which equal numerics are one key.
queries::Value stored_key(const Expression& key, const sql::Table& table);

/// Whether two translations of one expression differ only in parentheses, comments, and casts that change nothing.
bool is_same_sql(std::string_view a, std::string_view b);

/// Whether every connection has the functions and collations of `exact` that `loose` does not call either.
bool needs_no_session(std::string_view exact, std::string_view loose);

/// The literal that an expression in SQLite's words always computes; nullopt: its value may change, or it fails.
std::optional<std::string> constant_value(const std::string& sql);

/// With single spaces between its tokens.
std::string without_comments(std::string_view expression);

}  // namespace ddb::pg::define
