// Expressions of CHECKs, indexes and generated columns, which are stored in SQLite's words, as PostgreSQL's pg_get_expr() has them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

enum class Parentheses : uint8_t { all, needed };

/// (a > 0), with parentheses around every operation, or only around those that need them, and with the types of texts that stand beside
/// columns of `table`. What is beyond this, as CASE, stays as in_postgres_words() has it.
/// With `schema`, SQL that compares texts by their bytes says so where a query would use a language's order.
std::string shown_expression(std::string_view sql, const sql::Table& table, Parentheses parentheses = Parentheses::all,
                             const sql::Schema* schema = nullptr);
/// The same of an expression that is stored in PostgreSQL's dialect, such as a trigger's WHEN.
std::string shown_source(std::string_view source, const sql::Table& table, Parentheses parentheses = Parentheses::all,
                         const sql::Schema* schema = nullptr);
/// What shown_expression() makes of SQL without a source; nullopt: it would stay as in_postgres_words() has it.
std::optional<std::string> deparsed_sql(std::string_view sql, const sql::Table& table);

/// The name of a type in a cast that cuts no value: "character" and "bit" would have a length of one.
std::string unlimited_type_words(uint32_t type);

/// What made_name() returns, with the quotes that PostgreSQL needs: shop."Mood"[].
std::string words_of_made(std::string_view made);

/// Without pg_catalog. and public. before the functions that need none, as catalogs show an expression.
std::string with_bare_calls(std::string_view expression);

}  // namespace ddb::pg
