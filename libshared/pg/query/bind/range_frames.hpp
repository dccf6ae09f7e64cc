// Frames of RANGE whose offsets SQLite cannot count: months, days in a zone with summer time, infinity, and computed intervals.
//
// A wider frame collects the keys and arguments, and a subquery applies the function to those within the bounds:
//
//   sum(x) OVER (ORDER BY d RANGE '1 month' PRECEDING)
//   (SELECT sum(f2) FROM unnest(array_agg(ROW(d, x)) OVER (ORDER BY d RANGE '768 hours' PRECEDING)) WHERE f1 >= d - '1 month')
//
// So each row takes time for all rows of its wider frame. levels.hpp moves that window out of the subquery.
#pragma once

#include "pg/query/bind/binder.hpp"

namespace ddb::pg::queries {

/// Returns the call of a function with these clauses, which have a window.
Value over_window(Binder& binder, Value function, Clauses clauses);

}  // namespace ddb::pg::queries
