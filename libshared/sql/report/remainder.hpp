// Rewrites one SELECT so that it reads the output of its step in place of its tables (RP1).
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sql/report/grouping.hpp"

namespace ddb::sql::report {

/// New texts for nodes of the statement. An empty one removes a GROUP BY or HAVING with its keywords.
using Replacements = std::map<const SyntaxNode*, std::string>;

/// Returns the text of a node, with the replacements of the nodes below it.
std::string text_with(const Syntax& s, const SyntaxNode& node, const Replacements& replacements);

/// Borrows its arguments.
class Remainder {
 public:
  /// `grouping`: nullptr if the step returns the rows that pass WHERE. `output`: the quoted name of its table.
  Remainder(Scope& scope, Grouping* grouping, std::string output)
      : scope_{scope}, planning_{scope.planning()}, grouping_{grouping}, output_{std::move(output)} {}

  /// Before write(): the step applies this condition.
  void omit(const SyntaxNode& condition) { replacements_.emplace(&condition, "1"); }
  /// Before write(): the step applies all of HAVING, and the order of its groups does not matter.
  void omit_grouping();
  Planned<void> write();

  const Replacements& replacements() const { return replacements_; }
  /// What the step must return: at least one column.
  const std::vector<Computed>& columns() const { return columns_; }
  /// The same columns, as CREATE TABLE has them.
  std::string declaration() const;

 private:
  Planned<void> rewrite(const SyntaxNode& node);
  Planned<void> rewrite_subquery(const SyntaxNode& subquery);
  Planned<void> expand_star(const SyntaxNode& star);
  Planned<void> keep_name(const SyntaxNode& result);
  std::optional<Compiled> computed_by_step(const SyntaxNode& node);
  Compiled value_of(const optimize::SourceColumn& column);
  Planned<void> replace(const SyntaxNode& node, const Compiled& value);
  std::string read(const Scalar& value);

  Scope& scope_;
  Planning& planning_;
  Grouping* grouping_;
  std::string output_;
  Replacements replacements_;
  std::vector<Computed> columns_;
};

}  // namespace ddb::sql::report
