#include "sql/report/join_graph.hpp"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <utility>

#include "sql/report/operator_tree.hpp"

namespace ddb::sql::report {

namespace {

class JoinOrder {
 public:
  JoinOrder(JoinGraph graph, Cardinality& cardinality) : graph_{std::move(graph)}, cardinality_{cardinality} {}

  Planned<Operator> run() && {
    constexpr size_t inputs_max = 24, conditions_max = 200;  // the search is cubic
    if (graph_.inputs.size() + graph_.dependents.size() > inputs_max || graph_.conditions.size() > conditions_max)
      return std::unexpected("it has too many tables or conditions");
    simplify_left_joins();
    propagate_constants(graph_.conditions, graph_.conditions);
    for (JoinGraph::Dependent& dependent : graph_.dependents) {
      if (!dependent.join.null_aware) propagate_constants(graph_.conditions, dependent.join.conditions);
      apply_conditions(dependent.join.conditions, dependent.input);
    }
    for (Operator& input : graph_.inputs) apply_conditions(graph_.conditions, input);
    for (Operator& input : graph_.inputs)
      for (const Scalar& condition : graph_.conditions)
        if (auto implied = implied_for(condition, input.columns)) add_condition(input, *std::move(implied), cardinality_);
    for (Candidate next = best_candidate(); next.score < HUGE_VAL; next = best_candidate()) join(next);
    if (graph_.inputs.size() != 1 || !graph_.dependents.empty() || !graph_.conditions.empty())
      return std::unexpected("a subquery depends on rows that it cannot be joined with");
    return std::move(graph_.inputs.front());
  }

 private:
  struct Candidate {
    size_t left = 0;
    size_t right = 0;  // among the inputs for an inner join, and else among the dependents
    Join join{};
    double score = HUGE_VAL;
  };

  /// A left join is an inner one if WHERE drops the rows without a match.
  void simplify_left_joins() {
    for (size_t i = graph_.dependents.size(); i-- > 0;) {
      JoinGraph::Dependent& dependent = graph_.dependents[i];
      const auto drops_unmatched = [&](const Scalar& one) { return rejects_nulls(one, dependent.input.columns); };
      if (dependent.join.kind != JoinKind::left || std::ranges::none_of(graph_.conditions, drops_unmatched)) continue;
      graph_.inputs.push_back(std::move(dependent.input));
      std::ranges::move(dependent.join.conditions, std::back_inserter(graph_.conditions));
      graph_.dependents.erase(graph_.dependents.begin() + static_cast<ptrdiff_t>(i));
    }
  }

  void apply_conditions(Conditions& conditions, Operator& tree) {
    for (Scalar& condition : take_conditions(conditions, [&](const Scalar& one) { return reads_only(one, tree.columns); }))
      add_condition(tree, std::move(condition), cardinality_);
  }

  void consider(Candidate candidate, const Operator& right, const Conditions& conditions, Candidate& best) {
    constexpr double cross_join_penalty = 1e9;
    const Operator& left = graph_.inputs[candidate.left];
    std::vector<ColumnId> both = left.columns;
    both.insert(both.end(), right.columns.begin(), right.columns.end());
    candidate.join.conditions.clear();
    for (const Scalar& condition : conditions) {
      if (!reads_only(condition, both)) {
        if (candidate.join.kind != JoinKind::inner) return;
      } else if (auto key = as_join_key(condition, right.columns)) {
        candidate.join.keys.push_back(*std::move(key));
      } else {
        candidate.join.conditions.push_back(condition);
      }
    }
    candidate.score = candidate.join.keys.empty() ? left.rows * right.rows * cross_join_penalty
                                                  : cardinality_.join_rows(candidate.join, left.rows, right.rows);
    if (candidate.score < best.score) best = std::move(candidate);
  }

  Candidate best_candidate() {
    Candidate best;
    for (size_t left = 0; left < graph_.inputs.size(); ++left) {
      for (size_t right = left + 1; right < graph_.inputs.size(); ++right)
        consider({left, right}, graph_.inputs[right], graph_.conditions, best);
      for (size_t right = 0; right < graph_.dependents.size(); ++right) {
        const JoinGraph::Dependent& dependent = graph_.dependents[right];
        consider({left, right, dependent.join}, dependent.input, dependent.join.conditions, best);
      }
    }
    return best;
  }

  void join(const Candidate& chosen) {
    Operator& tree = graph_.inputs[chosen.left];
    const auto right = static_cast<ptrdiff_t>(chosen.right);
    if (chosen.join.kind == JoinKind::inner) {
      add_join(tree, chosen.join, std::move(graph_.inputs[chosen.right]), cardinality_);
      graph_.inputs.erase(graph_.inputs.begin() + right);
      std::erase_if(graph_.conditions, [&](const Scalar& one) { return reads_only(one, tree.columns); });
    } else {
      add_join(tree, chosen.join, std::move(graph_.dependents[chosen.right].input), cardinality_);
      graph_.dependents.erase(graph_.dependents.begin() + right);
      apply_conditions(graph_.conditions, tree);
    }
  }

  JoinGraph graph_;
  Cardinality& cardinality_;
};

}  // namespace

std::vector<ColumnId> JoinGraph::columns() const {
  std::vector<ColumnId> all;
  for (const Operator& input : inputs) all.insert(all.end(), input.columns.begin(), input.columns.end());
  for (const Dependent& dependent : dependents) {
    all.insert(all.end(), dependent.input.columns.begin(), dependent.input.columns.end());
    if (dependent.join.kind == JoinKind::mark) all.push_back(dependent.join.mark);
  }
  return all;
}

void JoinGraph::merge(JoinGraph other) {
  std::ranges::move(other.inputs, std::back_inserter(inputs));
  std::ranges::move(other.dependents, std::back_inserter(dependents));
  std::ranges::move(other.conditions, std::back_inserter(conditions));
}

Conditions JoinGraph::take_correlated() {
  const std::vector<ColumnId> own = columns();
  return take_conditions(conditions, [&](const Scalar& one) { return !reads_only(one, own); });
}

std::optional<Join::Key> as_join_key(const Scalar& condition, std::span<const ColumnId> right_columns) {
  if (!condition.is(batch::Op::equal) || std::ranges::any_of(condition.arguments, &Scalar::is_constant)) return std::nullopt;
  for (const size_t side : {0U, 1U}) {
    const Scalar &left = condition.arguments[side], &right = condition.arguments[1 - side];
    if (!reads_any(left, right_columns) && reads_only(right, right_columns))
      return Join::Key{left, right, static_cast<Collation>(condition.argument)};
  }
  return std::nullopt;
}

Planned<Operator> order_joins(JoinGraph graph, Cardinality& cardinality) {
  return JoinOrder{std::move(graph), cardinality}.run();
}

}  // namespace ddb::sql::report
