#include "sql/parse/sqlite_bugs.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <string>
#include <utility>

#include "sql/parse/syntax_tree.hpp"

namespace ddb::sql {

namespace {

/// The bits of SQLITE_TESTCTRL_OPTIMIZATIONS, which are not in sqlite3.h.
namespace optimization {
constexpr Optimizations flattening = 0x1, window_inverses = 0x2, distinct = 0x10, transitivity = 0x80, unused_joins = 0x100,
                        count_of_view = 0x200, push_down = 0x1000, join_reduction = 0x2000, constant_propagation = 0x8000,
                        bloom_filters = 0x8'0000, indexed_expressions = 0x100'0000, order_of_subquery = 0x1000'0000,
                        exists_as_join = 0x4000'0000;
}  // namespace optimization

/// A node of a statement, which may have the form of a bug.
struct BugSite {
  const ParsedStatement& s;
  const SyntaxNode& node;
  const Schema& schema;
  const IsTemporary& is_temporary;

  bool has(const SyntaxNode& within, const std::function<bool(const SyntaxNode&)>& test) const {
    return s.tree().may_have(within.span, test);
  }
  bool calls(const SyntaxNode& one, std::initializer_list<std::string_view> names) const {
    return one.is(NodeKind::call) && s.is_any(one.token, names);
  }
  bool names_temporary(const SyntaxNode& one) const {
    return (one.is(NodeKind::table) || one.is(NodeKind::target)) && is_temporary && is_temporary(s.name(one.token));
  }
  /// nullptr: the node names no stored table.
  const Table* table(const SyntaxNode& one) const {
    const bool may_be =
        (one.is(NodeKind::table) || one.is(NodeKind::target)) && one.common_table == nullptr && !names_temporary(one);
    return may_be ? schema.find_table(s.name(one.token)) : nullptr;
  }
  /// The nearest one around the node; nullptr: there is none.
  const SyntaxNode* enclosing(NodeKind kind) const {
    const SyntaxNode* at = node.parent;
    while (at != nullptr && !at->is(kind)) at = at->parent;
    return at;
  }
  BugSite beside(const SyntaxNode& other) const { return {s, other, schema, is_temporary}; }
  /// The columns of this name in the stored tables of a FROM, which may be null.
  std::vector<const Column*> columns_in(const SyntaxNode* from, std::string_view name) const {
    std::vector<const Column*> found;
    for (size_t i = 0; from != nullptr && i < from->children.size(); i += 2)
      if (const Table* const one = table((*from)[i][0]); one != nullptr && one->find_column(name) != nullptr)
        found.push_back(one->find_column(name));
    return found;
  }
  /// The stored column that the node names; nullptr: it names none, or that is not known.
  const Column* column() const {
    if (!node.is(NodeKind::column)) return nullptr;
    if (node.token > node.span.first) {
      const SyntaxNode* const source = source_named_at(s, node.token - 2);
      const Table* const own = source != nullptr ? table((*source)[0]) : nullptr;
      return own != nullptr ? own->find_column(s.name(node.token)) : nullptr;
    }
    const SyntaxNode* const select = enclosing(NodeKind::select);
    const auto found = columns_in(select != nullptr ? select->child(NodeKind::from) : nullptr, s.name(node.token));
    return found.empty() ? nullptr : found.front();
  }
  /// True if the column certainly belongs to no source of this SELECT around it.
  bool is_from_outside(const SyntaxNode& select) const {
    if (node.token > node.span.first) {
      const SyntaxNode* const source = source_named_at(s, node.token - 2);
      return source == nullptr || source->span.first < select.span.first || source->span.last > select.span.last;
    }
    const SyntaxNode* const from = select.child(NodeKind::from);
    const auto is_known = [&](const SyntaxNode* one) { return one->is(NodeKind::join) || table((*one)[0]) != nullptr; };
    return enclosing(NodeKind::select) == &select && !s.is_any(node.token, {"rowid", "_rowid_", "oid"}) &&
           (from == nullptr || (std::ranges::all_of(from->children, is_known) && columns_in(from, s.name(node.token)).empty()));
  }
  bool is_compared() const {
    return (user().is(NodeKind::cases) && user()[0].span.first == user().span.first + 1) ||
           s.is_any(user().token, {"=", "==", "<>", "!=", "<", "<=", ">", ">=", "IS", "IN", "BETWEEN"});
  }
  bool aggregates(const SyntaxNode& one) const {
    return calls(one, {"count", "min", "max", "sum", "total", "avg", "group_concat"});
  }
  /// What the node is an operand of, without regard to parentheses.
  const SyntaxNode& user() const {
    const SyntaxNode* at = node.parent;
    while (at->is(NodeKind::parentheses)) at = at->parent;
    return *at;
  }
  void wrap(const SyntaxNode& one, std::string before, std::string behind, Edits& edits) const {
    edits.insert(s.tokens[one.span.first].offset, std::move(before));
    edits.insert(s.tokens[one.span.last - 1].end(), std::move(behind));
  }
};

/// Empty for BINARY, and for a column that is not known.
std::string declared_collation(const Column* column) {
  if (column == nullptr) return {};
  if (column->collation == Collation::nocase) return " COLLATE NOCASE";
  return column->collation == Collation::rtrim ? " COLLATE RTRIM" : is_decimal_column(*column) ? " COLLATE decimal" : "";
}

bool compare_alike(const Column& one, const Column& other) {
  return std::min(one.affinity, Affinity::numeric) == std::min(other.affinity, Affinity::numeric) &&
         one.collation == other.collation;
}

/// A subquery has the value of its first row and the affinity of its last arm. A CAST of the value itself would convert it.
void compare_as(const BugSite& at, const Column& column, Edits& edits) {
  const std::string type = column.affinity == Affinity::blob ? "BLOB" : column.affinity == Affinity::text ? "TEXT" : "NUMERIC";
  at.wrap(at.node, "((SELECT ", " UNION ALL SELECT CAST(NULL AS " + type + "))" + declared_collation(&column) + ")", edits);
}

/// Makes a subquery of the node, a table or function in FROM.
void nest_source(const BugSite& at, const std::string& clauses, Edits& edits) {
  const bool has_alias = at.node.parent->token != SyntaxNode::no_token;
  at.wrap(at.node, "(SELECT * FROM ", clauses + (has_alias ? ")" : ") AS " + quote_name(at.s.name(at.node.token))), edits);
}

/// An expression that fails, for a form without a remedy.
std::string refusal_of_form(const std::string& form) {
  return "raise_error('SQLite " + std::string{sqlite3_libversion()} + " answers " + form + " wrongly: use SQLite 3.54', '0A000')";
}

// Joins.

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
void nest_arm(const BugSite& at, Edits& edits) {
  const SyntaxNode& query = *at.node.parent;
  if (query.child(NodeKind::order_by) == nullptr) return at.wrap(at.node, "SELECT * FROM (", ")", edits);
  const auto is_such = [&](const SyntaxNode* arm) { return is_later_arm_with_right_join(at.beside(*arm)); };
  if (query.child(NodeKind::limit) == nullptr && *std::ranges::find_if(query.children, is_such) == &at.node)
    at.wrap(query, "", " LIMIT -1", edits);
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

void test_for_each_row(const BugSite& at, Edits& edits) {
  const SyntaxNode& from = *at.node.parent->parent;
  const auto is_joined = [&](const SyntaxNode& one) {
    if (!one.is(NodeKind::column) || &one.clause() != &at.node) return false;
    if (one.token == one.span.first) return true;
    const SyntaxNode* const source = source_named_at(at.s, one.token - 2);
    return source != nullptr && source->span.first >= from.span.first && source->span.last <= from.span.last;
  };
  for (const SyntaxNode* const term : at.node[0].operands(NodeKind::conjunction)) {
    const bool is_empty_list = term->is(NodeKind::in) && (*term)[1].is(NodeKind::row) && (*term)[1].children.empty();
    if (is_empty_list || !at.has(*term, is_joined)) at.wrap(*term, " iif(random() IS NULL, NULL, ", ")", edits);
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

void nest_function(const BugSite& at, Edits& edits) { nest_source(at, "", edits); }

bool is_natural(const BugSite& at, const SyntaxNode& source) {
  return join_of(source) != nullptr && at.s.contains(join_of(source)->span, "NATURAL");
}

/// Whether USING or NATURAL joins the source by a column of this name, if it has one.
bool joins_by(const BugSite& at, const SyntaxNode& source, std::string_view name) {
  const SyntaxNode* const names = source.child(NodeKind::names);
  if (names == nullptr) return is_natural(at, source);
  return std::ranges::any_of(names->children, [&](const SyntaxNode* one) { return same_name(at.s.name(one->token), name); });
}

/// A column that a FULL JOIN has merged is a coalesce() without affinity and collation. Only such a name can be in two tables.
bool is_compared_merged_column(const BugSite& at) {
  const SyntaxNode* const select = at.node.token == at.node.span.first ? at.enclosing(NodeKind::select) : nullptr;
  const SyntaxNode* const from = select != nullptr ? select->child(NodeKind::from) : nullptr;
  return from != nullptr &&
         std::ranges::any_of(from->children, [](const SyntaxNode* one) { return one->keeps_left && one->keeps_right; }) &&
         at.is_compared() && at.columns_in(from, at.s.name(at.node.token)).size() > 1;
}

void compare_as_declared(const BugSite& at, Edits& edits) { compare_as(at, *at.column(), edits); }

/// Beside any RIGHT JOIN, so is the left side of a second USING.
bool joins_unlike_merged_column(const BugSite& at) {
  const SyntaxNode &source = *at.node.parent, &from = *source.parent;
  const bool may_be =
      source.is(NodeKind::source) && has_right_join(from) && from.children.size() > 4 && source.span.first >= from[4].span.first;
  const Table* const own = may_be ? at.table(at.node) : nullptr;
  return own != nullptr && std::ranges::any_of(own->columns, [&](const Column& column) {
           const auto all = at.columns_in(&from, column.name);
           return all.size() > 2 && joins_by(at, source, column.name) && !compare_alike(*all.front(), column);
         });
}

void refuse_using(const BugSite& at, Edits& edits) {
  nest_source(
      at, " WHERE " + refusal_of_form("a second USING of columns with different types or collations beside a RIGHT or FULL JOIN"),
      edits);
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
      return source.child(NodeKind::names) != nullptr && joins_by(at, source, at.s.name(name->token));
    };
    return names != nullptr ? !std::ranges::all_of(names->children, is_merged) : is_natural(at, *later);
  };
  return ((join != nullptr && join->keeps_left) || precedes_right_join(source)) && source.parent->children.size() > 4 &&
         std::ranges::any_of(source.parent->children, may_use_it) && at.names_temporary(at.node);
}

void materialize_table(const BugSite& at, Edits& edits) { nest_source(at, " LIMIT -1 OFFSET 0", edits); }

/// SQLite skips a term that is the condition of the table's partial index, also for its rows without a partner.
bool is_on_behind_right_joined_temporary(const BugSite& at) {
  const SyntaxNode &source = *at.node.parent, &from = *source.parent;
  for (size_t i = 2; i < from.children.size() && from[i].span.first < source.span.first; i += 2)
    if (from[i - 1].keeps_right && at.names_temporary(from[i][0])) return true;
  return false;
}

void hide_filters(const BugSite& at, Edits& edits) {
  for (const SyntaxNode* const term : at.node[0].operands(NodeKind::conjunction)) {
    size_t columns = 0;
    if (!at.has(*term, [&](const SyntaxNode& one) { return one.is(NodeKind::column) && ++columns > 1; }))
      at.wrap(*term, "+(", ")", edits);
  }
}

/// If SQLite leaves the join out, it may take the rows for sorted.
bool is_left_joined_temporary(const BugSite& at) {
  const SyntaxNode* const join = at.is_temporary ? join_of(at.node) : nullptr;
  return join != nullptr && join->keeps_left && at.names_temporary(at.node[0]);
}

/// Flattened into a LEFT JOIN, its subquery stays NULL after the first row without a partner.
bool is_subquery_beside_temporary(const BugSite& at) {
  const SyntaxNode* const from = at.node.child(NodeKind::from);
  return at.node.parent->parent != nullptr && from != nullptr && from->children.size() == 1 &&
         at.has(at.node[0], [](const SyntaxNode& one) { return one.is(NodeKind::subquery); }) &&
         at.names_temporary((*from)[0][0]);
}

// Subqueries and windows.

/// If OFFSET passes all rows, the value is the last of them instead of NULL. EXISTS ignores the DISTINCT.
bool is_distinct_value_with_offset(const BugSite& at) {
  const SyntaxNode* const limit = at.node[0].child(NodeKind::limit);
  return limit != nullptr && limit->children.size() == 2 && !at.node.parent->is(NodeKind::source) &&
         at.s.is(at.node[0].token + 1, "DISTINCT");
}

void nest_subquery(const BugSite& at, Edits& edits) { at.wrap(at.node, "(SELECT * FROM ", ")", edits); }

/// x IN ((SELECT ...)) compares only the first row.
bool is_list_of_one_subquery(const BugSite& at) {
  const SyntaxNode& list = at.node[1];
  return list.is(NodeKind::row) && list.children.size() == 1 && list[0].unwrapped().is(NodeKind::subquery);
}

void unwrap_list(const BugSite& at, Edits& edits) {
  const TokenSpan list = at.node[1].span;
  for (size_t depth = 0; list.first + depth < at.node[1][0].unwrapped().span.first; ++depth)
    for (const size_t token : {list.first + depth, list.last - 1 - depth})
      edits.replace(at.s.tokens[token].offset, at.s.tokens[token].end(), " ");
}

bool is_filtered_moving_extreme(const BugSite& at) {
  return at.node.child(NodeKind::window) != nullptr && at.node.child(NodeKind::where) != nullptr &&
         at.calls(at.node, {"min", "max"});
}

/// Its first result is NULL if DISTINCT needs no sorting.
bool has_very_many_terms(const BugSite& at) { return at.node.children.size() > 63; }

/// After mean = 3, SQLite puts the integer 3 in the place of a subquery's 3.0, also in mean / 2.
bool computes_with_equated_result(const BugSite& at) {
  const SyntaxNode* const from = at.node.parent->child(NodeKind::from);
  if (from == nullptr || !at.node[0].unwrapped().is(NodeKind::conjunction)) return false;
  std::vector<std::string> equated;
  for (const SyntaxNode* const term : at.node[0].operands(NodeKind::conjunction))
    for (size_t side = 0; side < 2 && term->is(NodeKind::binary) && at.s.is_any(term->token, {"=", "=="}); ++side)
      if ((*term)[side].is(NodeKind::column) && !(*term)[1 - side].is(NodeKind::column))
        equated.push_back(to_lower(at.s.name((*term)[side].token)));
  const auto is_computed_with = [&](const SyntaxNode& one) {
    return one.is(NodeKind::column) && !at.s.is_any(one.parent->token, {"=", "=="}) &&
           std::ranges::count(equated, to_lower(at.s.name(one.token))) > 0;
  };
  const auto is_derived = [&](const SyntaxNode* one) { return one->is(NodeKind::source) && at.table((*one)[0]) == nullptr; };
  return !equated.empty() && std::ranges::any_of(from->children, is_derived) && at.has(at.node, is_computed_with);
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
  return reader != nullptr && own->parent->parent->parent->is(NodeKind::source) && at.beside(at.node[0]).is_from_outside(*own) &&
         at.has((*reader)[0], [](const SyntaxNode& one) { return one.is(NodeKind::subquery); });
}

void refuse_aggregate(const BugSite& at, Edits& edits) {
  at.wrap(at.node, " ifnull(" + refusal_of_form("an aggregate of an outer query within FROM") + ", ", ")", edits);
}

/// Only its lower 32 bits would count.
bool is_huge_position(const BugSite& at) {
  return at.s.tokens[at.node.token].kind == TokenKind::integer && at.s.tokens[at.node.token].size >= 10 &&
         at.calls(*at.node.parent, {"substr", "substring", "round"}) && at.node.parent->children.front() != &at.node;
}

void clamp_position(const BugSite& at, Edits& edits) { at.wrap(at.node, " min(1000000000, ", ")", edits); }

// Collations.

/// In (SELECT a, b) < (c, d) those of c and d are ignored.
bool is_collated_beside_row_subquery(const BugSite& at) {
  const SyntaxNode& row = *at.node.parent;
  return row.is(NodeKind::row) && row.parent->is(NodeKind::binary) && (*row.parent)[0].is(NodeKind::subquery) &&
         !declared_collation(at.column()).empty();
}

void state_collation(const BugSite& at, Edits& edits) { at.wrap(at.node, "", declared_collation(at.column()) + " ", edits); }

/// That of b, for the 'x' of (NULL, 'x') IN (SELECT a, b ...), which ignores it when it chooses between false and NULL.
std::string collation_in_list(const BugSite& at) {
  const SyntaxNode& row = *at.node.parent;
  if (!row.is(NodeKind::row) || !row.parent->is(NodeKind::in) || !(*row.parent)[1].is(NodeKind::subquery)) return {};
  const SyntaxNode& query = (*row.parent)[1][0];
  if (query.children.size() > 1 || query[0][0].children.size() != row.children.size()) return {};
  const SyntaxNode& result = query[0][0][static_cast<size_t>(std::ranges::find(row.children, &at.node) - row.children.begin())];
  return result.is(NodeKind::result) ? declared_collation(at.beside(result[0]).column()) : "";
}

bool is_in_collated_list(const BugSite& at) { return !collation_in_list(at).empty(); }
void state_collation_of_list(const BugSite& at, Edits& edits) { at.wrap(at.node, "", collation_in_list(at) + " ", edits); }

/// SQLite makes one comparison of a > b OR b = a, although each has the collation of its left side.
bool compares_both_ways(const BugSite& at) {
  const auto mixes_collations = [&](const SyntaxNode& one) {
    return (one.is(NodeKind::binary) || one.is(NodeKind::between)) && one[0].is(NodeKind::column) &&
           std::ranges::any_of(one.children, [&](const SyntaxNode* other) {
             return other->is(NodeKind::column) &&
                    declared_collation(at.beside(*other).column()) != declared_collation(at.beside(one[0]).column());
           });
  };
  return at.node.children.size() == 2 && at.has(at.node[0], mixes_collations) && at.has(at.node[1], mixes_collations);
}

void add_third_operand(const BugSite& at, Edits& edits) { edits.insert(at.s.tokens[at.node[0].span.last].offset, " OR 1 = 0 "); }

// Columns.

bool is_tested_for_null(const BugSite& at) {
  const SyntaxNode& user = at.user();
  return user.is(NodeKind::null_test) ||
         (user.is(NodeKind::binary) && at.s.is(user.token, "IS") && at.s.is(user[1].unwrapped().token, "NULL"));
}

/// A call has no affinity, collation or NOT NULL.
void hide_declaration(const BugSite& at, Edits& edits) { at.wrap(at.node, " ifnull(", ", NULL)", edits); }

/// SQLite relies on NOT NULL, although an aggregate of no rows has NULL there.
bool is_null_test_beside_aggregate(const BugSite& at) {
  if (!at.is_temporary || !is_tested_for_null(at) || !at.node.clause().is(NodeKind::result)) return false;
  const SyntaxNode& results = *at.node.clause().parent;
  return results.parent->child(NodeKind::group_by) == nullptr &&
         at.has(results, [&](const SyntaxNode& one) { return at.aggregates(one); });
}

/// The changed table, if the node is one of its columns in RETURNING. SQLite gives them all the declaration of the first one.
const SyntaxNode* returned_from(const BugSite& at) {
  const SyntaxNode& root = *at.s.tree().root();
  const SyntaxNode* const results = root.is(NodeKind::change) ? root.child(NodeKind::results) : nullptr;
  if (results == nullptr || at.node.span.first < results->span.first || at.node.span.last > results->span.last) return nullptr;
  bool is_own = true;
  for (const SyntaxNode* around = at.node.parent; around != results; around = around->parent)
    if (const SyntaxNode* const select = around->is(NodeKind::select) ? around : around->child(NodeKind::select))
      is_own &= at.is_from_outside(*select);
  return is_own ? root.child(NodeKind::target) : nullptr;
}

bool is_returned_null_test(const BugSite& at) { return returned_from(at) != nullptr && is_tested_for_null(at); }

bool is_returned_as_first_column(const BugSite& at) {
  const SyntaxNode* const target = returned_from(at);
  const Table* const table = target != nullptr ? at.table(*target) : nullptr;
  const Column* const own = table != nullptr ? table->find_column(at.s.name(at.node.token)) : nullptr;
  if (own == nullptr || is_tested_for_null(at)) return false;
  const Column& first = table->columns.front();
  const SyntaxNode& user = at.user();
  if (user.is(NodeKind::result)) return first.affinity == Affinity::real && own->affinity != Affinity::real;
  return at.is_compared() && !compare_alike(*own, first);
}

void restate_declaration(const BugSite& at, Edits& edits) {
  if (at.user().is(NodeKind::result)) return hide_declaration(at, edits);
  compare_as(at, *at.table(*returned_from(at))->find_column(at.s.name(at.node.token)), edits);
}

bool returns_all_as_real(const BugSite& at) {
  const Table* const table =
      at.node.parent->parent->is(NodeKind::change) ? at.table(*at.node.parent->parent->child(NodeKind::target)) : nullptr;
  return table != nullptr && table->columns.front().affinity == Affinity::real;
}

void list_columns(const BugSite& at, Edits& edits) {
  std::string list;
  for (const Column& column : at.table(*at.node.parent->parent->child(NodeKind::target))->columns) {
    const std::string name = quote_name(column.name);
    list += list.empty() ? " " : ", ";
    if (column.affinity != Affinity::real) list.append("ifnull(").append(name).append(", NULL) AS ");
    list += name;
  }
  edits.replace(at.s.tokens[at.node.span.last - 1].offset, at.s.tokens[at.node.span.last - 1].end(), list);
}

// Changes.

/// SQLite changes each row as it finds it, so a subquery that runs late sees that. With a LIMIT it finds all rows first.
bool changes_temporary_that_it_reads(const BugSite& at) {
  const SyntaxNode& last = *at.node.children.back();
  return at.node.parent == nullptr && at.node.child(NodeKind::query) == nullptr && at.node.child(NodeKind::from) == nullptr &&
         last.is(NodeKind::where) &&
         at.has(at.node, [&](const SyntaxNode& one) { return one.is_relation() && at.names_temporary(one); }) &&
         at.names_temporary(*at.node.child(NodeKind::target));
}

void find_rows_first(const BugSite& at, Edits& edits) { at.wrap(*at.node.children.back(), "", " LIMIT -1", edits); }

/// SQLite does not copy the value, and frees a long one before a trigger has read it.
bool assigns_selected_value(const BugSite& at) {
  const SyntaxNode& change = *at.node.parent;
  const SyntaxNode* const rows = change.child(NodeKind::query);
  return rows != nullptr && rows->child(NodeKind::select) != nullptr &&
         at.node.children.back()->unwrapped().is(NodeKind::column) &&
         !at.schema.triggers_of(at.s.name(change.child(NodeKind::target)->token)).empty();
}

void copy_value(const BugSite& at, Edits& edits) { at.wrap(*at.node.children.back(), "(SELECT ", ")", edits); }

struct SqliteBug {
  std::string_view name;
  int first_minor, fixed_minor;  // of SQLite 3; the second is known not to have it
  Optimizations optimizations = 0;
  NodeKind kind = NodeKind::definition;
  bool (*has_form)(const BugSite&) = nullptr;  // is asked of each node of that kind; nullptr: any statement may meet the bug
  void (*rewrite)(const BugSite&, Edits&) = nullptr;

  bool is_in_library() const {
    const int running = sqlite3_libversion_number() / 1000 % 1000;
    return first_minor <= running && running < fixed_minor;
  }
};

constexpr int any_minor = 1000;
constexpr SqliteBug sqlite_bugs[] = {
    {"a Bloom filter ignores the collation", 40, any_minor, optimization::bloom_filters},
    // Later versions have the right count, as a sum that is too deep for many arms.
    {"count(*) of a compound ignores DISTINCT", 40, any_minor, optimization::count_of_view},
    {"an implied equality has another collation", 40, 54, optimization::transitivity},
    {"an indexed expression is that of another row", 40, 54, optimization::indexed_expressions},
    {"a recursion counts as sorted", 47, 54, optimization::order_of_subquery},
    {"EXISTS as a join repeats rows", 51, 54, optimization::exists_as_join},

    {"a reduced RIGHT JOIN loses rows", 43, 51, optimization::join_reduction, NodeKind::join, is_right_join},
    {"an unused join cancels ORDER BY", 40, 51, optimization::unused_joins, NodeKind::source, is_left_joined_temporary},
    {"a LEFT JOIN clears a subquery", 40, 45, optimization::flattening, NodeKind::select, is_subquery_beside_temporary},
    {"a moving min() ignores its FILTER", 40, 51, optimization::window_inverses, NodeKind::call, is_filtered_moving_extreme},
    {"DISTINCT with 64 sort keys loses a value", 40, 45, optimization::distinct, NodeKind::order_by, has_very_many_terms},
    {"an equal constant has another type", 40, 51, optimization::constant_propagation, NodeKind::where,
     computes_with_equated_result},
    {"a pushed-down text counts as JSON", 40, 45, optimization::push_down, NodeKind::call, quotes_json_in_condition},

    {"UNION ALL loses a WHERE", 40, 54, 0, NodeKind::select, is_later_arm_with_right_join, nest_arm},
    {"a false ON empties a RIGHT JOIN", 40, 45, 0, NodeKind::on, is_on_before_right_join, test_for_each_row},
    {"a function finds no partners", 40, 45, 0, NodeKind::table_call, is_function_in_right_join, nest_function},
    {"OFFSET keeps a DISTINCT value", 40, 54, 0, NodeKind::subquery, is_distinct_value_with_offset, nest_subquery},
    {"IN takes one row of a subquery", 40, 45, 0, NodeKind::in, is_list_of_one_subquery, unwrap_list},
    {"NOT NULL holds for no row", 40, 46, 0, NodeKind::column, is_null_test_beside_aggregate, hide_declaration},
    {"RETURNING borrows NOT NULL", 40, 45, 0, NodeKind::column, is_returned_null_test, hide_declaration},
    {"RETURNING borrows a type", 40, 45, 0, NodeKind::column, is_returned_as_first_column, restate_declaration},
    {"RETURNING * borrows REAL", 40, 45, 0, NodeKind::star, returns_all_as_real, list_columns},
    {"a merged column has no type", 40, 54, 0, NodeKind::column, is_compared_merged_column, compare_as_declared},
    {"a second USING has no type", 40, 51, 0, NodeKind::table, joins_unlike_merged_column, refuse_using},
    {"USING matches a missing row", 40, 51, 0, NodeKind::table, is_optional_temporary_before_using, materialize_table},
    {"a partial index proves a later ON", 40, 51, 0, NodeKind::on, is_on_behind_right_joined_temporary, hide_filters},
    {"an outer aggregate is read early", 40, 45, 0, NodeKind::call, is_outer_aggregate_in_from, refuse_aggregate},
    {"a position has 32 bits", 40, 51, 0, NodeKind::literal, is_huge_position, clamp_position},
    {"a row loses its collations", 40, 54, 0, NodeKind::column, is_collated_beside_row_subquery, state_collation},
    {"a row with NULL ignores those of a list", 40, 54, 0, NodeKind::literal, is_in_collated_list, state_collation_of_list},
    {"OR merges two collations", 40, 54, 0, NodeKind::disjunction, compares_both_ways, add_third_operand},
    {"WHERE sees its own change", 40, 54, 0, NodeKind::change, changes_temporary_that_it_reads, find_rows_first},
    {"a trigger of an upsert reads a freed value", 40, 46, 0, NodeKind::assignment, assigns_selected_value, copy_value},
};

/// The bugs of the running library.
struct PresentBugs {
  PresentBugs() {
    for (const SqliteBug& bug : sqlite_bugs) {
      if (!bug.is_in_library()) continue;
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

/// The keywords spare long lists of VALUES their tree.
bool may_have_bug(const ParsedStatement& s) {
  const bool has_keyword =
      s.contains(s.all(), "SELECT") || s.contains(s.all(), "JOIN") || !s.head.dml.returning.empty() || !s.head.dml.set.empty();
  return has_keyword && s.tree().root() != nullptr && !s.tree().root()->is_expression();
}

}  // namespace

Optimizations unsafe_optimizations(const ParsedStatement& s, const Schema& schema, const IsTemporary& is_temporary) {
  const std::vector<SqliteBug>& bugs = present_bugs().unoptimized;
  if (bugs.empty() || !may_have_bug(s)) return 0;
  Optimizations unsafe = 0;
  for (const SyntaxNode& node : s.tree().nodes())
    for (const SqliteBug& bug : bugs)
      if (node.is(bug.kind) && bug.has_form({s, node, schema, is_temporary})) unsafe |= bug.optimizations;
  return unsafe;
}

/// Beside a flattened RIGHT JOIN it says that an ON refers to tables on its right.
Optimizations refusing_optimizations() { return sqlite3_libversion_number() < 3'054'000 ? optimization::flattening : 0; }

void turn_off(sqlite3* db, Optimizations unsafe) {
  sqlite3_test_control(SQLITE_TESTCTRL_OPTIMIZATIONS, db, present_bugs().never_safe | unsafe);
}

void avoid_sqlite_bugs(const ParsedStatement& s, const Schema& schema, Edits& edits, const IsTemporary& is_temporary) {
  const std::vector<SqliteBug>& bugs = present_bugs().rewritten;
  if (bugs.empty() || !may_have_bug(s)) return;
  size_t rewritten_end = 0;  // of the last such node
  for (const SyntaxNode& node : s.tree().nodes()) {
    const BugSite at{s, node, schema, is_temporary};
    for (const SqliteBug& bug : bugs) {
      if (!node.is(bug.kind) || !bug.has_form(at)) continue;
      bug.rewrite(at, edits);
      rewritten_end = node.span.last;
    }
    if (node.is(NodeKind::result) && node.token == SyntaxNode::no_token && rewritten_end > node.span.first)
      at.wrap(node, "", " AS " + quote_name(node[0].is(NodeKind::column) ? s.name(node[0].token) : s.cut(node.span)), edits);
  }
}

std::vector<std::string_view> known_sqlite_bugs() {
  std::vector<std::string_view> names;
  for (const SqliteBug& bug : sqlite_bugs) names.push_back(bug.name);
  return names;
}

}  // namespace ddb::sql
