#include "sql/rewrite/bug_site.hpp"

#include <sqlite3.h>

#include <utility>

namespace ddb::sql::bugs {

std::string_view declared_collation(const std::optional<ComparisonTraits>& column) {
  const std::string name = column ? column->collation : "";
  return name == "nocase" ? "NOCASE" : name == "rtrim" ? "RTRIM" : name == "decimal" ? "decimal" : "";
}

bool compare_alike(const ComparisonTraits& one, const ComparisonTraits& other) {
  return std::min(one.affinity, Affinity::numeric) == std::min(other.affinity, Affinity::numeric) && collate_alike(one, other);
}

bool collate_alike(const ComparisonTraits& one, const ComparisonTraits& other) {
  return one.collation == other.collation || (one.is_binary() && other.is_binary());
}

Subtree null_with(Affinity affinity) { return build::cast(build::null(), type_with(affinity)); }

void compare_as(const BugSite& at, const ComparisonTraits& column, Replacements& changes) {
  const Subtree last = null_with(std::min(column.affinity, Affinity::numeric));
  changes.wrap(at.node, [last, collation = declared_collation(column)](const Subtree& own) {
    return build::collate(build::fill<"(SELECT _1 UNION ALL SELECT _2)">(own, last), collation);
  });
}

void nest_source(const BugSite& at, const build::Select& clauses, Replacements& changes) {
  changes.wrap(at.node, [clauses](const Subtree& own) {
    build::Select all = clauses;
    all.results = {build::star()}, all.from = build::from(own);
    return build::subquery(build::query(std::move(all)));
  });
  const bool has_alias = at.node.parent->token != SyntaxNode::no_token || at.node.is(NodeKind::subquery);
  if (!has_alias) changes.add_alias(*at.node.parent, at.s.name(at.node.token));
}

void add_endless_limit(const SyntaxNode& statement, Replacements& changes) {
  changes.add_clause(statement, statement.span.last, build::clause(NodeKind::limit, {build::integer(-1)}));
}

std::string wrong_answer_to(const std::string& form) {
  return "SQLite " + std::string{sqlite3_libversion()} + " answers " + form + " wrongly: use SQLite 3.54";
}

Subtree refusal_of_form(const std::string& form) {
  return build::fill<"raise_error(_1, '0A000')">(build::text(wrong_answer_to(form)));
}

void hide_condition(const BugSite& at, Replacements& changes) { changes.wrap(at.node, build::opaque); }

}  // namespace ddb::sql::bugs
