// Recognizes the conditions that a key can serve.
#pragma once

#include <optional>

#include "sql/condition/constraint.hpp"
#include "sql/parse/syntax_tree.hpp"

namespace ddb::sql {

/// A condition with exactly one comparison outside parentheses.
struct Comparison {
  ConstraintOp op = ConstraintOp::eq;  // ge for BETWEEN
  const SyntaxNode* left = nullptr;
  const SyntaxNode* right = nullptr;  // of IN: a row or a subquery; nullptr for IS NULL and NOT NULL
  const SyntaxNode* upper = nullptr;  // of BETWEEN; otherwise nullptr

  /// nullopt: the node is no such condition, or a negated one.
  static std::optional<Comparison> of(const ParsedStatement& s, const SyntaxNode& node);
  /// With its sides exchanged. nullopt: its operator does not allow that.
  std::optional<Comparison> mirrored() const;
};

/// True if the node, which may be nullptr, names a column, or a table behind IN.
bool has_references(const ParsedStatement& s, const SyntaxNode* node);

}  // namespace ddb::sql
