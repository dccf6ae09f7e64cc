// The condition of a policy, ready for any alias of its table (policies.hpp).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sql/tree/subtree.hpp"

namespace ddb::sql {

class ConditionTemplate {
 public:
  /// `query`: a SELECT whose only source stands for the policy's table, and whose WHERE is the condition. It must have a tree.
  explicit ConditionTemplate(StatementPtr query);

  const ParsedStatement& query() const { return *query_; }
  /// Returns the condition with this alias. It borrows this object.
  Subtree with_alias(std::string_view alias) const;
  /// The aliases that the condition defines or uses. Nothing that it must see from outside may have one of them.
  const std::vector<std::string>& labels() const { return labels_; }

 private:
  StatementPtr query_;
  const SyntaxNode& condition_;
  std::vector<size_t> own_labels_;  // the tokens that name the policy's table
  std::vector<std::string> labels_;
};

}  // namespace ddb::sql
