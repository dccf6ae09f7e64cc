#include "pg/query/rewrite/statement.hpp"

#include <utility>

#include "pg/query/rewrite/aggregates.hpp"
#include "pg/query/rewrite/ahead.hpp"
#include "pg/query/rewrite/changes.hpp"
#include "pg/query/rewrite/expressions.hpp"
#include "pg/query/rewrite/forms.hpp"
#include "pg/query/rewrite/portable.hpp"
#include "pg/query/rewrite/queries.hpp"
#include "pg/query/rewrite/results.hpp"
#include "pg/query/rewrite/volatility.hpp"
#include "pg/query/rewrite/with.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

Select StatementRewriter::statement(const Select& bound, size_t rows_max) {
  Select select = query(bound);
  const auto shown = [&](Value result, size_t) {
    result = resolved(*this, std::move(result));
    if (context.view) return as_view_result(std::move(result));
    return has_object_numbers(result.type()) ? as_shown(std::move(result)) : std::move(result);
  };
  if (select.change) {
    for (Target& target : select.targets) target.value = shown(std::move(target.value), 0);
    return select;
  }
  std::vector<Common> parts = std::exchange(select.with, {});  // those that change rows must stay at the top
  if (select.targets.empty() && select.shape != Select::Shape::plain) select = wrapped(*this, std::move(select));
  if (select.shape == Select::Shape::plain) {
    if (rows_max > 0 && !select.limit && !select.single) select.limit = integer_constant(static_cast<int64_t>(rows_max));
    if (select.targets.empty()) select.targets.push_back({std::string{no_columns}, text_constant("")});
  }
  edit(*this, select, shown);
  select.with = std::move(parts), select.recursive = bound.recursive;
  return select;
}

Value StatementRewriter::expression(const Value& bound, bool tested) {
  limits.check_stack();
  if (bound.op == Op::ahead) return rewrite_ahead(*this, bound);
  if (bound.op == Op::column_default) return rewrite_default(*this, bound);
  std::optional<Value> out = rewrite_in_query(*this, bound);
  if (!out && context.is_stored()) out = rewrite_portable(*this, bound);
  if (!out) out = rewrite_expression(*this, bound, tested);
  limits.check_size(out->effects);
  return *std::move(out);
}

Value StatementRewriter::condition(const Value& bound) { return for_each_row(*this, expression(bound, true), bound); }

Select StatementRewriter::query(const Select& bound) {
  const Descent descent{limits};
  const size_t visible = commons.size(), entered = locks.enter(bound);
  rewrite_with(*this, bound);
  Select select = bound.change ? rewrite_change(*this, bound) : rewrite_query(*this, bound);
  limits.check_size(effects_of(select));
  locks.enclose(*this, entered, select);
  select.with.insert(select.with.begin(), commons.begin() + static_cast<ptrdiff_t>(visible), commons.end());
  select.recursive |= bound.recursive;
  commons.resize(visible);
  return select;
}

}  // namespace ddb::pg::queries
