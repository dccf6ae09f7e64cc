// Parses the bodies that ../tree/function_table.cpp gives its functions, and makes trees of them.
#pragma once

#include <span>
#include <vector>

#include "pg/query/tree/functions.hpp"

namespace ddb::pg::queries {

/// Returns the body with these rewritten arguments in it: one value, or an array for each column of a function that returns rows.
/// Their kinds are not set.
std::vector<Value> function_body(const Signature& signature, std::span<const Value> arguments);
/// True if the body names the argument at this place several times.
bool repeats_argument(const Signature& signature, size_t place);

}  // namespace ddb::pg::queries
