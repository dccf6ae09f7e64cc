#include "sql/parse/sqlite_bugs.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <string>
#include <utility>

#include "sql/parse/declared_columns.hpp"
#include "sql/parse/sqlite_error.hpp"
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
  DeclaredColumns& declared;
  bool is_translated;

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
  BugSite beside(const SyntaxNode& other) const { return {s, other, schema, is_temporary, declared, is_translated}; }
  /// The columns of this name in the sources of a FROM, which may be null.
  std::vector<const Column*> columns_in(const SyntaxNode* from, std::string_view name) const {
    std::vector<const Column*> found;
    for (size_t i = 0; from != nullptr && i < from->children.size(); i += 2)
      if (const Column* const one = declared.find((*from)[i][0], name)) found.push_back(one);
    return found;
  }
  /// The column that the node names; nullptr: it names none, or that is not known.
  const Column* column() const { return node.is(NodeKind::column) ? declared.named_by(node) : nullptr; }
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

std::string null_with(Affinity affinity) {
  static constexpr const char* types[]{"BLOB", "TEXT", "NUMERIC", "INTEGER", "REAL"};
  return std::string{"CAST(NULL AS "} + types[std::to_underlying(affinity)] + ")";
}

/// A subquery has the value of its first row and the affinity of its last arm. A CAST of the value itself would convert it.
void compare_as(const BugSite& at, const Column& column, Edits& edits) {
  const std::string last = null_with(std::min(column.affinity, Affinity::numeric));
  at.wrap(at.node, "((SELECT ", " UNION ALL SELECT " + last + ")" + declared_collation(&column) + ")", edits);
}

/// Makes a subquery of the node, a table, function or subquery in FROM.
void nest_source(const BugSite& at, const std::string& clauses, Edits& edits) {
  const bool has_alias = at.node.parent->token != SyntaxNode::no_token || at.node.is(NodeKind::subquery);
  at.wrap(at.node, "(SELECT * FROM ", clauses + (has_alias ? ")" : ") AS " + quote_name(at.s.name(at.node.token))), edits);
}

std::string wrong_answer_to(const std::string& form) {
  return "SQLite " + std::string{sqlite3_libversion()} + " answers " + form + " wrongly: use SQLite 3.54";
}

/// An expression that fails, for a form without a remedy.
std::string refusal_of_form(const std::string& form) { return "raise_error('" + wrong_answer_to(form) + "', '0A000')"; }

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

/// A column that a FULL JOIN has merged is a coalesce() without affinity and collation. Only such a name can be in two tables.
bool is_compared_merged_column(const BugSite& at) {
  const SyntaxNode* const select = at.node.token == at.node.span.first ? at.enclosing(NodeKind::select) : nullptr;
  const SyntaxNode* const from = select != nullptr ? select->child(NodeKind::from) : nullptr;
  return from != nullptr &&
         std::ranges::any_of(from->children, [](const SyntaxNode* one) { return one->keeps_left && one->keeps_right; }) &&
         at.is_compared() && at.columns_in(from, at.s.name(at.node.token)).size() > 1 && !compare_alike(*at.column(), Column{});
}

void compare_as_declared(const BugSite& at, Edits& edits) { compare_as(at, *at.column(), edits); }

