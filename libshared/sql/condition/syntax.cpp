#include "sql/condition/syntax.hpp"

#include <algorithm>
#include <utility>

#include "sql/parse/node_search.hpp"

namespace ddb::sql {

std::optional<Comparison> Comparison::mirrored() const {
  using enum ConstraintOp;
  if (op == in || right.empty() || !upper.empty()) return std::nullopt;
  for (const auto& [one, other] : {std::pair{lt, gt}, {le, ge}, {gt, lt}, {ge, le}})
    if (op == one) return Comparison{other, right, left};
  return Comparison{op, right, left};
}

Syntax::Syntax(ParsedStatement parsed) : ParsedStatement{std::move(parsed)} {}

size_t Syntax::skip(size_t token) const {
  if (symbol(token, "(")) return skip_parentheses(*this, token, tokens.size());
  const SyntaxNode* const node = tree_.at(token);
  return node != nullptr && node->is(NodeKind::cases) && node->span.first == token ? node->span.last : token + 1;
}

bool Syntax::begins_query(size_t token) const {
  const SyntaxNode* const node = tree_.at(token);
  return node != nullptr && node->span.first == token &&
         (node->is(NodeKind::select) || node->is(NodeKind::values) || node->is(NodeKind::with));
}

TokenSpan Syntax::unwrap(TokenSpan span) const {
  const SyntaxNode* const node = tree_.expression(span);
  return node == nullptr ? span : node->unwrapped().span;
}

std::vector<TokenSpan> Syntax::list(TokenSpan span) const {
  return span.empty() ? std::vector<TokenSpan>{} : split_row(*this, span);
}

std::vector<TokenSpan> Syntax::operands(TokenSpan span, NodeKind connective) const {
  const SyntaxNode* const node = tree_.expression(span);
  if (node == nullptr) return span.empty() ? std::vector<TokenSpan>{} : std::vector{span};
  std::vector<TokenSpan> spans;
  for (const SyntaxNode* const operand : node->operands(connective)) spans.push_back(operand->span);
  return spans;
}

std::vector<TokenSpan> Syntax::conjuncts(TokenSpan span) const { return operands(span, NodeKind::conjunction); }

std::vector<TokenSpan> Syntax::disjuncts(TokenSpan span) const { return operands(span, NodeKind::disjunction); }

std::optional<Comparison> Syntax::comparison(TokenSpan span) const {
  using Op = ConstraintOp;
  const SyntaxNode* const node = tree_.expression(span);
  const auto compares = [](const SyntaxNode* one) { return one->loosest <= Precedence::order; };
  if (node == nullptr || !compares(node) || std::ranges::any_of(node->children, compares)) return std::nullopt;
  const size_t op = node->token;
  const TokenSpan left = node->children.front()->span, right = node->children.back()->span;
  if (node->is(NodeKind::null_test)) return Comparison{is(op, "ISNULL") ? Op::is_null : Op::not_null, left};
  if (node->is_negated() || is(right.first - 1, "FROM")) return std::nullopt;
  if (is(op, "IS") && equal_nocase(cut(right), "NULL")) return Comparison{is(op + 1, "NOT") ? Op::not_null : Op::is_null, left};
  if (node->is(NodeKind::between)) return Comparison{Op::ge, left, (*node)[1].span, right};
  if (node->is(NodeKind::in) && symbol(right.first, "(")) return Comparison{Op::in, left, {right.first + 1, right.last - 1}};
  if (right.first != op + 1) return std::nullopt;  // IS NOT
  static constexpr std::pair<std::string_view, Op> binary[] = {{"=", Op::eq},  {"==", Op::eq}, {"<", Op::lt},
                                                               {"<=", Op::le}, {">", Op::gt},  {">=", Op::ge},
                                                               {"<>", Op::ne}, {"!=", Op::ne}, {"IS", Op::is}};
  for (const auto& [word, kind] : binary)
    if (is_any(op, {word})) return Comparison{kind, left, right};
  return std::nullopt;
}

bool Syntax::is_call(size_t token) const {
  const SyntaxNode* const node = tree_.at(token);
  return node != nullptr && node->token == token && (node->is(NodeKind::call) || node->is(NodeKind::table_call));
}

bool Syntax::is_call_of(TokenSpan span, std::initializer_list<std::string_view> names) const {
  return is_any(span.first, names) && symbol(span.first + 1, "(") && skip(span.first + 1) == span.last;
}

bool Syntax::is_reference(TokenSpan span) const {
  const SyntaxNode* const node = tree_.at(span.first);
  if (node == nullptr || node->span.first != span.first || node->span.last != span.last) return false;
  return node->is(NodeKind::column) || node->is(NodeKind::table) || node->is(NodeKind::name) ||
         (node->is(NodeKind::star) && is_name(span.first));
}

std::vector<TokenSpan> Syntax::references(TokenSpan span) const {
  std::vector<TokenSpan> found;
  for (const SyntaxNode* const node : nodes_within(*this, span))
    if (node->children.empty() && is_reference(node->span)) found.push_back(node->span);
  return found;
}

}  // namespace ddb::sql
