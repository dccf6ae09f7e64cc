// Scalar expressions by their Op. Other modules reach it through the Rewriter.
#pragma once

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// `tested`: it is a condition, for which SQLite jumps instead of computing a value.
Value rewrite_expression(Rewriter& rewriter, const Value& bound, bool tested);

}  // namespace ddb::pg::queries
