// SQLite's bugs in subqueries, aggregates and windows.
#include "sql/rewrite/bug_site.hpp"

namespace ddb::sql::bugs {

namespace {

/// If OFFSET passes all rows, the value is the last of them instead of NULL. EXISTS ignores the DISTINCT.
bool is_distinct_value_with_offset(const BugSite& at) {
  const SyntaxNode* const limit = at.node[0].child(NodeKind::limit);
  return limit != nullptr && limit->children.size() == 2 && !at.node.parent->is(NodeKind::source) &&
         at.s.is(at.node[0].token + 1, "DISTINCT");
}

void nest_subquery(const BugSite& at, Replacements& changes) { wrap_in<"(SELECT * FROM _1)">(at.node, changes); }

/// x IN ((SELECT ...)) compares only the first row.
bool is_list_of_one_subquery(const BugSite& at) {
  const SyntaxNode& list = at.node[1];
  return list.is(NodeKind::row) && list.children.size() == 1 && list[0].unwrapped().is(NodeKind::subquery);
}

void unwrap_list(const BugSite& at, Replacements& changes) {
  changes.wrap(at.node[1], [](Subtree list) {
    while (list.is(NodeKind::row) || list.is(NodeKind::parentheses)) list = list.children().front();
    return list;
  });
}

bool is_filtered_moving_extreme(const BugSite& at) {
  return at.node.child(NodeKind::window) != nullptr && at.node.child(NodeKind::where) != nullptr &&
         at.calls(at.node, {"min", "max"});
}

/// Its first result is NULL if DISTINCT needs no sorting.
bool has_very_many_terms(const BugSite& at) { return at.node.children.size() > 63; }

/// After mean = 3, SQLite puts the integer 3 in the place of a subquery's 3.0, also in mean / 2.
bool computes_with_equated_result(const BugSite& at) {
  const bool is_on = at.node.is(NodeKind::on);
  const SyntaxNode* const from = is_on ? at.node.parent->parent : at.node.parent->child(NodeKind::from);
  if (from == nullptr || (from->children.size() == 1 && !at.node[0].unwrapped().is(NodeKind::conjunction))) return false;
  std::vector<std::string> equated;
  for (const SyntaxNode* const term : at.node[0].operands(NodeKind::conjunction))
    for (size_t side = 0; side < 2 && term->is(NodeKind::binary) && at.s.is_any(term->token, {"=", "=="}); ++side)
      if (const SyntaxNode &one = (*term)[side].unwrapped(), &other = (*term)[1 - side].unwrapped();
          one.is(NodeKind::column) && (!other.is(NodeKind::column) || at.s.is_any(other.token, {"TRUE", "FALSE"})))
        equated.push_back(to_lower(at.s.name(one.token)));
  const auto is_computed_with = [&](const SyntaxNode& one) {
    return one.is(NodeKind::column) && one.is_in_condition() && !at.s.is_any(at.beside(one).user().token, {"=", "=="}) &&
           std::ranges::count(equated, to_lower(at.s.name(one.token))) > 0;
  };
  const auto is_derived = [&](const SyntaxNode* one) { return one->is(NodeKind::source) && at.table((*one)[0]) == nullptr; };
  return !equated.empty() && std::ranges::any_of(from->children, is_derived) && at.has(*from->parent, is_computed_with);
}

/// Within the subquery, a text would still count as JSON.
bool quotes_json_in_condition(const BugSite& at) {
  return at.calls(at.node, {"json_quote", "json_array", "json_object"}) && at.node.is_in_condition();
}

/// An aggregate of an outer query's columns, in the FROM of a subquery: a further subquery reads it before it is complete.
bool is_outer_aggregate_in_from(const BugSite& at) {
  const bool may_be = at.node.children.size() == 1 && at.node[0].is(NodeKind::column) && at.aggregates(at.node);
  const SyntaxNode* const own = may_be ? at.enclosing(NodeKind::select) : nullptr;
  const SyntaxNode* const reader = own != nullptr ? at.beside(*own).enclosing(NodeKind::select) : nullptr;
  return reader != nullptr && own->parent->parent->parent->is(NodeKind::source) && at.names.is_free_in(at.node[0], *own) &&
         at.has((*reader)[0], [](const SyntaxNode& one) { return one.is(NodeKind::subquery); });
}

void refuse_aggregate(const BugSite& at, Replacements& changes) {
  wrap_in<"ifnull(_2, _1)">(at.node, changes, refusal_of_form("an aggregate of an outer query within FROM"));
}

/// SQLite looks (a, b) up in an index on (b, a) without exchanging the values.
bool is_row_in_temporary(const BugSite& at) {
  const SyntaxNode &row = at.node[0].unwrapped(), &list = at.node[1];
  if (!at.is_temporary || (!row.is(NodeKind::row) && !row.is(NodeKind::subquery))) return false;
  if (!list.is(NodeKind::subquery)) return at.names_temporary(list);
  const SyntaxNode* const from = list[0][0].child(NodeKind::from);
  return list[0].children.size() == 1 && list[0][0].children.size() == 2 && from != nullptr && at.names_temporary((*from)[0][0]);
}

/// No index stands for a list with a LIMIT.
void limit_list(const BugSite& at, Replacements& changes) {
  const SyntaxNode& list = at.node[1];
  if (list.is(NodeKind::subquery)) add_endless_limit(list[0], changes);
  else wrap_in<"(SELECT * FROM _1 LIMIT -1)">(list, changes);
}

/// The parser drops the operand, and the query no longer aggregates.
bool is_aggregate_in_empty_list(const BugSite& at) {
  return at.node[1].is(NodeKind::row) && at.node[1].children.empty() && !at.node[0].unwrapped().is(NodeKind::subquery) &&
         at.has(at.node[0], [&](const SyntaxNode& one) { return at.aggregates(one); });
}

void select_no_rows(const BugSite& at, Replacements& changes) {
  const SyntaxNode& value = at.node[0].unwrapped();
  const build::Subtrees nulls(value.is(NodeKind::row) ? std::max<size_t>(value.children.size(), 1) : 1, build::null());
  changes.replace(at.node[1], build::fill<"(SELECT _1 WHERE 0)">(nulls));
}

/// Pushed into a subquery, x IS ('a' NOTNULL) becomes x IS TRUE.
bool is_compared_with_null_test(const BugSite& at) {
  const SyntaxNode& right = at.node[1].unwrapped();
  return at.s.is(at.node.token, "IS") &&
         (right.is(NodeKind::null_test) || (right.is(NodeKind::binary) && at.s.is(right.token, "IS")));
}

constexpr SqliteBug table_of_subqueries[] = {
    {"a moving min() ignores its FILTER", 40, 51, optimization::window_inverses, NodeKind::call, is_filtered_moving_extreme},
    {"DISTINCT with 64 sort keys loses a value", 40, 45, optimization::distinct, NodeKind::order_by, has_very_many_terms},
    {"an equal constant has another type", 40, 51, optimization::constant_propagation, NodeKind::where,
     computes_with_equated_result},
    {"a pushed-down text counts as JSON", 40, 45, optimization::push_down, NodeKind::call, quotes_json_in_condition},
    {"OFFSET keeps a DISTINCT value", 40, 54, 0, NodeKind::subquery, is_distinct_value_with_offset, nest_subquery},
    {"IN takes one row of a subquery", 40, 45, 0, NodeKind::in, is_list_of_one_subquery, unwrap_list},
    {"an outer aggregate is read early", 40, 45, 0, NodeKind::call, is_outer_aggregate_in_from, refuse_aggregate},
    {"an equal constant has another type", 40, 51, optimization::constant_propagation, NodeKind::on,
     computes_with_equated_result},
    {"IS takes a test for TRUE", 40, 45, optimization::push_down, NodeKind::binary, is_compared_with_null_test},
    {"IN exchanges the values of a row", 40, 54, 0, NodeKind::in, is_row_in_temporary, limit_list},
    {"an empty list drops an aggregate", 40, 54, 0, NodeKind::in, is_aggregate_in_empty_list, select_no_rows},
};

}  // namespace

constinit const std::span<const SqliteBug> of_subqueries{table_of_subqueries};

}  // namespace ddb::sql::bugs
