#include "sql/report/operator_tree.hpp"

#include <algorithm>
#include <utility>

namespace ddb::sql::report {

namespace {

void put_on_top(Operator& tree, decltype(Operator::action) action) {
  Operator top{.action = std::move(action), .columns = tree.columns, .rows = tree.rows};
  top.inputs.push_back(std::move(tree));
  tree = std::move(top);
}

bool has_subquery(const Scalar& scalar) {
  return (scalar.kind == Scalar::Kind::constant && !scalar.is_plain && !scalar.value) ||
         std::ranges::any_of(scalar.arguments, has_subquery);
}

bool only_compares(const Scalar& scalar) {
  if (is_column(scalar) || scalar.is_constant()) return true;
  return scalar.kind == Scalar::Kind::kernel && scalar.op <= batch::Op::greater_equal &&
         std::ranges::all_of(scalar.arguments, only_compares);
}

bool passes_fence(const Scalar& test, Filter::Fence fence) {
  if (fence == Filter::Fence::functions) return only_compares(test);
  return fence == Filter::Fence::none || (fence == Filter::Fence::derived && !test.is_derived && !has_subquery(test));
}

/// A constant that is no literal may fail as well, but does so for any rows.
bool has_computed_constant(const Scalar& scalar) {
  return scalar.is_constant() ? !scalar.value : std::ranges::any_of(scalar.arguments, has_computed_constant);
}

bool can_fail_for_rows(Operator& one) {
  const auto* const aggregate = std::get_if<Aggregate>(&one.action);
  return std::ranges::any_of(scalars_of(one), &Scalar::can_fail) ||
         (aggregate != nullptr && std::ranges::any_of(aggregate->calls, &AggregateCall::can_overflow, &Aggregate::Call::call));
}

KeyBounds key_bounds_of(const Scan& scan, const Cardinality& cardinality) {
  KeyBounds bounds;
  for (const KeyColumn& part : scan.table->key_columns()) {
    const Scalar* equal = nullptr;
    for (const Scalar& condition : scan.conditions) {
      const auto restriction = Restriction::of(condition);
      if (!restriction || !is_column(*restriction->subject) || restriction->collation != part.equality()) continue;
      if (cardinality.origin(restriction->subject->column).column != part.column) continue;
      if (restriction->op == batch::Op::equal) equal = restriction->values.data();
      if (restriction->collation != part.collation) continue;
      if (restriction->is_lower_bound()) bounds.lower = restriction->values.front();
      if (restriction->is_upper_bound()) bounds.upper = restriction->values.front();
    }
    if (equal == nullptr) break;
    bounds.equal.push_back(*equal);
    bounds.lower.reset();
    bounds.upper.reset();
  }
  return bounds;
}

/// Comparisons of columns with constants go first. The others keep their order, because one may guard the next from an error.
void add_scan_condition(Scan& scan, Scalar condition, Cardinality& cardinality) {
  const auto rank = [&](const Scalar& one) {
    const auto restriction = Restriction::of(one);
    return restriction && is_column(*restriction->subject) ? cardinality.share(one) : 2;
  };
  if (std::ranges::count(scan.conditions, condition) > 0) return;
  const auto place = std::ranges::upper_bound(scan.conditions, rank(condition), {}, rank);
  scan.conditions.insert(place, std::move(condition));
  scan.bounds = key_bounds_of(scan, cardinality);
}

}  // namespace

void add_projection(Operator& tree, std::vector<Computed> columns) {
  if (columns.empty()) return;
  put_on_top(tree, Project{std::move(columns)});
  for (const Computed& column : std::get<Project>(tree.action).columns) tree.columns.push_back(column.id);
}

void add_aggregate(Operator& tree, Aggregate aggregate, const Cardinality& cardinality) {
  std::vector<ColumnId> columns;
  std::vector<Scalar> keys;
  for (const Computed& key : aggregate.keys) {
    columns.push_back(key.id);
    keys.push_back(key.value);
  }
  for (const Aggregate::Call& call : aggregate.calls) columns.push_back(call.id);
  put_on_top(tree, std::move(aggregate));
  tree.columns = std::move(columns);
  tree.rows = std::min(tree.rows, cardinality.combinations(keys));
}

void add_join(Operator& tree, Join join, Operator right, Cardinality& cardinality) {
  constexpr double rows_max = 1e18;
  const double rows = cardinality.join_rows(join, tree.rows, right.rows);
  put_on_top(tree, std::move(join));
  tree.inputs.push_back(std::move(right));
  tree.rows = std::clamp(rows, 1.0, rows_max);
  inherit_columns(tree);
}

void add_top(Operator& tree, TopN top, double rows) {
  put_on_top(tree, std::move(top));
  tree.rows = std::min(tree.rows, rows);
}

void add_order_check(Operator& tree, Aggregate aggregate) { put_on_top(tree, OrderCheck{std::move(aggregate)}); }

void add_fence(Operator& tree, Filter::Fence fence, std::span<const Scalar> computed) {
  Filter filter{.fence = fence};
  for (const Scalar& value : computed) filter.conditions.push_back(always_true(value));
  put_on_top(tree, std::move(filter));
}

Scalar always_true(const Scalar& computed) {
  return kernel_scalar(batch::Op::greater_equal, {kernel_scalar(batch::Op::is_null, {computed}), integer_scalar(0)});
}

void add_condition(Operator& tree, Scalar condition, Cardinality& cardinality) {
  if (auto* const scan = std::get_if<Scan>(&tree.action); scan != nullptr && !condition.needs_gateway()) {
    add_scan_condition(*scan, std::move(condition), cardinality);
    tree.rows = cardinality.rows(*scan->table) * cardinality.share(scan->conditions);
  } else if (Operator* const input = condition.needs_gateway() ? nullptr : descend(tree, condition)) {
    const double before = input->rows;
    add_condition(*input, std::move(condition), cardinality);
    tree.rows *= input->rows / before;
  } else {
    if (!std::holds_alternative<Filter>(tree.action)) put_on_top(tree, Filter{});
    tree.rows *= cardinality.share(condition);
    std::get<Filter>(tree.action).conditions.push_back(std::move(condition));
  }
  tree.rows = std::max(tree.rows, 1.0);
}

Operator* descend(Operator& tree, Scalar& scalar) {
  if (tree.inputs.empty() || std::holds_alternative<TopN>(tree.action) || std::holds_alternative<Append>(tree.action))
    return nullptr;
  Operator& first = tree.inputs.front();
  if (const auto* const filter = std::get_if<Filter>(&tree.action)) {  // a second filter below it would run before its guards
    if (!passes_fence(scalar, filter->fence)) return nullptr;
    Scalar trial = scalar;
    return std::holds_alternative<Scan>(first.action) || descend(first, trial) != nullptr ? &first : nullptr;
  }
  if (const auto* const aggregate = std::get_if<Aggregate>(&tree.action)) {
    if (!passes_fence(scalar, Filter::Fence::derived) && can_fail_for_rows(tree)) return nullptr;
    std::vector<ColumnId> exact_keys;
    for (const Computed& key : aggregate->keys)
      if (is_column(key.value) && groups_identical_values(key.value)) exact_keys.push_back(key.id);
    if (exact_keys.empty() || !reads_only(scalar, exact_keys)) return nullptr;
    substitute(scalar, [&](const Scalar& part) -> std::optional<Scalar> {
      if (!is_column(part)) return std::nullopt;
      return std::ranges::find(aggregate->keys, part.column, &Computed::id)->value;
    });
    return &first;
  }
  if (reads_only(scalar, first.columns)) return &first;
  const auto* const join = std::get_if<Join>(&tree.action);
  Operator& last = tree.inputs.back();
  return join != nullptr && join->kind == JoinKind::inner && reads_only(scalar, last.columns) ? &last : nullptr;
}

bool has_join(const Operator& tree) {
  return std::holds_alternative<Join>(tree.action) || std::ranges::any_of(tree.inputs, has_join);
}

bool can_fail(const Operator& tree) {
  Operator own{.action = tree.action};
  return std::holds_alternative<Subquery>(tree.action) || can_fail_for_rows(own) ||
         std::ranges::any_of(scalars_of(own), [](const Scalar* one) { return has_computed_constant(*one); }) ||
         std::ranges::any_of(tree.inputs, can_fail);
}

bool groups_identical_values(const Scalar& key) {
  if (key.collation() != Collation::binary) return false;
  // A REAL column has two zeros.
  const Affinity affinity = key.traits.affinity.value_or(Affinity::blob);
  return is_column(key) ? affinity != Affinity::blob && affinity != Affinity::real : is_text(key.traits.form);
}

std::vector<Scalar*> scalars_of(Operator& tree) {
  std::vector<Scalar*> scalars;
  auto* const check = std::get_if<OrderCheck>(&tree.action);
  const auto add_all = [&](Conditions& conditions) {
    for (Scalar& condition : conditions) scalars.push_back(&condition);
  };
  if (auto* const scan = std::get_if<Scan>(&tree.action)) {
    add_all(scan->conditions);
    for (KeyFilter& key_filter : scan->key_filters) scalars.push_back(&key_filter.key);
  } else if (auto* const filter = std::get_if<Filter>(&tree.action)) {
    add_all(filter->conditions);
  } else if (auto* const project = std::get_if<Project>(&tree.action)) {
    for (Computed& column : project->columns) scalars.push_back(&column.value);
  } else if (auto* const join = std::get_if<Join>(&tree.action)) {
    add_all(join->conditions);
    for (Join::Key& key : join->keys) {
      scalars.push_back(&key.left);
      scalars.push_back(&key.right);
    }
  } else if (auto* const aggregate = check != nullptr ? &check->aggregate : std::get_if<Aggregate>(&tree.action)) {
    for (Computed& key : aggregate->keys) scalars.push_back(&key.value);
    for (Aggregate::Call& call : aggregate->calls)
      for (Scalar* const part : scalars_of(call.call)) scalars.push_back(part);
  } else if (auto* const top = std::get_if<TopN>(&tree.action)) {
    for (TopN::Term& term : top->order) scalars.push_back(&term.key);
  }
  return scalars;
}

void inherit_columns(Operator& tree) {
  tree.columns = tree.inputs.front().columns;
  const auto* const join = std::get_if<Join>(&tree.action);
  if (join == nullptr) return;
  const auto& right = tree.inputs.back().columns;
  if (join->kind == JoinKind::mark) tree.columns.push_back(join->mark);
  if (returns_right_rows(*join)) tree.columns.insert(tree.columns.end(), right.begin(), right.end());
}

bool prune_columns(Operator& tree, const std::vector<ColumnId>& wanted) {
  std::vector<ColumnId> available = tree.inputs.empty() ? tree.columns : std::vector<ColumnId>{};
  for (const Operator& input : tree.inputs) available.insert(available.end(), input.columns.begin(), input.columns.end());
  std::vector<ColumnId> needed = wanted;
  const auto is_unused = [&](ColumnId id) { return std::ranges::count(needed, id) == 0; };
  std::erase_if(tree.columns, is_unused);
  if (auto* const project = std::get_if<Project>(&tree.action))
    std::erase_if(project->columns, [&](const Computed& column) { return is_unused(column.id); });
  for (const Scalar* const scalar : scalars_of(tree)) {
    if (!reads_only(*scalar, available)) return false;
    for (const ColumnId id : columns_in(*scalar)) needed.push_back(id);
  }
  if (auto* const scan = std::get_if<Scan>(&tree.action))
    std::erase_if(scan->reads, [&](const Scan::Read& read) { return is_unused(read.id); });
  return std::ranges::all_of(tree.inputs, [&](Operator& input) { return prune_columns(input, needed); });
}

}  // namespace ddb::sql::report
