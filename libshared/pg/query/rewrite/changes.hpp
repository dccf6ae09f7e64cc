// INSERT, UPDATE and DELETE. Other modules reach them through the Rewriter.
#pragma once

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// Rewrites all of a change but its WITH.
Select rewrite_change(Rewriter& rewriter, const Select& bound);
/// Rewrites Op::column_default.
Value rewrite_default(const Rewriter& rewriter, const Value& bound);

}  // namespace ddb::pg::queries
