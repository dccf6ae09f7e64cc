// Expressions of CHECKs, indexes and generated columns, which are stored in SQLite's words, as PostgreSQL's pg_get_expr() has them.
#pragma once

#include <string>
#include <string_view>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// (a > 0), with parentheses around every operation, or only around those that need them, and with the types of texts that stand beside
/// columns of `table`. What is beyond this, as CASE, stays as in_postgres_words() has it.
enum class Parentheses : uint8_t { all, needed };
std::string shown_expression(std::string_view sql, const sql::Table& table, Parentheses parentheses = Parentheses::all);

/// What made_name() returns, with the quotes that PostgreSQL needs: shop."Mood"[].
std::string words_of_made(std::string_view made);

/// Without pg_catalog. and public. before the functions that need none, as catalogs show an expression.
std::string with_bare_calls(std::string_view expression);

}  // namespace ddb::pg
