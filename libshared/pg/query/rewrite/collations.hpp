// The functions of texts that depend on a collation otherwise than by its order.
#pragma once

#include <vector>

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// Returns the body of any bound call for its passed arguments, with the case mapping of its collation. 0A000: it searches within a text
/// whose collation is nondeterministic.
Value body_by_collation(const Rewriter& rewriter, const Value& bound, std::vector<Value> passed);

}  // namespace ddb::pg::queries
