#include "sql/tree/changed_rows.hpp"

#include <algorithm>
#include <utility>

#include "sql/tree/build.hpp"

namespace ddb::sql {

namespace {

/// In SQLite a comma binds as tightly as JOIN. So a table before such a join would be part of its left operand: missing in the rows that
/// RIGHT and FULL add, and compared by USING and NATURAL.
bool involves_all_before(const SyntaxNode* part) {
  return part->is(NodeKind::join) ? part->keeps_right || part->is_natural : part->child(NodeKind::names) != nullptr;
}

}  // namespace

Subtree sources_of_change(const ChangeClauses& clauses, Subtree table, std::string_view alias, const Replacements& changes) {
  Subtree target = build::from(std::move(table), alias);
  if (clauses.from == nullptr) return target;
  const Subtree others = changes.of(*clauses.from);
  return std::ranges::any_of(clauses.from->children, involves_all_before) ? build::from_both(others, target)
                                                                          : build::from_both(target, others);
}

}  // namespace ddb::sql