/// Beside any RIGHT JOIN, so is the left side of a second USING.
bool joins_unlike_merged_column(const BugSite& at) {
  if (at.node.parent == nullptr || !at.node.parent->is(NodeKind::source)) return false;
  const SyntaxNode &source = *at.node.parent, &from = *source.parent;
  const bool may_be = has_right_join(from) && from.children.size() > 4 && source.span.first >= from[4].span.first;
  return may_be && std::ranges::any_of(at.declared.of(at.node), [&](const Column& column) {
           const auto all = at.columns_in(&from, column.name);
           return all.size() > 2 && joins_by(at.s, source, column.name) && !compare_alike(*all.front(), column) &&
                  !compare_alike(*all.front(), Column{});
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
      return source.child(NodeKind::names) != nullptr && joins_by(at.s, source, at.s.name(name->token));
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

// Positions, of which only the lower 32 bits would count.

constexpr int64_t position_max = 1'000'000'000;  // no text or array is longer
constexpr size_t position_digits = 10;

/// The JSON path with position_max in the place of each larger index.
std::string with_short_indexes(std::string_view path) {
  std::string out;
  const bool digits_are_index = sqlite3_libversion_number() < 3'045'000;  // behind ->; later they may be a label
  bool is_in_label = false;
  for (size_t at = 0; at < path.size(); ++at) {
    is_in_label = is_in_label != (path[at] == '"');
    const bool begins_index = !is_in_label && ((at == 0 && digits_are_index) || out.ends_with('[') || out.ends_with("[#-"));
    const size_t end = begins_index ? std::min(path.find_first_not_of("0123456789", at), path.size()) : at;
    const bool is_long = end > at && end - std::min(path.find_first_not_of('0', at), end) >= position_digits;
    if (is_long) out += std::to_string(position_max), at = end - 1;
    else out += path[at];
  }
  return out;
}

void give_position(sqlite3_context* context, int, sqlite3_value** arguments) {
  if (sqlite3_value_type(arguments[0]) == SQLITE_NULL) return;
  sqlite3_result_int64(context, std::clamp<int64_t>(sqlite3_value_int64(arguments[0]), -position_max, position_max));
}

/// With a length, a start far outside of the text may still reach into it.
void give_start(sqlite3_context* context, int count, sqlite3_value** arguments) {
  const int64_t start = sqlite3_value_int64(arguments[0]);
  if (start >= INT32_MIN && start <= INT32_MAX) return give_position(context, count, arguments);
  set_error(context, {SqlState::feature_not_supported, wrong_answer_to("substr() from a position beyond 32 bits")});
}

void give_path(sqlite3_context* context, int count, sqlite3_value** arguments) {
  if (sqlite3_value_type(arguments[0]) == SQLITE_INTEGER) return give_position(context, count, arguments);
  if (sqlite3_value_type(arguments[0]) != SQLITE_TEXT) return sqlite3_result_value(context, arguments[0]);
  const std::string path = with_short_indexes(reinterpret_cast<const char*>(sqlite3_value_text(arguments[0])));
  sqlite3_result_text64(context, path.data(), path.size(), SQLITE_TRANSIENT, SQLITE_UTF8);
}

bool is_short_position(const BugSite& at, const SyntaxNode& position) {
  const SyntaxNode& value = position.unwrapped();
  if (value.is(NodeKind::literal)) {
    const Token& token = at.s.tokens[value.token];
    if (token.kind != TokenKind::string) return token.kind == TokenKind::integer && token.size < position_digits;
    return with_short_indexes(at.s.name(value.token)) == at.s.name(value.token);
  }
  const bool adds = (value.is(NodeKind::unary) || value.is(NodeKind::binary)) && at.s.is_any(value.token, {"+", "-"});
  if (!adds) return at.calls(value, {"instr", "length"});
  return std::ranges::all_of(value.children, [&](const SyntaxNode* one) { return is_short_position(at, *one); });
}

/// The function that has to bound this operand of the node; empty: it needs none.
std::string_view bound_of_operand(const BugSite& at, size_t place) {
  const auto is = [&](std::initializer_list<std::string_view> names) { return at.s.is_any(at.node.token, names); };
  std::string_view function;
  if (is({"substr", "substring", "round"})) function = place == 1 && at.node.children.size() == 3 ? "$start" : "$position";
  if (is({"->", "->>", "json_extract", "json_remove", "json_type", "json_array_length", "json_each", "json_tree", "jsonb_extract",
          "jsonb_remove"}) ||
      (place % 2 == 1 && is({"json_set", "json_insert", "json_replace", "jsonb_set", "jsonb_insert", "jsonb_replace"})))
    function = "$path";
  const SyntaxNode& operand = at.node[place];
  return function.empty() || !operand.is_expression() || is_short_position(at, operand) ? "" : function;
}

/// It only names an index, by the same words.
bool is_in_conflict_target(const BugSite& at) {
  const SyntaxNode& clause = at.node.clause();
  if (clause.is(NodeKind::where)) return at.s.is(clause.span.last, "DO");
  return clause.is(NodeKind::sort_term) && at.s.is(clause.parent->span.first - 2, "CONFLICT");
}

bool may_take_huge_position(const BugSite& at) {
  for (size_t place = 1; !at.is_translated && place < at.node.children.size(); ++place)
    if (!bound_of_operand(at, place).empty()) return !is_in_conflict_target(at);
  return false;
}

bool may_round_to_huge_position(const BugSite& at) { return at.calls(at.node, {"round"}) && may_take_huge_position(at); }

/// The call opens behind the token before the operand, and so before the operand's own rewrites.
void bound_positions(const BugSite& at, Edits& edits) {
  for (size_t place = 1; place < at.node.children.size(); ++place) {
    const std::string_view function = bound_of_operand(at, place);
    if (function.empty()) continue;
    const TokenSpan operand = at.node[place].span;
    const Token& before = at.s.tokens[operand.first - 1];
    edits.replace(before.offset, before.end(),
                  std::string{at.s.cut({operand.first - 1, operand.first})} + quote_name(function) + "(");
    edits.insert(at.s.tokens[operand.last - 1].end(), ")");
  }
}

// Compound queries.

bool are_unlike(Affinity one, Affinity other) { return std::min(one, Affinity::numeric) != std::min(other, Affinity::numeric); }

/// Whether an expression may give values that this affinity would turn from texts into numbers, or the other way.
bool may_be_converted(const BugSite& at, const SyntaxNode& expression, Affinity by) {
  const SyntaxNode& value = expression.unwrapped();
  const bool if_number = by == Affinity::text, if_text = !if_number;
  const auto any_from = [&](size_t first) {
    return std::any_of(value.children.begin() + static_cast<ptrdiff_t>(std::min(first, value.children.size())),
                       value.children.end(), [&](const SyntaxNode* one) {
                         const bool is_value = value.is(NodeKind::cases) ? one->is(NodeKind::outcome) : one->is_expression();
                         return is_value && may_be_converted(at, *one, by);
                       });
  };
  switch (value.kind) {
    case NodeKind::literal: {
      const TokenKind kind = at.s.tokens[value.token].kind;
      if (kind == TokenKind::string) return if_text;
      return kind == TokenKind::parameter || (if_number && !at.s.is(value.token, "NULL"));
    }
    case NodeKind::call:
      if (at.calls(value, {"coalesce", "ifnull", "nullif", "min", "max", "iif"}))
        return any_from(at.calls(value, {"iif"}) ? 1 : 0);
      if (at.calls(value, {"count", "sum", "total", "avg", "abs", "round", "length"})) return if_number;
      return if_text || !at.calls(value, {"lower", "upper", "trim", "substr", "printf", "group_concat"});
    case NodeKind::cases:
    case NodeKind::outcome:
    case NodeKind::collate: return any_from(0);
    case NodeKind::unary: return at.s.symbol(value.token, "+") ? any_from(0) : if_number;
    case NodeKind::binary: return at.s.is_any(value.token, {"||", "->"}) ? if_text : if_number || at.s.symbol(value.token, "->>");
    case NodeKind::column:
    case NodeKind::cast:
    case NodeKind::subquery: return are_unlike(at.declared.of_expression(value).affinity, by);
    default: return if_number;
  }
}

bool may_convert_arm(const BugSite& at, const SyntaxNode& arm, size_t place, Affinity by) {
  if (arm.is(NodeKind::values))
    return std::ranges::any_of(arm.children, [&](const SyntaxNode* row) {
      return place < row->children.size() && may_be_converted(at, (*row)[place], by);
    });
  if (!arm.is(NodeKind::select)) return false;
  if (arm[0].child(NodeKind::star) == nullptr)
    return place < arm[0].children.size() && may_be_converted(at, arm[0][place][0], by);
  const std::span<const Column> own = at.declared.of(arm);
  return place < own.size() && are_unlike(own[place].affinity, by);
}

/// SQLite applies the affinity of the first arm to the values of all, so that '02' becomes 2. The remedy is an arm without rows before
/// them, which has none in such columns. Empty: the node needs none.
std::string untyped_first_arm(const BugSite& at) {
  const SyntaxNode* const around = at.node.parent;
  const std::span arms = std::span{at.node.children}.subspan(at.node.child(NodeKind::with) != nullptr ? 1 : 0);
  const bool is_compound = arms.size() > 1 && (arms[1]->is(NodeKind::select) || arms[1]->is(NodeKind::values));
  if (at.is_translated || !is_compound || around == nullptr || around->is(NodeKind::change)) return {};
  if (around->is(NodeKind::subquery) && (around->parent == nullptr || !around->parent->is(NodeKind::source))) return {};
  std::string results;
  bool converts = false;
  for (size_t place = 0; const Column& column : at.declared.of(*arms.front())) {
    if (column.collation != Collation::binary && declared_collation(&column).empty()) return {};  // its name is not known
    const auto differs = [&](const SyntaxNode* arm) { return may_convert_arm(at, *arm, place, column.affinity); };
    const bool has_none = column.affinity == Affinity::blob, loses = !has_none && std::ranges::any_of(arms.subspan(1), differs);
    converts |= loses;
    results += place++ == 0 ? " SELECT " : ", ";
    results += has_none ? "NULL" : null_with(loses ? Affinity::blob : column.affinity);
    results += declared_collation(&column) + " AS " + quote_name(column.name);
  }
  return converts ? results + " WHERE 0 UNION ALL " : "";
}

bool mixes_types(const BugSite& at) { return !untyped_first_arm(at).empty(); }
void add_untyped_arm(const BugSite& at, Edits& edits) { edits.insert(at.s.tokens[at.node.token].offset, untyped_first_arm(at)); }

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

/// nullptr: the node is no such column.
const Column* returned_column(const BugSite& at) {
  const SyntaxNode* const target = returned_from(at);
  return target != nullptr && !is_tested_for_null(at) ? at.declared.find(*target, at.s.name(at.node.token)) : nullptr;
}

bool is_real(const Column& column) { return column.affinity == Affinity::real; }

bool is_returned_as_first_column(const BugSite& at) {
  const Column* const own = returned_column(at);
  if (own == nullptr) return false;
  const Column& first = at.declared.of(*returned_from(at)).front();
  if (at.user().is(NodeKind::result)) return is_real(first) && !is_real(*own);
  return at.is_compared() && !compare_alike(*own, first);
}

void restate_declaration(const BugSite& at, Edits& edits) {
  if (at.user().is(NodeKind::result)) return hide_declaration(at, edits);
  compare_as(at, *returned_column(at), edits);
}

/// A REAL that is whole is stored as an integer, and would be returned so.
bool is_returned_real(const BugSite& at) {
  const Column* const own = at.is_translated ? nullptr : returned_column(at);
  return own != nullptr && is_real(*own) && at.enclosing(NodeKind::select) == nullptr &&
         (at.user().is(NodeKind::result) || !at.is_compared());
}

bool is_real_in_returned_expression(const BugSite& at) { return is_returned_real(at) && !at.user().is(NodeKind::result); }

/// With the column and a parenthesis behind it, this is its value as a REAL. Texts and blobs sort behind all numbers.
std::string before_real(const std::string& column) { return " iif(+" + column + " < '', " + column + " * 1.0, "; }

void return_as_real(const BugSite& at, Edits& edits) {
  at.wrap(at.node, before_real(quote_name(at.s.name(at.node.token))), ")", edits);
}

bool returns_all_with_real(const BugSite& at) {
  const SyntaxNode& change = *at.node.parent->parent;
  return change.is(NodeKind::change) && std::ranges::any_of(at.declared.of(*change.child(NodeKind::target)), is_real);
}

void list_columns(const BugSite& at, Edits& edits) {
  const std::span<const Column> all = at.declared.of(*at.node.parent->parent->child(NodeKind::target));
  std::string list;
  for (const Column& column : all) {
    const std::string name = quote_name(column.name);
    list += list.empty() ? " " : ", ";
    if (is_real(all.front()) && !is_real(column)) list.append("ifnull(").append(name).append(", NULL) AS ");
    if (!is_real(all.front()) && is_real(column)) list.append(before_real(name)).append(name).append(") AS ");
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
    {"RETURNING * borrows REAL", 40, 45, 0, NodeKind::star, returns_all_with_real, list_columns},
    {"RETURNING shows a whole REAL as an integer", 40, 45, 0, NodeKind::column, is_returned_real, return_as_real},
    {"RETURNING shows a whole REAL as an integer", 45, any_minor, 0, NodeKind::column, is_real_in_returned_expression,
     return_as_real},
    {"a compound converts to its first type", 40, 41, 0, NodeKind::query, mixes_types, add_untyped_arm},
    {"a merged column has no type", 40, 54, 0, NodeKind::column, is_compared_merged_column, compare_as_declared},
    {"a second USING has no type", 40, 51, 0, NodeKind::table, joins_unlike_merged_column, refuse_using},
    {"a second USING has no type", 40, 51, 0, NodeKind::subquery, joins_unlike_merged_column, refuse_using},
    {"USING matches a missing row", 40, 51, 0, NodeKind::table, is_optional_temporary_before_using, materialize_table},
    {"a partial index proves a later ON", 40, 51, 0, NodeKind::on, is_on_behind_right_joined_temporary, hide_filters},
    {"an outer aggregate is read early", 40, 45, 0, NodeKind::call, is_outer_aggregate_in_from, refuse_aggregate},
    {"a position has 32 bits", 40, 54, 0, NodeKind::call, may_take_huge_position, bound_positions},
    {"a position has 32 bits", 40, 54, 0, NodeKind::binary, may_take_huge_position, bound_positions},
    {"a position has 32 bits", 40, 54, 0, NodeKind::table_call, may_take_huge_position, bound_positions},
    {"a position has 32 bits", 54, any_minor, 0, NodeKind::call, may_round_to_huge_position, bound_positions},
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
                           !s.head.dml.set.empty() || may_compute_position(s);
  return has_keyword && s.tree().root() != nullptr && !s.tree().root()->is_expression();
}

}  // namespace

Optimizations unsafe_optimizations(const ParsedStatement& s, const Schema& schema, const IsTemporary& is_temporary) {
  const std::vector<SqliteBug>& bugs = present_bugs().unoptimized;
  if (bugs.empty() || !may_have_bug(s)) return 0;
  Optimizations unsafe = 0;
  DeclaredColumns declared{s, schema, nullptr};
  for (const SyntaxNode& node : s.tree().nodes())
    for (const SqliteBug& bug : bugs)
      if (node.is(bug.kind) && bug.has_form({s, node, schema, is_temporary, declared, false})) unsafe |= bug.optimizations;
  return unsafe;
}

/// Beside a flattened RIGHT JOIN it says that an ON refers to tables on its right.
Optimizations refusing_optimizations() { return sqlite3_libversion_number() < 3'054'000 ? optimization::flattening : 0; }

void turn_off(sqlite3* db, Optimizations unsafe) {
  sqlite3_test_control(SQLITE_TESTCTRL_OPTIMIZATIONS, db, present_bugs().never_safe | unsafe);
}

void avoid_sqlite_bugs(const ParsedStatement& s, const Schema& schema, Edits& edits, const StatementOrigin& origin) {
  const std::vector<SqliteBug>& bugs = present_bugs().rewritten;
  if (bugs.empty() || !may_have_bug(s)) return;
  DeclaredColumns declared{s, schema, origin.is_temporary ? origin.db : nullptr};
  size_t rewritten_end = 0;  // of the last such node
  for (const SyntaxNode& node : s.tree().nodes()) {
    const BugSite at{s, node, schema, origin.is_temporary, declared, origin.is_translated};
    for (const SqliteBug& bug : bugs) {
      if (!node.is(bug.kind) || !bug.has_form(at)) continue;
      bug.rewrite(at, edits);
      rewritten_end = node.span.last;
    }
    if (node.is(NodeKind::result) && node.token == SyntaxNode::no_token && rewritten_end > node.span.first)
      at.wrap(node, "", " AS " + quote_name(node[0].is(NodeKind::column) ? s.name(node[0].token) : s.cut(node.span)), edits);
  }
}

void add_remedy_functions(sqlite3* db) {
  const auto add = [&](const char* name, void (*function)(sqlite3_context*, int, sqlite3_value**)) {
    constexpr int flags = SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS;
    sqlite3_create_function_v2(db, name, 1, flags, nullptr, function, nullptr, nullptr, nullptr);
  };
  add("$position", give_position);
  add("$start", give_start);
  add("$path", give_path);
}

std::vector<std::string_view> known_sqlite_bugs() {
  std::vector<std::string_view> names;
  for (const SqliteBug& bug : sqlite_bugs) names.push_back(bug.name);
  return names;
}

}  // namespace ddb::sql
