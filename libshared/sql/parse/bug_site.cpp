#include "sql/parse/bug_site.hpp"

#include <sqlite3.h>

#include <utility>

namespace ddb::sql::bugs {

std::string declared_collation(const Column* column) {
  if (column == nullptr) return {};
  if (column->collation == Collation::nocase) return " COLLATE NOCASE";
  return column->collation == Collation::rtrim ? " COLLATE RTRIM" : is_decimal_column(*column) ? " COLLATE decimal" : "";
}

bool compare_alike(const Column& one, const Column& other) {
  return std::min(one.affinity, Affinity::numeric) == std::min(other.affinity, Affinity::numeric) &&
         one.collation == other.collation;
}

std::string null_with(Affinity affinity) {
  static constexpr const char* types[]{"BLOB", "TEXT", "NUMERIC", "INTEGER", "REAL"};
  return std::string{"CAST(NULL AS "} + types[std::to_underlying(affinity)] + ")";
}

void compare_as(const BugSite& at, const Column& column, Edits& edits) {
  const std::string last = null_with(std::min(column.affinity, Affinity::numeric));
  at.wrap(at.node, "((SELECT ", " UNION ALL SELECT " + last + ")" + declared_collation(&column) + ")", edits);
}

void nest_source(const BugSite& at, const std::string& clauses, Edits& edits) {
  const bool has_alias = at.node.parent->token != SyntaxNode::no_token || at.node.is(NodeKind::subquery);
  at.wrap(at.node, "(SELECT * FROM ", clauses + (has_alias ? ")" : ") AS " + quote_name(at.s.name(at.node.token))), edits);
}

std::string wrong_answer_to(const std::string& form) {
  return "SQLite " + std::string{sqlite3_libversion()} + " answers " + form + " wrongly: use SQLite 3.54";
}

std::string refusal_of_form(const std::string& form) { return "raise_error('" + wrong_answer_to(form) + "', '0A000')"; }

/// The parenthesis opens behind the token before, and so before the rewrites of the first operand.
void hide_condition(const BugSite& at, Edits& edits) {
  const SyntaxNode* whole = &at.node;
  while (whole->parent->is(NodeKind::parentheses)) whole = whole->parent;
  edits.insert(at.s.tokens[whole->span.first - 1].end(), " +(");
  edits.insert(at.s.tokens[whole->span.last - 1].end(), ")");
}

}  // namespace ddb::sql::bugs
