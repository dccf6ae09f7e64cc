// Binds the names of statements that read only one table. resolver.hpp does that for all others.
#pragma once

#include <optional>
#include <string>

#include "sql/parse/schema.hpp"
#include "sql/parse/syntax_tree.hpp"

namespace ddb::sql {

/// Borrows the statement and the table.
struct TableScope {
  const ParsedStatement& s;
  const Table& table;
  std::string label;  // its alias, or else its name

  /// The declared column that the node is, with or without the label; nullptr: it is anything else.
  const Column* column(const SyntaxNode& node) const;
};

/// One SELECT from one table, without WITH, WINDOW, the name of a schema or an index hint. Its expressions may have subqueries.
struct TableQuery : TableScope {
  const SyntaxNode& select;

  /// nullopt: the statement has another form, or reads a view or a full-text table.
  static std::optional<TableQuery> of(const ParsedStatement& s, const Schema& schema);

  const SyntaxNode& results() const { return select[0]; }
  /// From where to limit; nullptr: it has no such clause.
  const SyntaxNode* clause(NodeKind kind) const;
  bool is_distinct() const { return s.is(select.span.first + 1, "DISTINCT"); }
};

}  // namespace ddb::sql
