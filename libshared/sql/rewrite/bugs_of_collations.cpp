// SQLite's bugs with the collations and affinities of comparisons.
#include "sql/rewrite/bug_site.hpp"

namespace ddb::sql::bugs {

namespace {

void add_collation(const SyntaxNode& value, std::string_view collation, Replacements& changes) {
  changes.wrap(value, [collation](const Subtree& own) { return build::collate(own, collation); });
}

/// In (SELECT a, b) < (c, d) those of c and d are ignored.
bool is_collated_beside_row_subquery(const BugSite& at) {
  const SyntaxNode& row = *at.node.parent;
  return row.is(NodeKind::row) && row.parent->is(NodeKind::binary) && (*row.parent)[0].is(NodeKind::subquery) &&
         !declared_collation(at.column()).empty();
}

void state_collation(const BugSite& at, Replacements& changes) {
  add_collation(at.node, declared_collation(at.column()), changes);
}

/// That of b, for the 'x' of (NULL, 'x') IN (SELECT a, b ...), which ignores it when it chooses between false and NULL.
std::string_view collation_in_list(const BugSite& at) {
  const SyntaxNode& row = *at.node.parent;
  if (!row.is(NodeKind::row) || !row.parent->is(NodeKind::in) || !(*row.parent)[1].is(NodeKind::subquery)) return {};
  const SyntaxNode& query = (*row.parent)[1][0];
  if (query.children.size() > 1 || query[0][0].children.size() != row.children.size()) return {};
  const SyntaxNode& result = query[0][0][static_cast<size_t>(std::ranges::find(row.children, &at.node) - row.children.begin())];
  return result.is(NodeKind::result) ? declared_collation(at.beside(result[0]).column()) : "";
}

bool is_in_collated_list(const BugSite& at) { return !collation_in_list(at).empty(); }
void state_collation_of_list(const BugSite& at, Replacements& changes) { add_collation(at.node, collation_in_list(at), changes); }

/// SQLite makes one comparison of a > b OR b = a, although each has the collation of its left side.
bool compares_both_ways(const BugSite& at) {
  const auto mixes_collations = [&](const SyntaxNode& one) {
    return (one.is(NodeKind::binary) || one.is(NodeKind::between)) && one[0].is(NodeKind::column) &&
           std::ranges::any_of(one.children, [&](const SyntaxNode* other) {
             return other->is(NodeKind::column) &&
                    declared_collation(at.beside(*other).column()) != declared_collation(at.beside(one[0]).column());
           });
  };
  return std::ranges::count_if(at.node.children, [&](const SyntaxNode* one) { return at.has(*one, mixes_collations); }) > 1;
}

/// An index of a real table would compare the later values by its own collation.
bool orders_rows_of_other_collations(const BugSite& at) {
  const SyntaxNode &left = at.node[0].unwrapped(), &right = at.node[1].unwrapped();
  const auto traits = [&](const SyntaxNode* one) { return at.traits(*one); };
  return at.is_temporary && left.is(NodeKind::row) && right.is(NodeKind::row) &&
         at.s.is_any(at.node.token, {"<", "<=", ">", ">="}) &&
         !std::ranges::equal(left.children, right.children, collate_alike, traits, traits) &&
         at.has(*at.s.tree().root(), [&](const SyntaxNode& one) { return at.names_temporary(one); });
}

/// An index of a real table would give likely(x) the affinity of x.
bool is_compared_likelihood(const BugSite& at) {
  return at.is_temporary && at.calls(at.node, {"likely", "unlikely", "likelihood"}) && !at.node.children.empty() &&
         at.node[0].loosest >= Precedence::collation && at.is_compared();
}

void hide_first_argument(const BugSite& at, Replacements& changes) { changes.wrap(at.node[0], build::opaque); }

constexpr SqliteBug table_of_collations[] = {
    {"a row loses its collations", 40, 54, 0, NodeKind::column, is_collated_beside_row_subquery, state_collation},
    {"a row with NULL ignores those of a list", 40, 54, 0, NodeKind::literal, is_in_collated_list, state_collation_of_list},
    {"OR merges two collations", 40, 54, 0, NodeKind::disjunction, compares_both_ways, hide_condition},
    {"an index compares rows by its own collation", 40, 54, 0, NodeKind::binary, orders_rows_of_other_collations, hide_condition},
    {"likely() keeps an affinity", 40, 45, 0, NodeKind::call, is_compared_likelihood, hide_first_argument},
};

}  // namespace

constinit const std::span<const SqliteBug> of_collations{table_of_collations};

}  // namespace ddb::sql::bugs
