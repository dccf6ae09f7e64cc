#include "sql/report/grouping.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sql/read/sort_keys.hpp"
#include "sql/report/operator_tree.hpp"

namespace ddb::sql::report {

using batch::AggregateFunction;

Planned<void> Grouping::bind() {
  Resolver& names = planning_.names;
  std::vector<Meaning> terms;
  if (const SyntaxNode* const group_by = scope_.select().child(NodeKind::group_by)) {
    for (const SyntaxNode* const term : group_by->children) terms.push_back({.expression = term});
  } else if (scope_.block().distinct && !planning_.facts.has_groups(scope_.select())) {
    terms = names.outputs_of(scope_.select());
    if (terms.empty()) return std::unexpected("the columns of * are not known");
  }
  for (const Meaning& term : terms) {
    Compiled key = term.column ? scope_.value_of(*term.column) : scope_.compile(*term.expression);
    if (key) key = planning_.compiler.group_key(*key);
    if (!key) return std::unexpected(key.error());
    add_key(*std::move(key));
    if (term.column) continue;
    const SyntaxNode& core = without_collation(*term.expression);
    const SyntaxNode* const named = names.resolve(core).value_or(Meaning{}).expression;
    key_texts_.push_back(planning_.rewrite.s.cut((named != nullptr ? *named : core).span));
  }
  return {};
}

Scalar Grouping::add_key(Scalar key) {
  const Computed& added = aggregate_.keys.emplace_back(planning_.cardinality.add_computed(std::move(key)));
  planning_.checks.add_definition(added);
  return column_scalar(added.id, added.value.traits);
}

ColumnId Grouping::add_call(AggregateCall call) {
  constexpr double presumed_values = 200;
  const auto known = std::ranges::find(aggregate_.calls, call, &Aggregate::Call::call);
  if (known != aggregate_.calls.end()) return known->id;
  aggregate_.calls.push_back({planning_.cardinality.add_columns(1, presumed_values).front(), std::move(call)});
  return aggregate_.calls.back().id;
}

const Computed* Grouping::find_key(const Scalar& value) const {
  const auto key = std::ranges::find(aggregate_.keys, value, &Computed::value);
  return key != aggregate_.keys.end() ? &*key : nullptr;
}

std::optional<Compiled> Grouping::match(const SyntaxNode& node) {
  const ParsedStatement& s = planning_.rewrite.s;
  if (planning_.facts.is_aggregate(node)) {
    if (s.is(node.token, "pg_sole") && node.children.size() == 1) return sole_value(node[0]);
    return scope_.compile_aggregate(node, [this](AggregateCall call) { return add_call(std::move(call)); });
  }
  if (const auto meaning = planning_.names.resolve(node)) {
    if (meaning->column && meaning->select == &scope_.select()) return value_of(*meaning->column);
    return std::nullopt;
  }
  if (!node.is_expression() || aggregate_.keys.empty()) return std::nullopt;
  // To compile a subquery that is in no key would add a join for nothing.
  const Scope::Override without_joins = [](const SyntaxNode&) { return std::nullopt; };
  const bool is_key = std::ranges::count(key_texts_, s.cut(node.span)) > 0;
  const Compiled value = is_key ? scope_.compile(node) : scope_.compile(node, without_joins);
  const Computed* const key = value && !value->is_constant() ? find_key(*value) : nullptr;
  if (key != nullptr) return column_scalar(key->id, value->traits);
  return node.is(NodeKind::subquery) ? join_correlated(node) : std::nullopt;
}

/// A subquery that aggregates is joined with the rows, and each group takes its value from the first one.
std::optional<Compiled> Grouping::join_correlated(const SyntaxNode& subquery) {
  Resolver& names = planning_.names;
  const SyntaxNode* const select = subquery[0].child(NodeKind::select);
  if (select == nullptr || !planning_.facts.has_aggregate(*select) || names.is_closed(subquery)) return std::nullopt;
  if (subquery.clause().is(NodeKind::result) && scope_.keeps_few_rows()) return std::nullopt;
  for (const SyntaxNode* const column : find_nodes(subquery, NodeKind::column))
    if (const auto outer = match(*column); outer && !*outer) return std::nullopt;
  const Compiled value = scope_.compile(subquery);
  if (!value) return std::nullopt;
  return column_scalar(add_call({.function = AggregateFunction::first, .argument = *value, .is_determined = true}),
                       value->traits);
}

Compiled Grouping::compile(const SyntaxNode& expression) {
  return scope_.compile(expression, [this](const SyntaxNode& node) { return match(node); });
}

/// SQLite takes a column outside aggregates from the row of the group's min() or max(), or else from its first row.
Compiled Grouping::value_of(const SourceColumn& column) {
  Compiled value = scope_.value_of(column);
  if (!value) return value;
  const bool is_of_first_row = !planning_.facts.has_aggregate(scope_.select(), {"min", "max"}) || is_determined(*column.source);
  if (const Computed* const key = find_key(*value)) {
    const Collation order = key->value.collation();
    if (is_of_first_row || order == Collation::binary || order == Collation::decimal)
      return column_scalar(key->id, value->traits);
  }
  if (aggregate_.keys.empty() || !is_of_first_row)
    return std::unexpected(fmt::format("{} is neither grouped nor aggregated", column.name));
  return column_scalar(
      add_call({.function = AggregateFunction::first, .argument = *value, .is_determined = is_determined(*column.source)}),
      value->traits);
}

/// True if each group has one row of the source at most.
bool Grouping::is_determined(const Source& source) const {
  const auto is_key = [&](const KeyColumn& part) {
    const Column* const column = source.table->column(part.column);
    if (column == nullptr || may_be_null(*source.table, part.column)) return false;
    const Compiled value = scope_.value_of({&source, column->name});
    const Computed* const key = value ? find_key(*value) : nullptr;
    return key != nullptr && key->value.collation() == part.equality();
  };
  return source.table != nullptr && std::ranges::all_of(source.table->declared_key(), is_key);
}

Compiled Grouping::sole_value(const SyntaxNode& expression) {
  constexpr int64_t bits_of_one = 2;
  Compiled value = scope_.compile(expression);
  if (!value) return value;
  const Scalar has_one_row = kernel_scalar(batch::Op::fit_bits, {column_scalar(add_call({}))}, bits_of_one);
  const Scalar first = column_scalar(add_call({.function = AggregateFunction::first, .argument = *value, .is_determined = true}));
  return with_form(kernel_scalar(batch::Op::choose, {has_one_row, first, literal_scalar({})}), value->traits.form);
}

Planned<Operator> Grouping::build(const Conditions& having) {
  auto tree = order_joins(std::exchange(scope_.graph(), {}), planning_.cardinality);
  if (!tree) return tree;
  add_aggregate(*tree, aggregate_, planning_.cardinality);
  const ErrorChecks::Input groups{.rows = &*tree, .fence = Filter::Fence::derived};
  if (const auto checked = planning_.checks.add_clause(having, {&groups, 1}); !checked) return std::unexpected(checked.error());
  return tree;
}

}  // namespace ddb::sql::report
