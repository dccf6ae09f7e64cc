#include "pg/query/bind/queries.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "pg/query/bind/comparisons.hpp"
#include "pg/query/bind/containers.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/grouping.hpp"
#include "pg/query/bind/levels.hpp"
#include "pg/query/bind/locks.hpp"
#include "pg/query/bind/ordering.hpp"
#include "pg/query/bind/results.hpp"
#include "pg/query/bind/sources.hpp"

namespace ddb::pg::queries {

namespace {

bool is_set_operation(const Node& select) { return select["op"].text() != "SETOP_NONE"; }

/// A query in parentheses may have these.
bool has_query_clauses(const Node& select) {
  return select["withClause"] || select["sortClause"] || select["limitCount"] || select["limitOffset"] || select["lockingClause"];
}

/// Sets what follows from the clauses of a SELECT.
void summarize(const Node& node, Select& select, const Scope& scope) {
  Effects results;
  for (const Target& target : select.targets) results |= target.value.effects;
  for (const SortKey& key : select.order) results |= key.value.effects;
  select.aggregates = node["groupClause"] || select.having || scope.aggregates > 0;
  select.windows = results.has(Trait::window);
  select.single = !results.has(Trait::row_call) && (select.aggregates ? !node["groupClause"] : select.from.empty());
}

Select bind_select(Binder& binder, const Node& node, Scope* outer) {
  Select out;
  Scope scope{.outer = outer, .select = &out, .windows = &node["windowClause"]};
  out.from = bind_from(binder, node["fromClause"], scope);
  bind_locks(node, out, scope);
  scope.results = &node["targetList"];
  if (const Node& where = node["whereClause"]) out.where = bind_condition(binder, where, scope);
  if (scope.aggregates > 0) stop("42803", "aggregate functions are not allowed in WHERE or FROM", node["whereClause"].offset());
  const auto never_blocks = [](const Lock& lock) { return lock.wait != Lock::Wait::block; };
  if (scope.sources.size() > 1 && out.where && out.where->varies() && std::ranges::any_of(out.locks, never_blocks) &&
      !binder.context.strictness.allows(sql::Leniency::repeated_condition))
    unsupported("a volatile function in the WHERE of a join with SKIP LOCKED or NOWAIT", out.where->offset, "lock in a subquery");
  scope.has_sets = has_grouping_sets(node);
  if (scope.has_sets)  // a key is NULL in the sets that lack it
    for (Source& source : scope.sources)
      for (Column& column : source.columns) column.value.kind.nullable = true;

  scope.takes_rows = true;
  out.targets = bind_targets(binder, node["targetList"], scope);
  bind_group_by(binder, node, out, scope);
  const Node& distinct = node["distinctClause"];
  out.distinct = distinct && !distinct.at(0);
  if (out.distinct) resolve_results(binder, out);
  out.order = bind_sort_keys(binder, node["sortClause"], scope, &out.targets);
  if (distinct.at(0)) bind_distinct_on(binder, distinct, out, scope);
  scope.takes_rows = false;

  if (const Node& having = node["havingClause"]) out.having = bind_condition(binder, having, scope);
  scope.windows->skip();  // those that nothing uses
  summarize(node, out, scope);
  if (out.aggregates) check_groups(binder, out, scope);
  return in_levels(binder, std::move(out), scope, bool{node["sortClause"]});
}

Select bind_values(Binder& binder, const Node& lists, Scope* outer) {
  Scope scope{.outer = outer};
  Select out{.shape = Select::Shape::values, .single = lists.size() == 1};
  for (const Node& list : lists) {
    const size_t count = out.rows.emplace_back(bind_expanded(binder, list, scope)).size();
    if (count != out.rows.front().size()) stop("42601", "VALUES lists must all be the same length", list.at(0).offset());
  }
  std::vector<Value> column(out.rows.size());
  for (size_t place = 0; place < out.rows.front().size(); ++place) {
    for (size_t row = 0; row < column.size(); ++row) column[row] = std::move(out.rows[row][place]);
    out.targets.push_back({fmt::format("column{}", place + 1), {.kind = unify(binder, column)}});
    for (size_t row = 0; row < column.size(); ++row) out.rows[row][place] = std::move(column[row]);
  }
  return out;
}

/// A long chain is as deep on its left as it is long, so a loop follows that side.
Select bind_compound(Binder& binder, const Node& node, Scope* outer) {
  std::vector<const Node*> chain{&node};
  for (const Node* left = &node["larg"]; is_set_operation(*left) && !has_query_clauses(*left); left = &(*left)["larg"])
    chain.push_back(left), (void)(*left)["limitOption"];
  Select out = binder.query((*chain.back())["larg"], outer);
  for (size_t i = chain.size(); i-- > 0;)
    out = combine(binder, *chain[i], std::move(out), binder.query((*chain[i])["rarg"], outer));
  return out;
}

/// Binds the ORDER BY of VALUES or a set operation, in a query of its results.
void sort_results(Binder& binder, const Node& list, Select& select, Scope* outer) {
  select = wrapped(binder, std::move(select));
  Scope scope{.outer = outer, .sources = {Source{.id = select.from.front().id}}};
  for (const Target& target : select.targets) scope.sources.front().columns.push_back({target.name, target.value});
  select.order = bind_sort_keys(binder, list, scope, &select.targets);
}

}  // namespace

Select bind_query(Binder& binder, const Node& node, Scope* outer) {
  Select out = is_set_operation(node) ? bind_compound(binder, node, outer)
               : node["valuesLists"]  ? bind_values(binder, node["valuesLists"], outer)
                                      : bind_select(binder, node, outer);
  if (out.shape != Select::Shape::plain && node["sortClause"]) sort_results(binder, node["sortClause"], out, outer);
  bind_limit(binder, node, out, outer);
  return out;
}

Select combine(Binder& binder, const Node& operation, Select left, Select right) {
  using enum Term::Operation;
  const std::string_view word = operation["op"].text().substr(std::string_view{"SETOP_"}.size());
  const bool open = left.is_open() || right.is_open(), all = bool{operation["all"]};
  if (!open && left.targets.size() != right.targets.size())
    stop("42601", fmt::format("each {} query must have the same number of columns", word));
  if (open && all && word != "UNION")
    unsupported(fmt::format("{} ALL with * of a table that does not exist", word), std::string_view::npos);
  Select out{.shape = Select::Shape::compound};
  for (size_t i = 0; const Target& target : left.targets) {
    Kind kind = open ? Kind{.type = dynamic} : common(binder, std::array{target.value, right.targets[i++].value});
    out.targets.push_back({target.name, {.op = target.is_open() ? Op::star : Op::null, .kind = std::move(kind)}});
  }
  const auto converted = [&](Value value, size_t place) {
    return conform(binder, std::move(value), out.targets[place].value.kind);
  };
  if (!open) edit(binder, left, converted), edit(binder, right, converted);
  if (left.shape == Select::Shape::compound && !left.has_own_clauses() && left.locks.empty()) out.terms = std::move(left.terms);
  else out.terms.push_back({shared(std::move(left))});
  out.terms.push_back({shared(std::move(right)), word == "UNION" ? unite : word == "INTERSECT" ? intersect : except, all});
  return out;
}

}  // namespace ddb::pg::queries
