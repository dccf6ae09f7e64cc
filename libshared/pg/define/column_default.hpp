// The DEFAULT of a column. It is bound as any expression, and assigned to the column as by an INSERT. What is stored is the first of these that
// computes the same: a word that SQLite knows, a literal, the client's own expression, or the translation with its source.
#pragma once

#include <optional>
#include <string>

#include "pg/define/text.hpp"

namespace ddb::pg::define {

/// Returns what stands behind DEFAULT, for a column that is declared so. Errors are thrown, as text.hpp says.
std::string default_value(const Expression& value, const std::string& declared);
/// Returns the same for the present DEFAULT of a column that gets another type; nullopt: it stays. 42804 under ddb.strict.
std::optional<std::string> retyped_default(const Text& text, const sql::Column& column, const std::string& declared);
/// Returns the column's DEFAULT in PostgreSQL's words, with stored names; empty: it has none.
std::string default_words(const sql::Column& column);
/// Returns the literal that an expression in SQLite's words computes; nullopt: it is not deterministic, or fails.
std::optional<std::string> constant_value(const std::string& sql);

}  // namespace ddb::pg::define
