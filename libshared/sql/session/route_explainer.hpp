// EXPLAIN ROUTE: the ranges that a statement would read, or with ANALYZE has read.
#pragma once

#include <functional>

#include "sql/session/transaction_block.hpp"

namespace ddb::sql {

class RouteExplainer : private SessionContext {
 public:
  RouteExplainer(const SessionContext& context, TransactionBlock& block) : SessionContext{context}, block_{block} {}

  /// Runs the statement with cursors that only say what they would read.
  SqlResult<RouteRows> predict(const Request& request);
  /// Has `run` run it, with all its effects, and counts its reads.
  SqlResult<RouteRows> analyze(const std::function<Executed()>& run);

 private:
  SqlResult<void> run_dry(const Request& request, RouteLog& log);
  SqlResult<void> add_unread_tables(const Request& request, RouteLog& log);

  TransactionBlock& block_;
};

}  // namespace ddb::sql
