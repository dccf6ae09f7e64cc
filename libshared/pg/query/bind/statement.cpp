#include "pg/query/bind/statement.hpp"

#include <fmt/format.h>

#include <utility>

#include "pg/query/bind/changes.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/expressions.hpp"
#include "pg/query/bind/locks.hpp"
#include "pg/query/bind/merge.hpp"
#include "pg/query/bind/queries.hpp"
#include "pg/query/bind/user_calls.hpp"
#include "pg/query/bind/with.hpp"
#include "pg/query/tree/walk.hpp"

namespace ddb::pg::queries {

StatementBinder::StatementBinder(const Context& given, size_t size, bool is_part) : Binder{given, size, is_part} {
  constexpr uint32_t declared_unknown = 705;  // what some drivers say instead of zero
  for (size_t number = 1; const uint32_t type : context.parameters) {
    if (type != oid::unknown && type != declared_unknown) parameters.emplace(number, type);
    ++number;
  }
}

Select StatementBinder::statement(const Node& node) {
  Select select = node.is("CallStmt") ? bind_procedure_call(*this, node) : query(node, nullptr);
  if (select.shape == Select::Shape::plain)
    for (Target& target : select.targets) target.value = resolved(*this, std::move(target.value));
  if (const std::string_view clause = node.unread(); !clause.empty())
    stop("0A000", fmt::format("this statement has a part that is not supported: {}", clause));
  return select;
}

Value StatementBinder::expression(const Node& node, Scope& scope) {
  const Descent descent{limits};
  Value value = bind_expression(*this, node, scope);
  limits.check_size(value.effects);
  return variables != nullptr ? variables->simplified(std::move(value)) : value;
}

Select StatementBinder::query(const Node& node, Scope* outer) {
  const Descent descent{limits};
  const size_t visible = commons.size();
  const bool reads = node.is("SelectStmt") || node.type().empty();  // the sides of a UNION have no type
  if (reads) bind_with(*this, node["withClause"], outer);
  const bool merges = node.is("MergeStmt");
  if (merges && (!limits.is_at_top() || context.is_stored())) stop("0A000", "MERGE is not supported within another statement");
  Select select = reads    ? bind_query(*this, node, outer)
                  : merges ? bind_merge(*this, node, merge.emplace())
                           : bind_change(*this, node, outer);
  if (node["larg"] || node["valuesLists"]) bind_locks_of_combination(node, select);
  select.with.insert(select.with.begin(), commons.begin() + static_cast<ptrdiff_t>(visible), commons.end());
  select.recursive = select.recursive || node["withClause"]["recursive"];
  commons.resize(visible);
  return select;
}

Value StatementBinder::view_expression(const Node& node, Scope& scope, std::string_view stored) {
  Context own = context;
  own.path = {}, own.parameters = {}, own.variables = nullptr, own.resolutions = nullptr, own.stored_sql = stored;
  StatementBinder inner{own, stored.size(), true};
  inner.aliases = aliases, inner.common_ids = common_ids;
  Value value = inner.expression(node, scope);
  aliases = std::move(inner.aliases), common_ids = std::move(inner.common_ids);
  return value;
}

}  // namespace ddb::pg::queries
