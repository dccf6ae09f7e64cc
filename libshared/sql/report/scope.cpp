#include "sql/report/scope.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sql/optimize/driving_table.hpp"
#include "sql/report/demand.hpp"
#include "sql/report/operator_tree.hpp"
#include "sql/report/subqueries.hpp"

namespace ddb::sql::report {

namespace {

constexpr size_t bound_sources_max = 256;
constexpr size_t merged_columns_max = 200;  // in one expression, which each level of views may double

Traits traits_from(const ComparisonTraits& known) {
  return {.affinity = known.has_affinity ? std::optional{known.affinity} : std::nullopt, .collation = known.collation};
}

double guessed_rows_of(Planning& planning, const SyntaxNode* query) {
  constexpr double list_rows = 100;
  if (query == nullptr) return list_rows;
  double rows = 0;
  for (const SyntaxNode* const arm : query->children) {
    if (arm->is(NodeKind::values)) rows += static_cast<double>(arm->children.size());
    if (!arm->is(NodeKind::select)) continue;
    const Block& block = planning.names.block_of(*arm);
    const optimize::Estimate& estimate = planning.rewrite.estimator.of(block);
    const double all = estimate.complete ? estimate.rows() : list_rows;
    rows += std::min(all, planning.rewrite.estimator.limit_of(block).value_or(all));
  }
  return std::max(rows, 1.0);
}

/// True if a part of WITH is read several times, and is better computed once by a step of its own, because it has few groups.
bool is_shared_work(Planning& planning, const SyntaxNode& query, const JoinGraph& graph) {
  constexpr double shared_rows_max = 3000;
  const ParsedStatement& s = planning.rewrite.s;
  if (std::ranges::count(s.tree().nodes(), query.parent, &SyntaxNode::common_table) < 2) return false;
  const Operator* first = &graph.inputs.front();
  while (std::holds_alternative<Filter>(first->action)) first = &first->inputs.front();
  return graph.inputs.size() == 1 && std::holds_alternative<Aggregate>(first->action) && first->rows < shared_rows_max;
}

/// Which conditions of the reader SQLite tests only after it has computed all results of a subquery. none: it merges the two.
Filter::Fence fence_of(Planning& planning, const Source& source, const SyntaxNode& query) {
  const ParsedStatement& s = planning.rewrite.s;
  const SyntaxNode &select = *query.child(NodeKind::select), &reader = *source.block->node;
  const Block& block = planning.names.block_of(select);
  const bool is_materialized = query.parent->is(NodeKind::common_table) && s.is(query.span.first - 2, "MATERIALIZED");
  if (is_materialized || block.limit != nullptr ||
      std::ranges::count(s.tree().nodes(), query.parent, &SyntaxNode::common_table) > 1 ||
      std::ranges::any_of(find_nodes(reader, NodeKind::join), &SyntaxNode::keeps_right))
    return Filter::Fence::all;
  const bool merges =
      !source.optional && !block.distinct && !planning.facts.has_groups(select) && !planning.facts.has_windows(reader);
  return merges ? Filter::Fence::none : Filter::Fence::derived;
}

/// Keeps the reader's conditions from hiding the errors of a subquery (RP9), and from seeing the rows that a policy hides (SE14).
Planned<void> fence_off(Planning& planning, const Source& source, const SyntaxNode& query, Derived& derived) {
  const Filter::Fence fence = fence_of(planning, source, query);
  const bool is_policy = optimize::is_policy_barrier(planning.rewrite, planning.names.block_of(*query.child(NodeKind::select)));
  Conditions failing;
  for (const Compiled& result : derived.results)
    if (fence != Filter::Fence::none && result && result->can_fail()) failing.push_back(*result);
  const bool can_fail_within =
      !failing.empty() || (fence == Filter::Fence::all && !is_policy && std::ranges::any_of(derived.graph.inputs, can_fail));
  const bool is_one_table = derived.graph.inputs.size() == 1 && derived.graph.dependents.empty();
  if (!is_policy && !can_fail_within && !is_one_table) return {};
  auto rows = order_joins(derived.graph, planning.cardinality);
  if (!rows) return is_policy || can_fail_within ? std::unexpected(rows.error()) : Planned<void>{};
  // A scan puts only plain comparisons before the conditions that it has.
  if (is_policy && !rows->inputs.empty()) add_fence(*rows, Filter::Fence::functions);
  if (is_policy || is_one_table) planning.checks.narrow_tables(*rows);
  if (can_fail_within) add_fence(*rows, fence, failing);
  if (is_policy || can_fail_within) derived.graph = {.inputs = {*std::move(rows)}};
  return {};
}

}  // namespace

Planned<void> Scope::bind() {
  const SyntaxNode* const from = select_.child(NodeKind::from);
  if (from == nullptr) return std::unexpected("it reads no table");
  const size_t count = block_.sources.size();
  std::vector<size_t> optional_by(count, 0);  // for each source, the position of the one whose outer join makes it optional
  for (size_t i = 1; i < count; ++i) {
    const SyntaxNode& join = (*from)[2 * i - 1];
    if (join.keeps_right && (join.keeps_left || i > 1))
      return std::unexpected("it has a full join, or a right join of several tables");
    if (join.keeps_left || join.keeps_right) optional_by[join.keeps_left ? i : 0] = i;
  }
  std::map<size_t, Operator> optional_sides;
  for (size_t i = 0; i < count; ++i) {
    Values& values = values_[&block_.sources[i]];
    auto side = bind_source(block_.sources[i], values);
    if (!side) return std::unexpected(side.error());
    if (optional_by[i] == 0) {
      graph_.merge(*std::move(side));
      continue;
    }
    auto input = make_optional_side(*std::move(side), values);
    if (!input) return std::unexpected(input.error());
    optional_sides.emplace(optional_by[i], *std::move(input));
  }
  for (size_t i = 1; i < count; ++i) {
    auto on = join_conditions((*from)[2 * i], i);
    if (!on) return std::unexpected(on.error());
    const bool is_outer = optional_sides.contains(i);
    if (is_outer) graph_.dependents.push_back({std::move(optional_sides.at(i)), {.kind = JoinKind::left}});
    if (auto added = add_clause(*on, is_outer ? graph_.dependents.back().join.conditions : graph_.conditions); !added)
      return added;
  }
  const SyntaxNode* const where = select_.child(NodeKind::where);
  return where != nullptr ? add_where((*where)[0]) : Planned<void>{};
}

Planned<JoinGraph> Scope::bind_source(const Source& source, Values& values) {
  if (++planning_.sources > bound_sources_max) return std::unexpected("it reads too many tables");
  if (source.table != nullptr) return JoinGraph{.inputs = {bind_table(*source.table, values)}};
  const SyntaxNode* const query = source.query_node();
  const auto columns = planning_.names.columns_of(source);
  if (query != nullptr && columns) {
    auto derived = bind_derived(planning_, *query, outer_);
    // No condition moves into the arms, where SQLite might find an index for it.
    const bool reads_all = block_.sources.size() == 1 && block_.where == nullptr && planning_.facts.has_groups(select_);
    if (!derived && reads_all && !may_be_read_in_part(planning_, select_)) derived = bind_union_all(planning_, *query);
    if (derived && !is_shared_work(planning_, *query, derived->graph)) {
      if (const auto fenced = fence_off(planning_, source, *query, *derived); !fenced) return std::unexpected(fenced.error());
      for (size_t i = 0; i < columns->size(); ++i) {
        Compiled& value = derived->results[i];
        if (value && columns_in(*value).size() > merged_columns_max) value = std::unexpected("an expression is too large");
        if (value) value->traits = as_column(value->traits);
        values.emplace(to_lower((*columns)[i].name), std::move(value));
      }
      return std::move(derived->graph);
    }
  }
  auto leaf = bind_detached(source, values);
  if (!leaf) return std::unexpected(leaf.error());
  return JoinGraph{.inputs = {*std::move(leaf)}};
}

Operator Scope::bind_table(const Table& table, Values& values) {
  Operator scan = planning_.cardinality.add_scan(table);
  planning_.checks.add_table(scan);
  for (size_t i = 0; i < table.columns.size(); ++i) {
    const Column& column = table.columns[i];
    Compiled value = column_scalar(scan.columns[i], traits_of(column));
    if (column.generated != Generated::no) value = std::unexpected(fmt::format("{} is generated", column.name));
    if (column.collation > Collation::decimal) value = std::unexpected(fmt::format("{} has a custom collation", column.name));
    values.emplace(to_lower(column.name), std::move(value));
  }
  for (const char* const name : {"rowid", "_rowid_", "oid"})
    values.emplace(name, column_scalar(scan.columns.back(), rowid_traits()));
  return scan;
}

/// Leaves the source to SQLite.
Planned<Operator> Scope::bind_detached(const Source& source, Values& values) {
  Resolver& names = planning_.names;
  const SyntaxNode& item = *source.item;
  const SyntaxNode* const query = source.query_node();
  if (item.is(NodeKind::nested_join)) return std::unexpected("it has a join in parentheses");
  if (query == nullptr && !source.is_list) return std::unexpected(fmt::format("{} is no ordinary table", source.label));
  if (!names.is_closed(item)) return std::unexpected("a source depends on the rows of another");  // RP2
  if (query != nullptr && query->child(NodeKind::order_by) != nullptr && block_.order.empty() &&
      !planning_.facts.has_groups(select_))
    return std::unexpected("it may rely on the order of a subquery");
  auto columns = names.columns_of(source).value_or(std::vector<SourceColumn>{});
  if (source.is_list)  // its columns are known only by their uses
    for (const SyntaxNode* const use : find_nodes(*select_.parent, NodeKind::column))
      if (const auto column = names.resolve_name(*use).column; column && column->source == &source) columns.push_back(*column);
  std::erase_if(columns, [](const SourceColumn& column) { return column.name.empty() || !column.traits.is_exact; });
  const double rows = guessed_rows_of(planning_, query);
  const auto ids = planning_.cardinality.add_columns(std::max<size_t>(columns.size(), 1), rows);
  std::string list = columns.empty() ? "NULL" : "";
  for (size_t i = 0; i < columns.size(); ++i) {
    list += fmt::format("{}{}", i > 0 ? ", " : "", quote_name(columns[i].name));
    values.emplace(to_lower(columns[i].name), column_scalar(ids[i], as_column(traits_from(columns[i].traits))));
  }
  planning_.leaves.push_back(&source);
  return Operator{.action = Subquery{planning_.detach("SELECT " + list + " FROM ", item), ids}, .columns = ids, .rows = rows};
}

/// The side's expressions are computed before the join, so that they are NULL in a row without a match (RP3).
Planned<Operator> Scope::make_optional_side(JoinGraph side, Values& values) {
  auto input = order_joins(std::move(side), planning_.cardinality);
  if (!input) return input;
  std::vector<Computed> computed;
  for (auto& [name, value] : values) {
    if (!value || yields_null(*value, input->columns)) continue;
    computed.push_back(planning_.cardinality.add_computed(*value));
    planning_.checks.add_definition(computed.back());
    value = column_scalar(computed.back().id, value->traits);
  }
  add_projection(*input, std::move(computed));
  return input;
}

/// Of ON or USING.
Planned<Conditions> Scope::join_conditions(const SyntaxNode& source, size_t position) {
  Conditions conditions;
  if (const SyntaxNode* const on = source.child(NodeKind::on)) {
    const Compiled condition = compile((*on)[0]);
    if (!condition) return std::unexpected(condition.error());
    conditions.push_back(*condition);
  } else if (const SyntaxNode* const shared = source.child(NodeKind::names)) {
    for (const SyntaxNode* const name : shared->children) {
      const auto first = planning_.names.column_in(block_, planning_.rewrite.s.name(name->token));
      if (!first) return std::unexpected("a column of USING is not known");
      const Compiled left = value_of(*first), right = value_of({&block_.sources[position], first->name});
      if (!left || !right) return std::unexpected((left ? right : left).error());
      conditions.push_back(planning_.compiler.compare(batch::Op::equal, *left, *right));
    }
  } else if (block_.merges_columns) {
    return std::unexpected("it may have a natural join");
  }
  return conditions;
}

Planned<void> Scope::add_where(const SyntaxNode& condition) {
  Conditions written;
  for (const SyntaxNode* const conjunct : condition.operands(NodeKind::conjunction)) {
    if (add_semi_join(*this, *conjunct)) continue;
    const Compiled compiled = compile(*conjunct);
    if (!compiled) return std::unexpected(compiled.error());
    written.push_back(*compiled);
  }
  return add_clause(written, graph_.conditions);
}

Planned<void> Scope::add_clause(const Conditions& written, Conditions& into) {
  for (const Scalar& condition : written) add_conjuncts(condition, into);
  return planning_.checks.add_clause(written, ErrorChecks::inputs_of(graph_));
}

Compiled Scope::value_of(const SourceColumn& column) const {
  const auto source = values_.find(column.source);
  if (source == values_.end())
    return outer_ != nullptr ? outer_->value_of(column) : std::unexpected("it depends on the rows of another query");
  const auto value = source->second.find(to_lower(column.name));
  if (column.name.empty() || value == source->second.end())
    return std::unexpected(fmt::format("the type of {} is not known", column.name.empty() ? "a column" : column.name));
  return value->second;
}

bool Scope::keeps_few_rows() const {
  constexpr double few_share = 0.1;
  if (block_.limit == nullptr) return false;
  const double limit = planning_.rewrite.estimator.limit_of(block_).value_or(0);
  return std::ranges::any_of(graph_.inputs, [&](const Operator& input) { return limit < input.rows * few_share; });
}

Compiled Scope::compile(const SyntaxNode& expression, const Override& first) {
  std::string problem;
  Compiled compiled = planning_.compiler.compile(expression, resolver(first, problem));
  if (!problem.empty()) return std::unexpected(problem);
  return compiled;
}

Compiled Scope::compile_aggregate(const SyntaxNode& call, const ScalarCompiler::AddAggregate& add) {
  std::string problem;
  Compiled compiled = planning_.compiler.compile_aggregate(call, resolver({}, problem), add);
  if (!problem.empty()) return std::unexpected(problem);
  return compiled;
}

/// The result borrows both arguments, and leaves the reason for its first failure in `problem`.
ScalarCompiler::Resolve Scope::resolver(const Override& first, std::string& problem) {
  return [this, &first, &problem](const SyntaxNode& node) -> std::optional<Scalar> {
    if (!problem.empty()) return std::nullopt;
    auto value = resolve(node, first);
    if (value && *value) return **std::move(value);
    if (value) problem = value->error();
    return std::nullopt;
  };
}

std::optional<Compiled> Scope::resolve(const SyntaxNode& node, const Override& first) {
  if (first)
    if (auto overridden = first(node)) return overridden;
  const std::string_view text = planning_.rewrite.s.cut(node.span);
  if (const auto meaning = planning_.names.resolve(node)) {
    if (meaning->column) return value_of(*meaning->column);
    if (meaning->expression != nullptr && meaning->select == &select_) return compile(*meaning->expression, first);
    return std::unexpected(fmt::format("the meaning of {} is not known", text));
  }
  const SyntaxNode* const subquery = subquery_of(node);
  if (subquery == nullptr) return std::nullopt;
  const bool is_closed = planning_.names.is_closed(*subquery);
  if (is_closed && !node.is(NodeKind::in)) return constant_subquery(node);
  Compiled value = std::unexpected("a subquery depends on its groups");
  if (!first) value = joined_.contains(text) ? joined_.at(text) : joined_.emplace(text, join_subquery(*this, node)).first->second;
  if (!value && is_closed) return std::nullopt;  // the compiler asks for the subquery next, and gets a list of constants
  return value;
}

Compiled Scope::constant_subquery(const SyntaxNode& node) {
  if (node.is(NodeKind::exists)) return constant_scalar("(" + planning_.detach("SELECT ", node) + ")");
  const ColumnList& results = planning_.names.columns().of(node);
  if (!results.is_known() || results.columns.size() != 1 || !results.columns.front().traits.is_exact)
    return std::unexpected("the type of a subquery is not known");
  Traits traits = traits_from(results.columns.front().traits);
  if (subquery_of(*node.parent) != &node) {
    traits.collation.clear();
  } else {  // IN compares by the last arm of a compound
    for (const SyntaxNode* const arm : node[0].children) {
      if (arm->is(NodeKind::select)) traits.is_explicit = !planning_.names.columns().explicit_collations((*arm)[0][0]).empty();
      if (arm->is(NodeKind::values) && !traits.collation.empty()) return std::unexpected("a list of VALUES has a collation");
    }
  }
  return constant_scalar("(" + planning_.detach("", node[0]) + ")", traits);
}

}  // namespace ddb::sql::report
