// What the policies of a table ask of a row, and the forms in which a change asks it (policies.hpp).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/change_clauses.hpp"
#include "sql/parse/schema.hpp"
#include "sql/tree/build.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::sql {

/// One of the conditions that a row has to meet.
struct RowTest {
  Subtree condition;
  std::string policy = {};    // its name, if it is a restrictive one
  bool lacks_policy = false;  // the table has no permissive one, so the condition is false
};
/// Never empty.
using RowTests = std::vector<RowTest>;

inline bool admits_no_row(const RowTests& tests) { return tests.front().lacks_policy; }
/// The conjunction of the tests and of these other terms.
Subtree all_met(const RowTests& tests, const build::Subtrees& others = {});
/// The branches of a CASE that fails for a row which misses a test. `which`: behind the word "policy" in the message.
build::Subtrees violations(const RowTests& tests, const Table& table, std::string_view which = {});

/// Puts tests into a change. Call its functions in the order of their clauses. It borrows its arguments.
class ChangeGuard {
 public:
  ChangeGuard(const ChangeClauses& clauses, const Table& table, Replacements& changes)
      : clauses_{clauses}, table_{table}, changes_{changes} {}

  /// SE14: the statement's WHERE sees only the rows that meet the tests. `comparisons`: the harmless ones of that WHERE.
  /// `refusals`: branches for the rows that it has found; none: these are changed.
  void restrict_rows(const RowTests& tests, const build::Subtrees& comparisons, const build::Subtrees& refusals = {});
  /// A row that is refused is so whether or not it meets another one, or its keys would tell which hidden rows there are. So every conflict
  /// leads to a DO UPDATE, whose WHERE checks the proposed row. `of_found`: branches for the stored row that the statement's own would update.
  /// `visible`: the tests for reading that row, if its DO UPDATE has a WHERE. That may skip a visible row, but never sees a hidden one (SE14).
  void check_conflicts(const build::Subtrees& of_proposed, const build::Subtrees& of_found, const RowTests& visible);
  /// Adds a last result with these branches.
  void check_new_rows(const build::Subtrees& branches);

 private:
  void guard(const SyntaxNode* where, const Replacements::Wrapper& around);
  Replacements::Pieces checking_update(build::Subtrees of_proposed, bool skips) const;

  const ChangeClauses& clauses_;
  const Table& table_;
  Replacements& changes_;
};

}  // namespace ddb::sql
