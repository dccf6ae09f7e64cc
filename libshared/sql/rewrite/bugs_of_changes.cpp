// SQLite's bugs in changes, and with the declarations of columns, mostly in RETURNING.
#include <set>

#include "sql/rewrite/bug_site.hpp"

namespace ddb::sql::bugs {

namespace {

bool is_tested_for_null(const BugSite& at) {
  const SyntaxNode& user = at.user();
  return user.is(NodeKind::null_test) ||
         (user.is(NodeKind::binary) && at.s.is(user.token, "IS") && at.s.is(user[1].unwrapped().token, "NULL"));
}

/// A call has no affinity, collation or NOT NULL.
Subtree without_declaration(const Subtree& column) { return build::fill<"ifnull(_1, NULL)">(column); }

void hide_declaration(const BugSite& at, Replacements& changes) { changes.wrap(at.node, without_declaration); }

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
  return at.names.is_free_in(at.node, *results) ? root.child(NodeKind::target) : nullptr;
}

bool is_returned_null_test(const BugSite& at) { return returned_from(at) != nullptr && is_tested_for_null(at); }

/// nullopt: the node is no such column.
std::optional<ComparisonTraits> returned_column(const BugSite& at) {
  const SyntaxNode* const target = returned_from(at);
  if (target == nullptr || is_tested_for_null(at) || at.columns_of(*target).empty()) return std::nullopt;
  const auto column = at.column_of(*target, at.s.name(at.node.token));
  return !column && is_rowid_name(at.s.name(at.node.token)) ? ComparisonTraits::of(Affinity::integer) : column;
}

/// The outermost expression that has the affinity of the node.
BugSite with_same_affinity(const BugSite& at) {
  const SyntaxNode& user = at.user();
  const bool is_field = user.is(NodeKind::row) && !(user.parent->is(NodeKind::in) && &user != user.parent->children.front());
  return user.is(NodeKind::collate) || is_field ? with_same_affinity(at.beside(user)) : at;
}

bool is_whole_result(const BugSite& at) { return at.user().is(NodeKind::result) && at.enclosing(NodeKind::select) == nullptr; }

/// The result of a subquery may be compared further out.
bool affinity_counts(const BugSite& at) {
  const BugSite whole = with_same_affinity(at);
  return whole.user().is(NodeKind::result) ? at.enclosing(NodeKind::select) != nullptr : whole.is_compared();
}

bool only_collation_counts(const BugSite& at) {
  const SyntaxNode& user = at.user();
  if (user.is(NodeKind::call)) return at.calls(user, {"nullif", "min", "max"});
  const bool passes_on = user.is(NodeKind::cast) || (user.is(NodeKind::unary) && at.s.symbol(user.token, "+"));
  return passes_on && at.beside(user).is_compared();
}

/// CASE and BETWEEN keep their subject in a register, which loses its affinity.
bool is_subject(const BugSite& at) {
  const BugSite whole = with_same_affinity(at);
  const SyntaxNode& user = whole.user();
  return (user.is(NodeKind::cases) || user.is(NodeKind::between)) && whole.is_compared() &&
         at.node.span.last <= user[0].span.last;
}

bool is_returned_subject(const BugSite& at) { return returned_column(at) && is_subject(at); }

bool is_real(const ComparisonTraits& column) { return column.affinity == Affinity::real; }

bool is_returned_as_first_column(const BugSite& at) {
  const auto own = returned_column(at);
  if (!own) return false;
  const ComparisonTraits& first = at.columns_of(*returned_from(at)).front().traits;
  const bool becomes_real = at.user().is(NodeKind::result) && is_real(first) && !is_real(*own);
  if (becomes_real || is_subject(at)) return true;
  if (affinity_counts(at)) return !compare_alike(*own, first);
  return only_collation_counts(at) && !collate_alike(*own, first) && !is_real(*own);
}

void restate_declaration(const BugSite& at, Replacements& changes) {
  if (is_whole_result(at)) return hide_declaration(at, changes);
  compare_as(at, *returned_column(at), changes);
}

/// A REAL that is whole is stored as an integer, and would be returned so.
bool is_returned_real(const BugSite& at) {
  const auto own = at.is_translated ? std::nullopt : returned_column(at);
  return own && is_real(*own) && at.enclosing(NodeKind::select) == nullptr && !affinity_counts(at);
}

bool is_real_in_returned_expression(const BugSite& at) { return is_returned_real(at) && !at.user().is(NodeKind::result); }

/// Texts and blobs sort behind all numbers.
Subtree as_real(const Subtree& column) { return build::fill<"iif(+_1 < '', _1 * 1.0, _1)">(column); }

void make_real(const BugSite& at, Replacements& changes) { changes.wrap(at.node, as_real); }

bool returns_all_with_real(const BugSite& at) {
  const SyntaxNode& change = *at.node.parent->parent;
  return change.is(NodeKind::change) &&
         std::ranges::any_of(at.columns_of(*change.child(NodeKind::target)), is_real, &SourceColumn::traits);
}

void list_columns(const BugSite& at, Replacements& changes) {
  const std::span<const SourceColumn> all = at.columns_of(*at.node.parent->parent->child(NodeKind::target));
  build::Subtrees list;
  for (const SourceColumn& column : all) {
    const Subtree value = build::column({}, column.heading);
    if (is_real(all.front().traits) == is_real(column.traits)) list.push_back(build::result(value));
    else list.push_back(build::result(is_real(column.traits) ? as_real(value) : without_declaration(value), column.heading));
  }
  if (at.node.span.last == at.node.span.first + 1) changes.replace_by_list(at.node, std::move(list));  // SQLite refuses t.* here
}

/// SQLite changes each row as it finds it, so a subquery that runs late sees that. With a LIMIT it finds all rows first.
bool changes_temporary_that_it_reads(const BugSite& at) {
  const SyntaxNode& last = *at.node.children.back();
  return at.node.parent == nullptr && at.node.child(NodeKind::query) == nullptr && at.node.child(NodeKind::from) == nullptr &&
         last.is(NodeKind::where) &&
         at.has(at.node, [&](const SyntaxNode& one) { return one.is_relation() && at.names_temporary(one); }) &&
         at.names_temporary(*at.node.child(NodeKind::target));
}

void find_rows_first(const BugSite& at, Replacements& changes) { add_endless_limit(at.node, changes); }

/// SQLite does not copy the value, and frees a long one before a trigger has read it.
bool assigns_selected_value(const BugSite& at) {
  const SyntaxNode& change = *at.node.parent;
  const SyntaxNode* const rows = change.child(NodeKind::query);
  return rows != nullptr && rows->child(NodeKind::select) != nullptr &&
         at.node.children.back()->unwrapped().is(NodeKind::column) &&
         !at.schema.triggers_and_rules_of(at.s.name(change.child(NodeKind::target)->token)).empty();
}

void copy_value(const BugSite& at, Replacements& changes) { wrap_in<"(SELECT _1)">(*at.node.children.back(), changes); }

/// A whole one would be copied as an integer.
bool is_excluded_real(const BugSite& at) {
  const bool may_be =
      at.is_temporary && at.node.token > at.node.span.first && same_name(at.s.name(at.node.token - 2), "excluded");
  const SyntaxNode* const change = may_be && !at.is_translated ? at.enclosing(NodeKind::change) : nullptr;
  if (change == nullptr || !at.names_temporary(*change->child(NodeKind::target))) return false;
  const auto column = at.column_of(*change->child(NodeKind::target), at.s.name(at.node.token));
  return column && is_real(*column) && (!at.user().is_expression() || !at.is_compared());
}

/// Each ON CONFLICT with the key of an earlier one. It never applies, but makes REPLACE damage the key's index.
std::vector<TokenSpan> repeated_conflict_clauses(const BugSite& at) {
  std::vector<TokenSpan> out;
  std::set<std::set<std::string>> keys;
  for (const SyntaxNode* const key : at.node.children) {
    if (!key->is(NodeKind::order_by) || !at.s.is(key->span.first - 2, "CONFLICT")) continue;
    const size_t action = find_word(at.s, {key->span.last + 1, at.node.span.last}, "DO");
    std::set terms{std::string{at.s.cut({key->span.last, action})}};  // its WHERE
    for (const SyntaxNode* const term : key->children)
      terms.insert((*term)[0].is(NodeKind::column) ? to_lower(at.s.name((*term)[0].token)) : std::string{at.s.cut(term->span)});
    const TokenSpan rest{action, at.node.span.last};
    if (!keys.insert(terms).second)
      out.push_back({key->span.first - 3, std::min(find_word(at.s, rest, "ON"), find_word(at.s, rest, "RETURNING"))});
  }
  return out;
}

bool repeats_conflict_clause(const BugSite& at) { return !repeated_conflict_clauses(at).empty(); }

void drop_repeated_clauses(const BugSite& at, Replacements& changes) {
  for (const TokenSpan clause : repeated_conflict_clauses(at)) changes.splice(at.node, clause);
}

/// With a LIMIT, SQLite would look for the rows in that part of WITH.
bool is_target_hidden_by_with(const BugSite& at) {
  const SyntaxNode* const with = at.node.parent->child(NodeKind::with);
  const auto hides = [&](const SyntaxNode* part) { return same_name(at.s.name(part->token), at.s.name(at.node.token)); };
  return with != nullptr && !at.s.symbol(at.node.token - 1, ".") && std::ranges::any_of(with->children, hides) &&
         at.names_temporary(at.node);
}

void qualify_target(const BugSite& at, Replacements& changes) { changes.qualify(at.node, "temp"); }

/// RETURNING has NULL in each unchanged column of a view that no trigger reads from NEW. Returns them all;
/// empty: the node is no INSTEAD OF UPDATE trigger.
build::Subtrees new_row_of_view(const BugSite& at) {
  if (at.is_translated || at.s.head.tag != "CREATE TRIGGER") return {};
  const TriggerHead trigger = parse_trigger(at.s);
  if (trigger.instead_of.empty() || trigger.event != StatementKind::update || trigger.body.empty()) return {};
  build::Subtrees list;
  const std::string view = at.s.name(trigger.table.last - 1);
  for (const SourceColumn& column : at.names.columns().of_name(view, at.is_temporary && at.is_temporary(view)).columns) {
    static constexpr std::string_view renamed[]{"rowid", "_rowid_", "oid", "true", "false"};  // SQLite may call these otherwise
    if (column.heading.contains('(') || std::ranges::count(renamed, std::string_view{to_lower(column.heading)}) > 0) continue;
    list.push_back(build::column("new", column.heading));
  }
  return list;
}

bool updates_view(const BugSite& at) { return !new_row_of_view(at).empty(); }
void read_new_row(const BugSite& at, Replacements& changes) {
  changes.add_before(at.node[at.node[0].is_expression() ? 1 : 0], build::fill<"SELECT _1 WHERE 0">(new_row_of_view(at)));
}

constexpr SqliteBug table_of_changes[] = {
    {"NOT NULL holds for no row", 40, 46, 0, NodeKind::column, is_null_test_beside_aggregate, hide_declaration},
    {"RETURNING borrows NOT NULL", 40, 45, 0, NodeKind::column, is_returned_null_test, hide_declaration},
    {"RETURNING borrows a type", 40, 45, 0, NodeKind::column, is_returned_as_first_column, restate_declaration},
    {"RETURNING borrows a type", 45, 54, 0, NodeKind::column, is_returned_subject, restate_declaration},
    {"RETURNING * borrows REAL", 40, 45, 0, NodeKind::star, returns_all_with_real, list_columns},
    {"RETURNING shows a whole REAL as an integer", 40, 45, 0, NodeKind::column, is_returned_real, make_real},
    {"RETURNING shows a whole REAL as an integer", 45, any_minor, 0, NodeKind::column, is_real_in_returned_expression, make_real},
    {"WHERE sees its own change", 40, 54, 0, NodeKind::change, changes_temporary_that_it_reads, find_rows_first},
    {"a trigger of an upsert reads a freed value", 40, 46, 0, NodeKind::assignment, assigns_selected_value, copy_value},
    {"excluded has a whole REAL as an integer", 40, 54, 0, NodeKind::column, is_excluded_real, make_real},
    {"a repeated ON CONFLICT damages an index", 40, 46, 0, NodeKind::change, repeats_conflict_clause, drop_repeated_clauses},
    {"WITH hides the target of a limited change", 40, any_minor, 0, NodeKind::target, is_target_hidden_by_with, qualify_target},
    {"RETURNING lacks the unchanged columns of a view", 40, 45, 0, NodeKind::definition, updates_view, read_new_row},
};

}  // namespace

constinit const std::span<const SqliteBug> of_changes{table_of_changes};

}  // namespace ddb::sql::bugs
