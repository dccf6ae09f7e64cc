// Chooses the built-in function or operator that a call means (PostgreSQL 15, sections 10.2 and 10.3).
#pragma once

#include <string_view>
#include <vector>

#include "pg/query/bind/binder.hpp"
#include "pg/query/tree/functions.hpp"

namespace ddb::pg::queries {

/// Returns a node of Op::function, of any role, with its arguments converted. If none of PostgreSQL's fits, one of SQLite's is
/// taken, or one that fits after a cast from or to text or between numbers. 42883: there is none; 0A000: only PostgreSQL has one.
Value resolve(Binder& binder, std::string_view name, std::vector<Value> arguments, size_t offset);
/// The same among implied_function_table().
Value resolve_implied(Binder& binder, std::string_view name, const Operands& arguments, size_t offset = std::string_view::npos);
/// Only converts the arguments for the best of these signatures, and returns that. 42883.
const Signature& convert_for(Binder& binder, std::span<const Signature> candidates, std::vector<Value>& arguments, size_t offset);

}  // namespace ddb::pg::queries
