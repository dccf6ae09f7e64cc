// The children of an INSERT, UPDATE or DELETE, by their roles.
#pragma once

#include <string>
#include <vector>

#include "sql/parse/syntax_tree.hpp"

namespace ddb::sql {

using SyntaxNodes = std::vector<const SyntaxNode*>;

/// `a = 1`, `(a, b) = (1, 2)` or `(a, b) = (SELECT ...)`.
struct AssignmentParts {
  AssignmentParts(const ParsedStatement& s, const SyntaxNode& assignment);

  const SyntaxNode& value;            // all after the equals sign
  std::vector<std::string> columns;   // unquoted
  SyntaxNodes parts;                  // one for each column; none if `query` has them, or if SQLite will refuse the statement
  const SyntaxNode* query = nullptr;  // a subquery for several columns
};

/// A pointer is nullptr for a clause that the change lacks.
struct ChangeClauses {
  /// ON CONFLICT.
  struct Upsert {
    TokenSpan span{};
    const SyntaxNode *key = nullptr, *key_where = nullptr;
    size_t action = 0;  // the token NOTHING or UPDATE
    SyntaxNodes assignments{};
    const SyntaxNode* where = nullptr;  // of DO UPDATE
  };

  /// Whether the tree has the change with this head, which may be a step of a trigger. If not, SQLite refuses it or it is too deep.
  static bool fits(const ParsedStatement& s, const DmlHead& head);
  /// That must be true.
  ChangeClauses(const ParsedStatement& s, const DmlHead& head);

  /// The assignments of an UPDATE, or else those of each DO UPDATE.
  std::vector<SyntaxNodes> assignment_lists() const;
  /// The rows of an INSERT whose source is nothing but VALUES; otherwise nullptr.
  const SyntaxNode* values() const;

  const SyntaxNode& change;
  const SyntaxNode& target;
  const SyntaxNode *with = nullptr, *columns = nullptr, *source = nullptr;
  std::vector<Upsert> upserts;
  SyntaxNodes assignments;
  const SyntaxNode *from = nullptr, *where = nullptr, *returning = nullptr, *order_by = nullptr, *limit = nullptr;
  size_t end_of_target;  // the token behind its alias and its hint
  size_t end_of_body;    // the one that begins RETURNING, ORDER BY or LIMIT, or that follows the change
};

}  // namespace ddb::sql
