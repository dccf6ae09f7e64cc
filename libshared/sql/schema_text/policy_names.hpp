// Which tables and columns a policy may name, judged by the words of its text. That serves where binding it does not
// (../schema/policy_meaning.hpp).
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// ALTER TABLE t RENAME [COLUMN] a TO b, or ALTER TABLE t DROP [COLUMN] a
struct ColumnLoss {
  std::string column;
  std::optional<std::string> renamed_to;  // nullopt: it is dropped

  /// nullopt: it is another statement.
  static std::optional<ColumnLoss> of(const ParsedStatement& s);
};

/// PostgreSQL's keyword, which a column of that name makes ambiguous. Binding does not tell which of them a condition has meant.
constexpr std::string_view user_keyword = "user";
/// True if the condition has that word without quotes and without a qualifier.
bool says_user(const std::string& condition);

/// Searches the text for whole words, also within literals, so it errs towards yes.
class PolicyNames {
 public:
  /// `conditions`: one or both of the policy's.
  PolicyNames(const Schema& schema, const Policy& policy, std::string_view conditions);

  bool has_subquery() const { return has("select") || has("table"); }
  bool has_table(const Table& table) const { return has(table.identity.name); }
  bool has_column(const Table& table, std::string_view column) const {
    return has(column) && (sees_any_table_ || table.id == own_table_ || has_table(table));
  }

 private:
  bool has(std::string_view name) const;

  std::string text_;  // in lower case
  uint64_t own_table_;
  bool sees_any_table_ = false;  // through a view or a function, or as a partition's policy
};

}  // namespace ddb::sql
