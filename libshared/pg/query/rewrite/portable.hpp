// A stored expression computes what a query does, but with SQLite's own operator or function wherever that gives the same. So the dump of an
// ordinary table loads into SQLite.
#pragma once

#include <optional>

#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

/// nullopt: the node is rewritten as in a query.
std::optional<Value> rewrite_portable(Rewriter& rewriter, const Value& bound);
/// For a query that computes from a column as an index may have done: only equal forms find each other. `rewritten`: its usual form.
Value as_indexed(Rewriter& rewriter, const Value& bound, Value rewritten);

}  // namespace ddb::pg::queries
