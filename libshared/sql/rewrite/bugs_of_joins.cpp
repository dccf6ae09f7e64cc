// SQLite's bugs in joins.
#include "sql/rewrite/bug_site.hpp"

namespace ddb::sql::bugs {

namespace {

bool is_right_join(const BugSite& at) { return at.node.keeps_right; }

bool has_right_join(const SyntaxNode& from) {
  const SyntaxNode& first = from[0][0];
  return std::ranges::any_of(from.children, &SyntaxNode::keeps_right) ||
         (first.is(NodeKind::nested_join) && has_right_join(first[0]));
}

/// When SQLite flattens a compound, it takes the arms before this one for the left side of the join, and drops their WHERE.
bool is_later_arm_with_right_join(const BugSite& at) {
  const SyntaxNode& query = *at.node.parent;
  const SyntaxNode* const from = at.node.child(NodeKind::from);
  const auto is_recursive = [&](const SyntaxNode& one) {
    return one.common_table != nullptr && one.common_table == query.parent;
  };
  return at.node.span.first != query.token && from != nullptr && has_right_join(*from) && !at.has(*from, is_recursive);
}

/// An ORDER BY may name the arm's expressions. It keeps the compound whole if a LIMIT follows.
void nest_arm(const BugSite& at, Replacements& changes) {
  const SyntaxNode& query = *at.node.parent;
  if (query.child(NodeKind::order_by) == nullptr)
    return changes.wrap(at.node, [](const Subtree& arm) {
      return build::fill<"SELECT * FROM _1">(build::subquery(build::query_of_arm(arm))).children().front();
    });
  const auto is_such = [&](const SyntaxNode* arm) { return is_later_arm_with_right_join(at.beside(*arm)); };
  if (query.child(NodeKind::limit) == nullptr && *std::ranges::find_if(query.children, is_such) == &at.node)
    add_endless_limit(query, changes);
}

bool precedes_right_join(const SyntaxNode& source) {
  const auto follows = [&](const SyntaxNode* one) { return one->keeps_right && one->span.first > source.span.first; };
  const SyntaxNode& from = *source.parent;
  return std::ranges::any_of(from.children, follows) ||
         (from.parent->is(NodeKind::nested_join) && precedes_right_join(*from.parent->parent));
}

/// SQLite tests a term without columns before all else, and returns nothing if it is false.
bool is_on_before_right_join(const BugSite& at) {
  const SyntaxNode* const own = join_of(*at.node.parent);
  return own != nullptr && !own->keeps_left && !own->keeps_right && precedes_right_join(*at.node.parent);
}

void test_for_each_row(const BugSite& at, Replacements& changes) {
  const SyntaxNode& from = *at.node.parent->parent;
  const auto is_joined = [&](const SyntaxNode& one) {
    if (!one.is(NodeKind::column) || &one.clause() != &at.node) return false;
    if (one.token == one.span.first) return true;
    const SyntaxNode* const source = source_named_at(at.s, one.token - 2);
    return source != nullptr && source->span.first >= from.span.first && source->span.last <= from.span.last;
  };
  for (const SyntaxNode* const term : at.node[0].operands(NodeKind::conjunction)) {
    const bool is_empty_list = term->is(NodeKind::in) && (*term)[1].is(NodeKind::row) && (*term)[1].children.empty();
    if (is_empty_list || !at.has(*term, is_joined)) wrap_in<"iif(random() IS NULL, NULL, _1)">(*term, changes);
  }
}

/// The function gets no arguments while SQLite looks for partners.
bool is_function_in_right_join(const BugSite& at) {
  const SyntaxNode* const join = at.node.parent->is(NodeKind::source) ? join_of(*at.node.parent) : nullptr;
  if (join == nullptr) return false;
  const auto is_column = [](const SyntaxNode& one) { return one.is(NodeKind::column); };  // a subquery would not see it
  return (join->keeps_right && !join->keeps_left) ||
         (join->keeps_left && precedes_right_join(*at.node.parent) && !at.has(at.node, is_column));
}

void nest_function(const BugSite& at, Replacements& changes) { nest_source(at, {}, changes); }

bool is_natural(const BugSite& at, const SyntaxNode& source) {
  return join_of(source) != nullptr && at.s.contains(join_of(source)->span, "NATURAL");
}

/// A column that a FULL JOIN has merged is a coalesce() without affinity and collation. Only such a name can be in two tables.
bool is_compared_merged_column(const BugSite& at) {
  const SyntaxNode* const select = at.node.token == at.node.span.first ? at.enclosing(NodeKind::select) : nullptr;
  const SyntaxNode* const from = select != nullptr ? select->child(NodeKind::from) : nullptr;
  return from != nullptr &&
         std::ranges::any_of(from->children, [](const SyntaxNode* one) { return one->keeps_left && one->keeps_right; }) &&
         at.is_compared() && at.columns_in(from, at.s.name(at.node.token)).size() > 1 && at.column() &&
         !compare_alike(*at.column(), {});
}

void compare_as_declared(const BugSite& at, Replacements& changes) { compare_as(at, *at.column(), changes); }

/// Beside any RIGHT JOIN, so is the left side of a second USING.
bool joins_unlike_merged_column(const BugSite& at) {
  if (at.node.parent == nullptr || !at.node.parent->is(NodeKind::source)) return false;
  const SyntaxNode &source = *at.node.parent, &from = *source.parent;
  const bool may_be = has_right_join(from) && from.children.size() > 4 && source.span.first >= from[4].span.first;
  return may_be && std::ranges::any_of(at.columns_of(at.node), [&](const SourceColumn& column) {
           const auto all = at.columns_in(&from, column.heading);
           return all.size() > 2 && joins_by(at.s, source, column.heading) && !compare_alike(all.front(), column.traits) &&
                  !compare_alike(all.front(), {});
         });
}

void refuse_using(const BugSite& at, Replacements& changes) {
  nest_source(
      at, {.where = refusal_of_form("a second USING of columns with different types or collations beside a RIGHT or FULL JOIN")},
      changes);
}

/// A later USING relies on the NOT NULL of a real table, although an outer join may have found no row of it.
bool is_optional_temporary_before_using(const BugSite& at) {
  const SyntaxNode& source = *at.node.parent;
  if (!at.is_temporary || !source.is(NodeKind::source)) return false;
  const SyntaxNode* const join = join_of(source);
  const auto may_use_it = [&](const SyntaxNode* later) {
    if (!later->is(NodeKind::source) || later->span.first <= std::max(source.span.first, (*source.parent)[2].span.first))
      return false;
    const SyntaxNode* const names = later->child(NodeKind::names);
    const auto is_merged = [&](const SyntaxNode* name) {
      return source.child(NodeKind::names) != nullptr && joins_by(at.s, source, at.s.name(name->token));
    };
    return names != nullptr ? !std::ranges::all_of(names->children, is_merged) : is_natural(at, *later);
  };
  return ((join != nullptr && join->keeps_left) || precedes_right_join(source)) && source.parent->children.size() > 4 &&
         std::ranges::any_of(source.parent->children, may_use_it) && at.names_temporary(at.node);
}

void materialize_table(const BugSite& at, Replacements& changes) {
  nest_source(at, {.limit = build::integer(-1), .offset = build::integer(0)}, changes);
}

/// SQLite skips a term that is the condition of the table's partial index, also for its rows without a partner.
bool is_on_behind_right_joined_temporary(const BugSite& at) {
  const SyntaxNode &source = *at.node.parent, &from = *source.parent;
  for (size_t i = 2; i < from.children.size() && from[i].span.first < source.span.first; i += 2)
    if (from[i - 1].keeps_right && at.names_temporary(from[i][0])) return true;
  return false;
}

void hide_filters(const BugSite& at, Replacements& changes) {
  for (const SyntaxNode* const term : at.node[0].operands(NodeKind::conjunction)) {
    size_t columns = 0;
    if (!at.has(*term, [&](const SyntaxNode& one) { return one.is(NodeKind::column) && ++columns > 1; }))
      changes.wrap(*term, build::opaque);
  }
}

/// If SQLite leaves the join out, it may take the rows for sorted.
bool is_left_joined_temporary(const BugSite& at) {
  const SyntaxNode* const join = at.is_temporary ? join_of(at.node) : nullptr;
  return join != nullptr && join->keeps_left && at.names_temporary(at.node[0]);
}

/// Flattened into a LEFT JOIN, its subquery or outer column stays NULL after the first row without a partner.
bool is_subquery_beside_temporary(const BugSite& at) {
  const SyntaxNode* const from = at.node.child(NodeKind::from);
  const SyntaxNode* const own = at.enclosing(NodeKind::subquery);
  const bool is_source = own != nullptr && own->parent != nullptr && own->parent->is(NodeKind::source);
  const SyntaxNode* const join = is_source ? join_of(*own->parent) : nullptr;
  const bool sees_outer_row = join != nullptr && join->keeps_left && at.beside(*own).enclosing(NodeKind::subquery) != nullptr;
  const auto may_be_constant = [&](const SyntaxNode& one) {
    return one.is(NodeKind::subquery) || (sees_outer_row && one.is(NodeKind::column));
  };
  return at.node.parent->parent != nullptr && from != nullptr && from->children.size() == 1 &&
         at.names_temporary((*from)[0][0]) && at.has(at.node[0], may_be_constant);
}

constexpr SqliteBug table_of_joins[] = {
    {"a reduced RIGHT JOIN loses rows", 43, 51, optimization::join_reduction, NodeKind::join, is_right_join},
    {"an unused join cancels ORDER BY", 40, 51, optimization::unused_joins, NodeKind::source, is_left_joined_temporary},
    {"a LEFT JOIN clears a subquery", 40, 45, optimization::flattening, NodeKind::select, is_subquery_beside_temporary},
    {"UNION ALL loses a WHERE", 40, 54, 0, NodeKind::select, is_later_arm_with_right_join, nest_arm},
    {"a false ON empties a RIGHT JOIN", 40, 45, 0, NodeKind::on, is_on_before_right_join, test_for_each_row},
    {"a function finds no partners", 40, 45, 0, NodeKind::table_call, is_function_in_right_join, nest_function},
    {"a merged column has no type", 40, 54, 0, NodeKind::column, is_compared_merged_column, compare_as_declared},
    {"a second USING has no type", 40, 51, 0, NodeKind::table, joins_unlike_merged_column, refuse_using},
    {"a second USING has no type", 40, 51, 0, NodeKind::subquery, joins_unlike_merged_column, refuse_using},
    {"USING matches a missing row", 40, 51, 0, NodeKind::table, is_optional_temporary_before_using, materialize_table},
    {"a partial index proves a later ON", 40, 51, 0, NodeKind::on, is_on_behind_right_joined_temporary, hide_filters},
};

}  // namespace

constinit const std::span<const SqliteBug> of_joins{table_of_joins};

}  // namespace ddb::sql::bugs
