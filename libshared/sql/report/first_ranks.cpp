#include "sql/report/first_ranks.hpp"

#include <utility>

#include "sql/report/demand.hpp"
#include "sql/report/grouping.hpp"

namespace ddb::sql::report {

using batch::AggregateFunction;
using batch::Op;

void drop_later_ranks(Scope& scope) {
  Planning& planning = scope.planning();
  const SyntaxNode* const window = window_of_first_ranks(planning, scope.select());
  if (window == nullptr || window->child(NodeKind::order_by) == nullptr) return;
  Scope again{planning, scope.select(), nullptr};
  if (!again.bind()) return;
  Grouping partitions{again};
  Join join{.kind = JoinKind::anti};
  for (const SyntaxNode* const part : window->children) {
    const bool is_order = part->is(NodeKind::order_by);
    const auto key_in = [&](Scope& rows) {
      Compiled value = rows.compile(is_order ? (*part)[0][0] : *part);
      if (!value) return value;
      return is_order ? planning.compiler.sort_key(*value) : planning.compiler.group_key(*value);
    };
    const Compiled own = key_in(scope), other = key_in(again);
    if (!own || !other || own->is_constant()) return;
    const auto collation = static_cast<int64_t>(own->collation());
    if (!is_order) {
      join.conditions.push_back(kernel_scalar(Op::equal, {*own, partitions.add_key(*other)}, collation));
      continue;
    }
    const bool descending = planning.rewrite.s.is((*part)[0][0].span.last, "DESC");
    const ColumnId best = partitions.add_call({.function = descending ? AggregateFunction::max : AggregateFunction::min,
                                               .argument = *other,
                                               .collation = own->collation()});
    join.conditions.push_back(kernel_scalar(descending ? Op::less : Op::greater, {*own, column_scalar(best)}, collation));
    break;  // the bounds of a frame may follow
  }
  if (auto extremes = partitions.build()) scope.graph().dependents.push_back({*std::move(extremes), std::move(join)});
}

}  // namespace ddb::sql::report
