#include "sql/access/row_tests.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "sql/tree/pattern.hpp"

namespace ddb::sql {

namespace {

Subtree case_or_else(build::Subtrees branches, const Subtree& otherwise) {
  branches.push_back(otherwise);
  return build::cases(std::move(branches));
}

}  // namespace

Subtree all_met(const RowTests& tests, const build::Subtrees& others) {
  build::Subtrees terms;
  for (const RowTest& test : tests) terms.push_back(test.condition);
  terms.append_range(others);
  return build::all_of(std::move(terms));
}

build::Subtrees violations(const RowTests& tests, const Table& table, std::string_view which) {
  build::Subtrees branches;
  for (const RowTest& test : tests) {
    const std::string message = fmt::format("new row violates row-level security policy{}{} for table \"{}\"",
                                            test.policy.empty() ? "" : " \"" + test.policy + "\"", which, table.identity.name);
    branches.push_back(build::fill<"NOT coalesce(_1, 0)">(test.condition));
    branches.push_back(build::fill<"raise_error(_1, '42501')">(build::text(message)));
  }
  return branches;
}

/// Of the WHERE at the end of the statement's body, which it may lack.
void ChangeGuard::guard(const SyntaxNode* where, const Replacements::Wrapper& around) {
  if (where != nullptr) return changes_.replace((*where)[0], around(changes_.of((*where)[0])));
  changes_.add_clause(clauses_.change, clauses_.end_of_body, build::clause(NodeKind::where, {around(build::integer(1))}));
}

void ChangeGuard::restrict_rows(const RowTests& tests, const build::Subtrees& comparisons, const build::Subtrees& refusals) {
  guard(clauses_.where, [&](const Subtree& own) {
    build::Subtrees terms = comparisons;
    terms.push_back(build::case_when(all_met(tests),
                                     refusals.empty() ? own : build::case_when(own, case_or_else(refusals, build::integer(1)))));
    return all_met(tests, terms);
  });
}

/// The planner knows that this form updates nothing, and so fires no trigger of UPDATE.
Replacements::Pieces ChangeGuard::checking_update(build::Subtrees of_proposed, bool skips) const {
  const std::string& column = std::ranges::find(table_.columns, Generated::no, &Column::generated)->name;
  const std::string message = fmt::format("duplicate key value violates a unique constraint of table \"{}\"", table_.name);
  const Subtree never = build::fill<"CASE WHEN (_1) THEN 0 ELSE raise_error(_2, '23505') END">(
      case_or_else(std::move(of_proposed), build::integer(skips ? 1 : 0)), build::text(message));
  return {build::word("UPDATE"),
          build::word("SET"),
          {.child = build::assignment({column}, build::column({}, column))},
          build::word("WHERE"),
          {.child = build::clause(NodeKind::where, {never})}};
}

void ChangeGuard::check_conflicts(const build::Subtrees& of_proposed, const build::Subtrees& of_found, const RowTests& visible) {
  const ChangeClauses::Upsert& upsert = clauses_.upserts.front();
  if (upsert.assignments.empty()) {
    changes_.splice(clauses_.change, {upsert.action, upsert.action + 1}, checking_update(of_proposed, true));
  } else {
    guard(upsert.where, [&](const Subtree& own) {
      build::Subtrees branches = of_proposed;
      if (!visible.empty()) {
        branches.push_back(build::case_when(all_met(visible), build::fill<"NOT coalesce(_1, 0)">(own)));
        branches.push_back(build::integer(0));
      }
      branches.append_range(of_found);
      return case_or_else(std::move(branches), visible.empty() ? own : build::integer(1));
    });
  }
  if (upsert.key == nullptr) return;
  Replacements::Pieces other_keys{build::word("ON"), build::word("CONFLICT"), build::word("DO")};
  other_keys.append_range(checking_update(of_proposed, false));
  changes_.splice(clauses_.change, {clauses_.end_of_body, clauses_.end_of_body}, std::move(other_keys));
}

void ChangeGuard::check_new_rows(const build::Subtrees& branches) {
  const Subtree check = build::result(build::cases(branches));
  if (clauses_.returning != nullptr) changes_.add_behind(*clauses_.returning->children.back(), check);
  else changes_.add_clause(clauses_.change, clauses_.end_of_body, build::results({check}));
}

}  // namespace ddb::sql
