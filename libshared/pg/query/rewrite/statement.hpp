// The rewriter of one statement or definition.
#pragma once

#include <cstddef>

#include "pg/query/rewrite/locking.hpp"
#include "pg/query/rewrite/rewriter.hpp"

namespace ddb::pg::queries {

class StatementRewriter final : private LockPlan, public Rewriter {
 public:
  /// `taken`: the binder's aliases. `size`: of the text, in bytes.
  StatementRewriter(Destination destination, Aliases taken, size_t size) : Rewriter{destination, std::move(taken), size, *this} {}

  /// Rewrites a query or a change whose results go to a client, or are those of a view. `rows_max`: that are wanted; zero: all.
  Select statement(const Select& bound, size_t rows_max);

  Value value(const Value& bound) override { return expression(bound, false); }
  Value condition(const Value& bound) override;
  Select query(const Select& bound) override;

 private:
  Value expression(const Value& bound, bool tested);
};

}  // namespace ddb::pg::queries
