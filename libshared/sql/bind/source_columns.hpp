// The columns that tables, views, subqueries and parts of WITH offer to a query, with their affinities and collations.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sql/bind/comparison_traits.hpp"
#include "sql/bind/query_blocks.hpp"

namespace ddb::sql {

struct SourceColumn {
  const Source* source = nullptr;
  std::string name{};  // by which a query certainly reads it; empty: it has none, or an earlier column has the same
  ComparisonTraits traits{};
  size_t position = 0;                     // in its source
  std::string heading{};                   // the name, or the text of the expression if that has none
  const SyntaxNode* expression = nullptr;  // of a result of a SELECT that is no star
};

struct ColumnList {
  std::vector<SourceColumn> columns{};
  bool is_whole = false;  // false: * would show further columns, which are not known
  /// False: there may be hidden columns beside them, or SQLite may compute them from both sides of a join.
  bool is_exact = true;
  /// False: SQLite may call a column by a name within its expression, as it calls likely(a) and VALUES (a) by a.
  bool has_certain_names = true;
  bool is_declared = false;  // they are a table's, and not derived from a query

  bool has_known_values() const { return is_whole && is_exact; }
  bool is_known() const { return has_known_values() && has_certain_names; }
};

/// True for the names that SQLite makes up: a:1 for a repeated one, and column2 for true and false.
inline bool may_be_generated_name(std::string_view name) {
  return name.contains(':') || equal_nocase(name.substr(0, 6), "column");
}

class Resolver;

/// A part of a Resolver, which it asks what the names in expressions mean. Results live as long as it does.
class SourceColumns {
 public:
  /// `outer`: that of the statement which reads this one as a view; nullptr: there is none.
  SourceColumns(const ParsedStatement& s, Resolver& resolver, SourceColumns* outer)
      : s_{s}, resolver_{resolver}, shared_{outer != nullptr ? outer->shared_ : own_} {}
  SourceColumns(const SourceColumns&) = delete;
  SourceColumns& operator=(const SourceColumns&) = delete;

  /// Of a table, target, subquery, query or arm of a query. Only those of a SELECT's stars have a source.
  const ColumnList& of(const SyntaxNode& relation);
  /// Of the temporary or else the stored table or view with this name.
  const ColumnList& of_name(const std::string& name, bool is_temporary);
  /// The names of a table-valued function's columns that are not hidden. Empty: they are not known.
  std::vector<std::string> shown_by_function(const SyntaxNode& call) const;
  /// What * stands for, or with a label t.*.
  ColumnList of_star(const Block& block, std::string_view label);
  ComparisonTraits traits(const SyntaxNode& expression);

  /// The name by which other queries read a result; empty: only its text names it.
  std::string name_of(const SyntaxNode& result) const;
  /// The names behind COLLATE outside subqueries, in lower case. SQLite passes one of them up to the whole expression.
  std::set<std::string> explicit_collations(const SyntaxNode& expression) const;

 private:
  void derive(const SyntaxNode& relation, ColumnList& list);
  ColumnList of_select(const SyntaxNode& select);
  ColumnList of_row(const SyntaxNode& row);
  void merge_arms(const SyntaxNode& query, ColumnList& list);
  void give_names(const SyntaxNode* given, ColumnList& list) const;
  ColumnList of_view(std::string_view create, bool is_temporary);
  ColumnList of_temporary(const std::string& name);
  bool may_be_whole_real(const SyntaxNode& expression);
  void mark_mixed_numbers(const SyntaxNode& first, const SyntaxNode& arm, ColumnList& list);

  /// What a statement shares with its views.
  struct Shared {
    std::map<std::string, ColumnList> stored{}, temporary{};  // by name
    int depth = 0;
  };

  const ParsedStatement& s_;
  Resolver& resolver_;
  std::map<const SyntaxNode*, ColumnList> derived_;  // never iterated
  Shared own_;
  Shared& shared_;
};

}  // namespace ddb::sql
