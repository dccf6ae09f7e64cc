// Constants of any type. Failures are thrown: see refusal.hpp.
#pragma once

#include <utility>

#include "pg/query/tree/refusal.hpp"
#include "pg/query/tree/value.hpp"

namespace ddb::pg::queries {

/// Returns the result's value, or throws its error with this place in the statement.
template <class Read>
Read value_at(SqlResult<Read> result, size_t offset) {
  if (!result) stop(result.error(), offset);
  return *std::move(result);
}

/// True for a constant that SQLite might take for the place of a result in GROUP BY or ORDER BY: 1, +1, or 1 IS NULL.
bool resembles_place(const Value& key);
/// Makes a literal in quotes that has no type yet.
Value untyped_constant(std::string text);
/// `value`: as SQLite holds one of this type.
Value constant_of(const codec::Value& value, uint32_t type);
/// Converts an integer or numeric constant to another type of number, or to money. 22003.
Value number_as(const Value& constant, uint32_t type);

}  // namespace ddb::pg::queries
