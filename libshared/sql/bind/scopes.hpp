// Which SELECTs and changes a name can refer to, by its place in the tree alone. None of this needs the schema.
#pragma once

#include <cstddef>
#include <vector>

#include "sql/parse/syntax_tree.hpp"

namespace ddb::sql {

/// A SELECT or a change whose sources a name can see.
struct EnclosingScope {
  const SyntaxNode* owner = nullptr;
  const SyntaxNode* clause = nullptr;  // of the owner, or the ORDER BY of its query: the name is within it
  /// False: SQLite may look elsewhere. A part of WITH sees the scopes of the place where it is read, and a join in parentheses may
  /// become a subquery.
  bool is_certain = true;
};

/// From the inside out. A subquery in FROM does not see the sources beside it, nor does the source of an INSERT see its target.
std::vector<EnclosingScope> scopes_around(const SyntaxNode& node);

/// The SELECT in one of whose clauses the node is; nullptr: there is none.
const SyntaxNode* select_around(const SyntaxNode& node);

/// The source of a SELECT that the qualifier of a column means; nullptr: it means something else, such as the changed table.
const SyntaxNode* source_named_at(const ParsedStatement& s, size_t qualifier);

}  // namespace ddb::sql
