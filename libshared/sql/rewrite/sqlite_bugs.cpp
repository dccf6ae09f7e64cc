#include "sql/rewrite/sqlite_bugs.hpp"

#include <sqlite3.h>

#include "sql/rewrite/bug_site.hpp"

namespace ddb::sql {

namespace {

namespace optimization = bugs::optimization;
using bugs::any_minor, bugs::BugSite, bugs::SqliteBug;

constexpr SqliteBug bugs_of_any_form[] = {
    {"a Bloom filter ignores the collation", 40, any_minor, optimization::bloom_filters},
    // Later versions have the right count, as a sum that is too deep for many arms.
    {"count(*) of a compound ignores DISTINCT", 40, any_minor, optimization::count_of_view},
    {"an implied equality has another collation", 40, 54, optimization::transitivity},
    {"an indexed expression is that of another row", 40, 54, optimization::indexed_expressions},
    {"a recursion counts as sorted", 47, 54, optimization::order_of_subquery},
    {"EXISTS as a join repeats rows", 51, 54, optimization::exists_as_join},
};

/// The remedies for one node apply in this order.
std::vector<SqliteBug> all_sqlite_bugs() {
  std::vector<SqliteBug> all{std::begin(bugs_of_any_form), std::end(bugs_of_any_form)};
  for (const auto table : {bugs::of_changes, bugs::of_compounds, bugs::of_joins, bugs::of_subqueries, bugs::of_positions,
                           bugs::of_collations, bugs::of_effects})
    all.insert(all.end(), table.begin(), table.end());
  return all;
}

/// The bugs of the running library.
struct PresentBugs {
  PresentBugs() {
    const int running = sqlite3_libversion_number() / 1000 % 1000;
    for (const SqliteBug& bug : all_sqlite_bugs()) {
      if (running < bug.first_minor || running >= bug.fixed_minor) continue;
      if (bug.has_form == nullptr) never_safe |= bug.optimizations;
      else (bug.rewrite != nullptr ? rewritten : unoptimized).push_back(bug);
    }
  }
  Optimizations never_safe = 0;
  std::vector<SqliteBug> unoptimized, rewritten;
};

const PresentBugs& present_bugs() {
  static const auto* const all = new PresentBugs;  // never destroyed: programs run statements while they end
  return *all;
}

bool may_compute_position(const ParsedStatement& s) {
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    const TokenKind kind = s.tokens[i].kind;
    if (s.tokens[i].size < 2 || kind == TokenKind::string || kind == TokenKind::integer || kind == TokenKind::parameter) continue;
    if (s.is_any(i, {"->", "->>", "substr", "substring", "round"}) || equal_nocase(s.at(i).substr(0, 4), "json")) return true;
  }
  return false;
}

/// The keywords spare long lists of VALUES their tree.
bool may_have_bug(const ParsedStatement& s) {
  const bool has_keyword = s.contains(s.all(), "SELECT") || s.contains(s.all(), "JOIN") || !s.head.dml.returning.empty() ||
                           !s.head.dml.set.empty() || !s.head.dml.upsert.empty() || s.is(0, "WITH") ||
                           s.head.tag == "CREATE TRIGGER" || may_compute_position(s);
  return has_keyword && s.tree().root() != nullptr && !s.tree().root()->is_expression();
}

}  // namespace

Optimizations unsafe_optimizations(const ParsedStatement& s, const Schema& schema, const IsTemporary& is_temporary) {
  const std::vector<SqliteBug>& present = present_bugs().unoptimized;
  if (present.empty() || !may_have_bug(s)) return 0;
  Optimizations unsafe = 0;
  const VisibleRelations names{schema, is_temporary};
  Resolver resolver{s, names};
  for (const SyntaxNode& node : s.tree().nodes())
    for (const SqliteBug& bug : present)
      if (node.is(bug.kind) && bug.has_form({s, node, schema, is_temporary, resolver, false})) unsafe |= bug.optimizations;
  return unsafe;
}

/// Beside a flattened RIGHT JOIN it says that an ON refers to tables on its right.
Optimizations refusing_optimizations() { return sqlite3_libversion_number() < 3'054'000 ? optimization::flattening : 0; }

void turn_off(sqlite3* db, Optimizations unsafe) {
  sqlite3_test_control(SQLITE_TESTCTRL_OPTIMIZATIONS, db, present_bugs().never_safe | unsafe);
}

void avoid_sqlite_bugs(const ParsedStatement& s, const Schema& schema, Replacements& changes, const StatementOrigin& origin) {
  const std::vector<SqliteBug>& present = present_bugs().rewritten;
  if (present.empty() || !may_have_bug(s)) return;
  const VisibleRelations names{schema, origin.is_temporary, origin.db};
  Resolver resolver{s, names};
  size_t rewritten_end = 0;  // of the last such node
  for (const SyntaxNode& node : s.tree().nodes()) {
    const BugSite at{s, node, schema, origin.is_temporary, resolver, origin.is_translated};
    for (const SqliteBug& bug : present) {
      if (!node.is(bug.kind) || !bug.has_form(at)) continue;
      bug.rewrite(at, changes);
      rewritten_end = node.span.last;
    }
    if (node.is(NodeKind::result) && node.token == SyntaxNode::no_token && rewritten_end > node.span.first)
      changes.add_alias(node, node[0].is(NodeKind::column) ? s.name(node[0].token) : s.cut(node.span));
  }
}

std::vector<std::string_view> known_sqlite_bugs() {
  std::vector<std::string_view> names;
  for (const SqliteBug& bug : all_sqlite_bugs()) names.push_back(bug.name);
  return names;
}

}  // namespace ddb::sql
