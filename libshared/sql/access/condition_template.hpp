// The condition of a policy, ready for any alias of its table (policies.hpp).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/head.hpp"

namespace ddb::sql {

class ConditionTemplate {
 public:
  /// `condition` must have a tree. `alias`: of the policy's table in it, as it is written there.
  ConditionTemplate(const ParsedStatement& condition, std::string_view alias);

  /// Returns the condition with this alias, which must be quoted if it needs that.
  std::string with_alias(std::string_view alias) const;
  /// The aliases that the condition defines or uses. Nothing that it must see from outside may have one of them.
  const std::vector<std::string>& labels() const { return labels_; }

 private:
  std::vector<std::string> pieces_;  // the alias stands between each two
  std::vector<std::string> labels_;
};

}  // namespace ddb::sql
