// A statement with its tree, and questions about its expressions by their spans.
#pragma once

#include <initializer_list>
#include <optional>
#include <vector>

#include "sql/condition/constraint.hpp"
#include "sql/parse/syntax_tree.hpp"

namespace ddb::sql {

/// A condition with exactly one comparison outside parentheses.
struct Comparison {
  ConstraintOp op = ConstraintOp::eq;  // ge for BETWEEN
  TokenSpan left = {};
  TokenSpan right = {};  // of IN: inside the parentheses; empty for IS NULL and NOT NULL
  TokenSpan upper = {};  // of BETWEEN; otherwise empty

  /// With its sides exchanged. nullopt: its operator does not allow that.
  std::optional<Comparison> mirrored() const;
};

/// Borrows the text.
class Syntax : public ParsedStatement {
 public:
  explicit Syntax(std::string_view sql) : Syntax{parse_statement(sql)} {}
  explicit Syntax(ParsedStatement parsed);

  /// Behind a token, or behind the parentheses or the CASE that it opens.
  size_t skip(size_t token) const;
  bool begins_query(size_t token) const;

  /// Without the parentheses around it, unless they hold a query or a row value.
  TokenSpan unwrap(TokenSpan span) const;
  /// The items between commas.
  std::vector<TokenSpan> list(TokenSpan span) const;
  /// The operands of AND, or of OR, unwrapped and flattened. Another expression is its only operand; an empty span has none.
  std::vector<TokenSpan> conjuncts(TokenSpan span) const;
  std::vector<TokenSpan> disjuncts(TokenSpan span) const;
  std::optional<Comparison> comparison(TokenSpan span) const;

  /// The token is the name in a call of a function.
  bool is_call(size_t token) const;
  /// The span is one call of such a function.
  bool is_call_of(TokenSpan span, std::initializer_list<std::string_view> names) const;
  std::vector<TokenSpan> arguments(size_t call) const { return list({call + 2, skip(call + 1) - 1}); }
  /// The span is a name, with or without qualifiers.
  bool is_reference(TokenSpan span) const;
  /// All names that may be columns. In subqueries, those of tables and windows are among them.
  std::vector<TokenSpan> references(TokenSpan span) const;

 private:
  std::vector<TokenSpan> operands(TokenSpan span, NodeKind connective) const;

  const SyntaxTree& tree_{tree()};
};

}  // namespace ddb::sql
