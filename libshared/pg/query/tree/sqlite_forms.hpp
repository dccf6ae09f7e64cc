// The functions and operators that SQLite has by itself, and what they can say of PostgreSQL's.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "pg/query/tree/value.hpp"

namespace ddb::pg::queries {

/// Returns SQLite's name for its like of a scalar function of PostgreSQL's, which may compute something else; empty: it has none.
std::string_view sqlite_function_like(std::string_view function);
/// Returns the first function or collation in a rewritten tree that is PostgreSQL's; empty: there is none.
std::string postgres_function_in(const Value& rewritten);
/// True if two rewritten trees differ only in parentheses and in casts that change nothing.
bool computes_the_same(const Value& a, const Value& b);

/// `text [NOT] LIKE pattern` as a GLOB, which tells the case. nullopt: the pattern is no literal, or ends in `escape`.
std::optional<Value> like_as_glob(const Value& text, const Value& pattern, bool negate, char escape = '\\');
Value regexp_match(const Value& text, const Value& pattern, bool negate, bool ignores_case);
/// jsonb_typeof(document)
Value json_type_name(const Value& document);
/// md5(...)::uuid, of the hash.
Value hash_as_uuid(const Value& hash);

}  // namespace ddb::pg::queries
