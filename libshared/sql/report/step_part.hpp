// The part of a split SELECT that runs in batches: what its step returns, and how the remainder reads that (RP1, ../split/README.md).
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sql/report/grouping.hpp"
#include "sql/split/merge_writer.hpp"

namespace ddb::sql::report {

/// Borrows its arguments.
class StepPart final : SplitPart {
 public:
  /// `grouping`: nullptr if the step returns the rows that pass WHERE. `output`: the name of its table.
  StepPart(Scope& scope, Grouping* grouping, std::string output)
      : scope_{scope}, planning_{scope.planning()}, grouping_{grouping}, output_{std::move(output)} {}

  /// Before split(): the step applies this condition.
  void omit(const SyntaxNode& condition) { remainder_.replace(condition, build::integer(1)); }
  /// Before split(): the step applies all of HAVING, and the order of its groups does not matter.
  void omit_grouping();
  Planned<void> split();

  /// The changes that make the SELECT read the step's table.
  const Replacements& remainder() const { return remainder_; }
  /// What the step must return: at least one column.
  const std::vector<Computed>& columns() const { return columns_; }
  /// The same columns, as CREATE TABLE has them.
  std::string declaration() const;

 private:
  Splittable<Subtree> read(const SourceColumn& column) override;
  std::optional<Splittable<Subtree>> compute(const SyntaxNode& node) override;
  Splittable<Subtree> output_for(const Compiled& value);

  Scope& scope_;
  Planning& planning_;
  Grouping* grouping_;
  std::string output_;
  Replacements remainder_{planning_.rewrite.s};
  std::vector<Computed> columns_;
};

}  // namespace ddb::sql::report
