#include "sql/report/early_aggregation.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include "sql/report/operator_tree.hpp"

namespace ddb::sql::report {

using batch::AggregateFunction;

namespace {

double rows_of_largest_leaf(const Operator& tree) {
  if (tree.inputs.empty() || std::holds_alternative<Aggregate>(tree.action)) return tree.rows;
  double rows = 0;
  for (const Operator& input : tree.inputs) rows = std::max(rows, rows_of_largest_leaf(input));
  return rows;
}

bool ignores_duplicates(const AggregateCall& call) {
  return call.distinct || call.function == AggregateFunction::min || call.function == AggregateFunction::max ||
         call.function == AggregateFunction::first;
}

/// Changes an aggregate, or a join that only tests for a match. After a failure the tree is of no use.
class EarlyAggregation {
 public:
  EarlyAggregation(Operator& top, Cardinality& cardinality) : top_{top}, cardinality_{cardinality} {}

  bool run(double rows_min, bool has_policies) && {
    const auto may_be_policy = [](const Operator* one) {
      const auto* const join = std::get_if<Join>(&one->action);
      return join == nullptr || !returns_right_rows(*join);
    };
    if (!find_scan() || (has_policies && std::ranges::any_of(path_, may_be_policy))) return false;  // SE14
    if (auto* const aggregate = std::get_if<Aggregate>(&top_.action)) {
      if (path_.empty() && std::ranges::none_of(scalars_of(top_), &Scalar::needs_gateway)) return false;
      for (Aggregate::Call& call : aggregate->calls)
        if (!move_down(call) && !ignores_duplicates(call.call)) return false;
    }
    add_keys_for(top_);
    for (Operator* const between : path_) add_keys_for(*between);
    if (early_.keys.empty()) return false;  // it would make a row of none
    const double scanned = scan_->rows;
    add_aggregate(*scan_, std::move(early_), cardinality_);
    if (scan_->rows * rows_min > scanned) return false;
    for (Operator* const between : path_ | std::views::reverse) inherit_columns(*between);
    add_projection(top_, std::move(counts_));
    return true;
  }

 private:
  bool find_scan() {
    for (scan_ = &top_.inputs.back(); !std::holds_alternative<Scan>(scan_->action);) {
      const auto* const join = std::get_if<Join>(&scan_->action);
      if (join == nullptr && !std::holds_alternative<Filter>(scan_->action)) return false;
      path_.push_back(scan_);
      Operator &left = scan_->inputs.front(), &right = scan_->inputs.back();
      const bool goes_right =
          join != nullptr && returns_right_rows(*join) && rows_of_largest_leaf(right) > rows_of_largest_leaf(left);
      is_optional_ |= goes_right && join->kind == JoinKind::left;
      scan_ = goes_right ? &right : &left;
    }
    return true;
  }

  bool runs_in_nodes(const Scalar& scalar) const { return reads_only(scalar, scan_->columns) && !scalar.needs_gateway(); }

  bool move_down(Aggregate::Call& upper) {
    AggregateCall& call = upper.call;
    if (!std::ranges::all_of(scalars_of(call), [&](const Scalar* part) { return runs_in_nodes(*part); })) return false;
    if (is_optional_ && !(call.argument && yields_null(*call.argument, scan_->columns))) return false;
    const ColumnId partial = cardinality_.add_columns(1, scan_->rows).front();
    auto merged = merging(call, column_scalar(partial));
    if (!merged) return false;
    if (call.function == AggregateFunction::count || call.function == AggregateFunction::count_rows) {
      const ColumnId sum = cardinality_.add_columns(1, scan_->rows).front();
      counts_.push_back({upper.id, kernel_scalar(batch::Op::coalesce, {column_scalar(sum), integer_scalar(0)})});
      *std::ranges::find(top_.columns, upper.id) = sum;
      upper.id = sum;
    }
    early_.calls.push_back({partial, std::exchange(call, *std::move(merged))});
    return true;
  }

  /// Whatever an operator computes from the scan alone becomes a key.
  void add_keys_for(Operator& reader) {
    const auto as_key = [&](const Scalar& part) -> std::optional<Scalar> {
      if (part.is_constant() || !runs_in_nodes(part) || (is_optional_ && !yields_null(part, scan_->columns))) return std::nullopt;
      auto key = std::ranges::find(early_.keys, part, &Computed::value);
      if (key == early_.keys.end()) key = early_.keys.insert(key, cardinality_.add_computed(part));
      key->value.traits.collation = "binary";
      return column_scalar(key->id);
    };
    for (Scalar* const scalar : scalars_of(reader)) substitute(*scalar, as_key);
  }

  Operator& top_;
  Cardinality& cardinality_;
  std::vector<Operator*> path_;  // the operators between the top and the scan
  Operator* scan_ = nullptr;
  bool is_optional_ = false;  // a left join on the path may put NULLs in the scan's place
  Aggregate early_{.separates_reals = true};
  std::vector<Computed> counts_;  // a sum of no counts is NULL, and must become 0
};

}  // namespace

void aggregate_early(Operator& tree, Cardinality& cardinality, double rows_min, bool has_policies) {
  for (Operator& input : tree.inputs) aggregate_early(input, cardinality, rows_min, has_policies);
  const auto* const join = std::get_if<Join>(&tree.action);
  if (join != nullptr ? returns_right_rows(*join) : !std::holds_alternative<Aggregate>(tree.action)) return;
  if (Operator edited = tree; EarlyAggregation{edited, cardinality}.run(rows_min, has_policies)) tree = std::move(edited);
}

}  // namespace ddb::sql::report
