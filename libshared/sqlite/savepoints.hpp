// The names of a transaction's savepoints, to know beforehand which RELEASE commits.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sqlite {

class Savepoints {
 public:
  /// After a SAVEPOINT, RELEASE or ROLLBACK TO that has succeeded. `was_open`: a transaction was, before it.
  void follow(const sql::Head& head, bool was_open) {
    if (head.kind == sql::StatementKind::savepoint) {
      if (!was_open) began_transaction_ = true;
      return names_.push_back(head.transaction.savepoint);
    }
    const size_t count = count_through(head.transaction.savepoint);
    if (count > 0) names_.resize(head.kind == sql::StatementKind::release ? count - 1 : count);
  }
  void end_transaction() {
    names_.clear();
    began_transaction_ = false;
  }
  size_t count() const { return names_.size(); }
  bool commits(const sql::Head& head) const {
    if (head.kind == sql::StatementKind::commit) return true;
    return head.kind == sql::StatementKind::release && began_transaction_ && count_through(head.transaction.savepoint) == 1;
  }

 private:
  /// The newest one of this name and all before it; zero: there is none.
  size_t count_through(std::string_view name) const {
    const auto found = std::find_if(names_.rbegin(), names_.rend(), [&](const auto& one) { return sql::same_name(one, name); });
    return static_cast<size_t>(names_.rend() - found);
  }

  std::vector<std::string> names_;  // oldest first
  bool began_transaction_ = false;
};

}  // namespace ddb::sqlite
