// What the tables of SQLite's bugs (sqlite_bugs.hpp) are made of. Each bugs_of_*.cpp has one, with its forms and remedies.
#pragma once

#include <algorithm>
#include <optional>
#include <span>
#include <string>

#include "sql/bind/resolver.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/rewrite/sqlite_bugs.hpp"
#include "sql/tree/pattern.hpp"

namespace ddb::sql::bugs {

/// The bits of SQLITE_TESTCTRL_OPTIMIZATIONS, which are not in sqlite3.h.
namespace optimization {
constexpr Optimizations flattening = 0x1, window_inverses = 0x2, distinct = 0x10, transitivity = 0x80, unused_joins = 0x100,
                        count_of_view = 0x200, push_down = 0x1000, join_reduction = 0x2000, constant_propagation = 0x8000,
                        bloom_filters = 0x8'0000, indexed_expressions = 0x100'0000, coroutines = 0x200'0000,
                        unused_columns = 0x400'0000, order_of_subquery = 0x1000'0000, exists_as_join = 0x4000'0000;
}  // namespace optimization

/// A node of a statement, which may have the form of a bug.
struct BugSite {
  const ParsedStatement& s;
  const SyntaxNode& node;
  const Schema& schema;
  const IsTemporary& is_temporary;
  Resolver& names;
  bool is_translated;

  bool has(const SyntaxNode& within, const std::function<bool(const SyntaxNode&)>& test) const {
    return s.tree().may_have(within.span, test);
  }
  bool calls(const SyntaxNode& one, std::initializer_list<std::string_view> functions) const {
    return one.is(NodeKind::call) && s.is_any(one.token, functions);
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
  BugSite beside(const SyntaxNode& other) const { return {s, other, schema, is_temporary, names, is_translated}; }
  /// Of a table, target, subquery, query or arm of a query. Empty: they are not all known, as those of a function.
  std::span<const SourceColumn> columns_of(const SyntaxNode& relation) const {
    const ColumnList& list = names.columns().of(relation);
    return list.is_whole ? std::span{list.columns} : std::span<const SourceColumn>{};
  }
  /// nullopt: the relation has no column of this name.
  std::optional<ComparisonTraits> column_of(const SyntaxNode& relation, std::string_view name) const {
    for (const SourceColumn& one : columns_of(relation))
      if (same_name(one.heading, name)) return one.traits;
    return std::nullopt;
  }
  /// The columns of this name in the sources of a FROM, which may be null.
  std::vector<ComparisonTraits> columns_in(const SyntaxNode* from, std::string_view name) const {
    std::vector<ComparisonTraits> found;
    for (size_t i = 0; from != nullptr && i < from->children.size(); i += 2)
      if (const auto one = column_of((*from)[i][0], name)) found.push_back(*one);
    return found;
  }
  /// The column that the node names; nullopt: it names none, or that is not known.
  std::optional<ComparisonTraits> column() const {
    const auto named = node.is(NodeKind::column) ? names.likely_column(node) : std::nullopt;
    return named ? std::optional{named->traits} : std::nullopt;
  }
  ComparisonTraits traits(const SyntaxNode& expression) const { return names.columns().traits(expression); }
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
};

/// Puts the node into the first hole of the pattern, and the others into the next ones.
template <build::Example example>
void wrap_in(const SyntaxNode& node, Replacements& changes, const auto&... others) {
  changes.wrap(node, [=](const Subtree& own) { return build::fill<example>(own, others...); });
}

/// Empty for BINARY, and for a column that is not known.
std::string_view declared_collation(const std::optional<ComparisonTraits>& column);
bool compare_alike(const ComparisonTraits& one, const ComparisonTraits& other);
bool collate_alike(const ComparisonTraits& one, const ComparisonTraits& other);
Subtree null_with(Affinity affinity);
/// A subquery has the value of its first row and the affinity of its last arm. A CAST of the value itself would convert it.
void compare_as(const BugSite& at, const ComparisonTraits& column, Replacements& changes);
/// Makes a subquery of the node, a table, function or subquery in FROM. `clauses`: those of the new query, but for its results and FROM.
void nest_source(const BugSite& at, const build::Select& clauses, Replacements& changes);
/// Adds LIMIT -1 to a query or change that has no LIMIT.
void add_endless_limit(const SyntaxNode& statement, Replacements& changes);
std::string wrong_answer_to(const std::string& form);
/// An expression that fails, for a form without a remedy.
Subtree refusal_of_form(const std::string& form);
/// Keeps the planner from looking into the node, a condition.
void hide_condition(const BugSite& at, Replacements& changes);

constexpr int any_minor = 1000;

struct SqliteBug {
  std::string_view name;
  int first_minor, fixed_minor;  // of SQLite 3; the second is known not to have it
  Optimizations optimizations = 0;
  NodeKind kind = NodeKind::definition;
  bool (*has_form)(const BugSite&) = nullptr;  // is asked of each node of that kind; nullptr: any statement may meet the bug
  void (*rewrite)(const BugSite&, Replacements&) = nullptr;
};

extern const std::span<const SqliteBug> of_changes, of_collations, of_compounds, of_effects, of_joins, of_positions,
    of_subqueries;

}  // namespace ddb::sql::bugs
