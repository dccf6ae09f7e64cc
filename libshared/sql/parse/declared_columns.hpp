// Finds the affinity and the collation that SQLite gives a column of a statement, through subqueries, parts of WITH and views.
#pragma once

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"
#include "sql/parse/syntax_tree.hpp"

struct sqlite3;

namespace ddb::sql {

/// SQLite's rules for a declared type (Datatypes In SQLite, section 3.1).
Affinity affinity_of_type(std::string_view type);

/// Whether a column of a subquery has both 5 and 5.0, which its affinity must not convert into each other.
bool mixes_numbers(const Column& column);

/// A Column that is not stored has only that, its name, affinity and collation. Results live as long as this. Not thread-safe.
class DeclaredColumns {
 public:
  /// Borrows all three. `temporary`: the connection with the temporary objects; nullptr: there are none.
  DeclaredColumns(const ParsedStatement& s, const Schema& schema, sqlite3* temporary)
      : s_{s}, schema_{schema}, temporary_{temporary} {}
  DeclaredColumns(const DeclaredColumns&) = delete;
  DeclaredColumns& operator=(const DeclaredColumns&) = delete;

  /// Of a table, target, subquery, nested join, query or arm of a query. Empty: they are not known, as those of a function.
  std::span<const Column> of(const SyntaxNode& relation);
  /// nullptr: the relation has none of this name.
  const Column* find(const SyntaxNode& relation, std::string_view name);
  /// The one that a node of the kind `column` names in a FROM; nullptr: that is not known.
  const Column* named_by(const SyntaxNode& column);
  /// As a result of a subquery, without a name.
  Column of_expression(const SyntaxNode& expression);
  /// Of a table or view.
  std::span<const Column> of_name(const std::string& name, bool may_be_temporary);

 private:
  bool may_be_whole_real(const SyntaxNode& expression);
  void mark_mixed_numbers(const SyntaxNode& first, const SyntaxNode& arm, std::vector<Column>& columns);
  std::vector<Column> of_view(std::string_view create, bool is_temporary);
  std::vector<Column> of_temporary(const std::string& name);
  std::vector<Column> derive(const SyntaxNode& relation);
  std::vector<Column> of_results(const SyntaxNode& select);
  std::vector<Column> of_all_sources(const SyntaxNode& from);

  /// What a statement shares with its views.
  struct Shared {
    std::map<std::string, std::vector<Column>> views{}, temporary{};  // by name
    int depth = 0;
  };

  const ParsedStatement& s_;
  const Schema& schema_;
  sqlite3* const temporary_;
  std::map<const SyntaxNode*, std::vector<Column>> derived_;
  Shared own_;
  Shared* shared_ = &own_;
};

/// Whether USING or NATURAL joins the source by a column of this name, if it has one.
bool joins_by(const ParsedStatement& s, const SyntaxNode& source, std::string_view name);

}  // namespace ddb::sql
