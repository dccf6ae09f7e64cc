#include "pg/query/bind/with.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "pg/query/bind/comparisons.hpp"
#include "pg/query/bind/conversions.hpp"
#include "pg/query/bind/ordering.hpp"
#include "pg/query/bind/queries.hpp"
#include "pg/query/bind/results.hpp"
#include "pg/query/bind/search_cycle.hpp"
#include "pg/query/tree/correlation.hpp"
#include "pg/query/tree/walk.hpp"
#include "pg/type/system_relations.hpp"

namespace ddb::pg::queries {

namespace {

/// Without marking anything as read. The parser limits the depth.
bool names_relation(const Node& node, std::string_view name) {
  return std::ranges::any_of(
      node, [&](const Node& part) { return part.member() == "relname" ? part.text() == name : names_relation(part, name); });
}

/// With RECURSIVE a part may read later ones.
std::vector<const Node*> in_order_of_use(const Node& parts, bool recursive) {
  constexpr size_t parts_max = 32;  // each is searched for the name of each
  std::vector<const Node*> waiting, out;
  for (const Node& part : parts) waiting.push_back(&part);
  if (!recursive || waiting.size() > parts_max) return waiting;
  const auto is_ready = [&](const Node* part) {
    return std::ranges::none_of(
        waiting, [&](const Node* other) { return other != part && names_relation(*part, (*other)["ctename"].text()); });
  };
  while (!waiting.empty()) {
    const auto ready = std::ranges::find_if(waiting, is_ready), next = ready == waiting.end() ? waiting.begin() : ready;
    out.push_back(*next), waiting.erase(next);
  }
  return out;
}

/// To SQLite every part is recursive, and hides a table of its name even from those before it.
std::string id_of_part(Binder& binder, const std::string& name) {
  const sql::Schema& schema = binder.context.schema;
  const bool hides =
      schema.find_table(name) != nullptr || schema.find_view(name) != nullptr || find_system_relation(name) != nullptr;
  return !hides && binder.common_ids.insert(sql::to_lower(name)).second ? name : binder.aliases.add("pg_with_" + name);
}

std::vector<NamedKind> columns_of_part(const Node& part, const Select& select) {
  const Node& given = part["aliascolnames"];
  std::vector<NamedKind> out;
  if (select.is_open()) out.resize(given.size(), {"", {.type = dynamic}});
  else
    for (const Target& target : select.targets) out.push_back({target.name, target.value.kind});
  if (given.size() > out.size())
    stop("42P10",
         fmt::format("WITH query \"{}\" has {} columns available but {} columns specified", part["ctename"].text(), out.size(),
                     given.size()),
         part.offset());
  for (size_t i = 0; i < given.size(); ++i) out[i].name = given.at(i).text();
  return out;
}

/// 42P19: a step would not follow from the rows of the last one alone. Releases have taken outer joins that SQLite can run.
void check_recursive_term(const Select& step, const Common& part) {
  const auto forbid = [&](bool holds, std::string_view where) {
    if (holds) stop("42P19", fmt::format("recursive reference to query \"{}\" must not appear {}", part.name, where));
    return true;
  };
  const auto check_value = [&](const Value& value) {
    return forbid(value.query && reads_of(part, *value.query) > 0, "within a subquery");
  };
  const auto check_join = [&](const From& join) {
    const auto reads = [&](const auto& side, From::Join type) {
      return (join.join == type || join.join == From::Join::full) && reads_of(part, {.from = {*side}}) > 0;
    };
    return forbid(reads(join.left, From::Join::right) || reads(join.right, From::Join::left), "within an outer join");
  };
  const auto check_query = [&](const Select& select) {
    for (const Term& term : select.terms)
      forbid(term.operation == Term::Operation::except && reads_of(part, *term.query) > 0, "within EXCEPT");
    const auto aggregates = [](const Target& target) { return target.value.has(Trait::aggregate); };
    return forbid(reads_directly(part, select) && std::ranges::any_of(select.targets, aggregates), "beside aggregate functions");
  };
  forbid(reads_of(part, step) > 1, "more than once");
  walk(step, {.value = check_value, .select = check_query});
  if (!is_row_by_row(part, step)) walk(step, {.from = check_join});
}

/// Where PostgreSQL refuses a step of a wider type, SQLite's dialect takes it. True: `start` has got such a type.
bool widen_start(Binder& binder, Select& start, const Select& step) {
  bool widens = false;
  edit(binder, start, [&](Value value, size_t place) {
    const uint32_t type = common(binder, std::array{value, step.targets[place].value}).type;
    widens = widens || type != value.type();
    return convert(binder, std::move(value), type);
  });
  return widens;
}

/// Binds a UNION whose second term may read the part. The first one tells the types.
Select bind_recursion(Binder& binder, const Node& node, Common& part, Scope* outer) {
  const Node& both = node["ctequery"];
  Select start = binder.query(both["larg"], outer), step;
  resolve_results(binder, start);
  do {
    const Descent descent{binder.limits};
    part.columns = columns_of_part(node, start);
    for (NamedKind& column : part.columns) column.kind.nullable = true, column.kind.table = 0, column.kind.modifier = -1;
    binder.commons.push_back(as_seen_by_step(binder, node, part, start));
    step = binder.query(both["rarg"], outer);
    binder.commons.pop_back();
    part.is_recursive = reads_of(part, step) > 0;
    const bool is_open = start.is_open() || step.is_open();
    if (!part.is_recursive || (!is_open && step.targets.size() != start.targets.size()))
      return combine(binder, both, std::move(start), std::move(step));
  } while (!step.is_open() && widen_start(binder, start, step));
  check_recursive_term(step, part);
  const bool is_typed = !start.is_open() && !step.is_open();
  const auto converted = [&](Value value, size_t place) {
    return convert(binder, std::move(value), part.columns[place].kind.type);
  };
  if (is_typed && step.shape != Select::Shape::plain) edit(binder, step, converted);
  else if (is_typed)  // edit() might hide the part in a subquery
    for (size_t i = 0; Target & target : step.targets) target.value = converted(std::move(target.value), i++);
  if (is_typed && (node["search_clause"] || node["cycle_clause"])) bind_search_and_cycle(binder, node, part, start, step);
  Select out{.shape = Select::Shape::compound, .targets = start.targets};
  for (size_t i = 0; is_typed && i < out.targets.size(); ++i) out.targets[i].value = column_value({}, {}, part.columns[i].kind);
  out.terms = {{.query = shared(std::move(start))}, {.query = shared(std::move(step)), .all = bool{both["all"]}}};
  return out;
}

Select bind_part_query(Binder& binder, const Node& node, Common& part, Scope* outer, bool recursive) {
  const Node& query = node["ctequery"];
  if (!query.is("SelectStmt") && !binder.limits.is_at_top())
    stop("0A000", "WITH clause containing a data-modifying statement must be at the top level", node.offset());
  const bool may_recur = recursive && query["op"].text() == "SETOP_UNION" && !query["sortClause"] && !query["lockingClause"];
  const size_t visible = binder.commons.size();
  if (may_recur && query["withClause"]) {
    const Descent descent{binder.limits};
    bind_with(binder, query["withClause"], outer);
  }
  Select select = may_recur ? bind_recursion(binder, node, part, outer) : binder.query(query, outer);
  if (may_recur) bind_limit(binder, query, select, outer);
  else if (!select.change) resolve_results(binder, select);
  select.with.insert(select.with.begin(), binder.commons.begin() + static_cast<ptrdiff_t>(visible), binder.commons.end());
  binder.commons.resize(visible);
  if (!part.is_recursive && (node["search_clause"] || node["cycle_clause"]))
    stop("42601", "WITH query is not recursive", node.offset());
  return select;
}

}  // namespace

void bind_with(Binder& binder, const Node& clause, Scope* outer) {
  const bool recursive = bool{clause["recursive"]};
  for (const Node* const next : in_order_of_use(clause["ctes"], recursive)) {
    const Node& node = *next;
    const std::string_view storage = node["ctematerialized"].text();
    Common part{.name = std::string{node["ctename"].text()}};
    part.id = id_of_part(binder, part.name);
    if (storage != "CTEMaterializeDefault")
      part.storage = storage == "CTEMaterializeAlways" ? Common::Storage::materialized : Common::Storage::inlined;
    part.query = shared(bind_part_query(binder, node, part, outer, recursive));
    part.columns = columns_of_part(node, *part.query);
    binder.commons.push_back(std::move(part));
  }
}

}  // namespace ddb::pg::queries
