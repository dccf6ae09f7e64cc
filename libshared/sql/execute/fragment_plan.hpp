// The ways in which one statement is split into fragments: one for each class of parameter values that it has been run with.
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "sql/execute/guarded_choices.hpp"
#include "sql/execute/plan.hpp"
#include "sql/fragment/output_table.hpp"
#include "sql/optimize/plan_variants.hpp"
#include "sql/optimize/query_split.hpp"

namespace ddb::sql {

/// Belongs to a Plan. Not thread-safe.
class FragmentPlan {
 public:
  struct Select {
    Select(sqlite3* db, optimize::SplitSelect given) : split{std::move(given)}, output{db, split.output, split.columns} {}

    const optimize::SplitSelect split;
    OutputTable output;
    Query bounds;
  };
  struct Split {
    std::deque<Select> selects;
    Plan merge{.body = PartPlan{}};
  };
  using Choice = Splittable<std::shared_ptr<Split>>;

  FragmentPlan(sqlite3* db, optimize::StatisticsByTable statistics) : choices_{db, std::move(statistics)} {}

  const optimize::StatisticsByTable& statistics() const { return choices_.statistics(); }
  /// `plan` must have an editable text.
  Choice choose(const optimize::Connection& connection, const Plan& plan, std::span<const ValueView> parameters,
                optimize::SplitOptions options);

 private:
  static Choice make(const optimize::Connection& connection, const optimize::Knowledge& knowledge, const Plan& plan,
                     const optimize::SplitOptions& options);

  GuardedChoices<Choice> choices_;
};

}  // namespace ddb::sql
