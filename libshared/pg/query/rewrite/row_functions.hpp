// Functions that return rows, in FROM and in the select list. Most give arrays, which ../tree/table_functions.hpp turns into rows.
#pragma once

#include <vector>

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// Rewrites Op::row_call as columns of a source that Frame::row_functions collects.
Value rewrite_row_call(Rewriter& rewriter, const Value& bound);
/// Takes those sources out of the frame. The caller joins them with cross_join().
std::vector<From> take_row_functions(Frame& frame);
/// Returns a query of the elements of a rewritten array.
Select elements_of(Rewriter& rewriter, const Value& array);
/// Rewrites From::Shape::calls, and sets its Rewriter::columns.
From rewrite_function_source(Rewriter& rewriter, const From& bound);

}  // namespace ddb::pg::queries
