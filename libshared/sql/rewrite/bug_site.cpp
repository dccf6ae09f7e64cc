#include "sql/rewrite/bug_site.hpp"

#include <sqlite3.h>

#include <utility>

namespace ddb::sql::bugs {

std::string declared_collation(const std::optional<ComparisonTraits>& column) {
  const std::string name = column ? column->collation : "";
  return name == "nocase" ? " COLLATE NOCASE" : name == "rtrim" ? " COLLATE RTRIM" : name == "decimal" ? " COLLATE decimal" : "";
}

bool compare_alike(const ComparisonTraits& one, const ComparisonTraits& other) {
  return std::min(one.affinity, Affinity::numeric) == std::min(other.affinity, Affinity::numeric) && collate_alike(one, other);
}

bool collate_alike(const ComparisonTraits& one, const ComparisonTraits& other) {
  return one.collation == other.collation || (one.is_binary() && other.is_binary());
}

std::string null_with(Affinity affinity) { return "CAST(NULL AS " + std::string{type_with(affinity)} + ")"; }

void compare_as(const BugSite& at, const ComparisonTraits& column, Edits& edits) {
  const std::string last = null_with(std::min(column.affinity, Affinity::numeric));
  at.wrap(at.node, "((SELECT ", " UNION ALL SELECT " + last + ")" + declared_collation(column) + ")", edits);
}

void nest_source(const BugSite& at, const std::string& clauses, Edits& edits) {
  const bool has_alias = at.node.parent->token != SyntaxNode::no_token || at.node.is(NodeKind::subquery);
  at.wrap(at.node, "(SELECT * FROM ", clauses + (has_alias ? ")" : ") AS " + quote_name(at.s.name(at.node.token))), edits);
}

std::string wrong_answer_to(const std::string& form) {
  return "SQLite " + std::string{sqlite3_libversion()} + " answers " + form + " wrongly: use SQLite 3.54";
}

std::string refusal_of_form(const std::string& form) { return "raise_error('" + wrong_answer_to(form) + "', '0A000')"; }

/// The parenthesis opens before the rewrites of the first operand, and within the clause, which a change copies into its load.
void hide_condition(const BugSite& at, Edits& edits) {
  const SyntaxNode* whole = &at.node;
  while (whole->parent->is(NodeKind::parentheses)) whole = whole->parent;
  edits.insert_first(at.s.tokens[whole->span.first].offset, " +(");
  edits.insert(at.s.tokens[whole->span.last - 1].end(), ")");
}

}  // namespace ddb::sql::bugs
