#include "sql/condition/comparison.hpp"

#include <algorithm>
#include <utility>

#include "sql/parse/node_search.hpp"

namespace ddb::sql {

std::optional<Comparison> Comparison::of(const ParsedStatement& s, const SyntaxNode& node) {
  using Op = ConstraintOp;
  const auto compares = [](const SyntaxNode* one) { return one->loosest <= Precedence::order; };
  if (!compares(&node) || std::ranges::any_of(node.children, compares)) return std::nullopt;
  const size_t op = node.token;
  const SyntaxNode *const left = node.children.front(), *const right = node.children.back();
  if (node.is(NodeKind::null_test)) return Comparison{s.is(op, "ISNULL") ? Op::is_null : Op::not_null, left};
  if (node.is(NodeKind::unary) || node.is_negated() || s.is(right->span.first - 1, "FROM")) return std::nullopt;
  if (s.is(op, "IS") && equal_nocase(s.cut(right->span), "NULL"))
    return Comparison{s.is(op + 1, "NOT") ? Op::not_null : Op::is_null, left};
  if (node.is(NodeKind::between)) return Comparison{Op::ge, left, &node[1], right};
  if (node.is(NodeKind::in)) return right->is_relation() ? std::nullopt : std::optional{Comparison{Op::in, left, right}};
  if (right->span.first != op + 1) return std::nullopt;  // IS NOT
  static constexpr std::pair<std::string_view, Op> binary[] = {{"=", Op::eq},  {"==", Op::eq}, {"<", Op::lt},
                                                               {"<=", Op::le}, {">", Op::gt},  {">=", Op::ge},
                                                               {"<>", Op::ne}, {"!=", Op::ne}, {"IS", Op::is}};
  for (const auto& [word, kind] : binary)
    if (s.is_any(op, {word})) return Comparison{kind, left, right};
  return std::nullopt;
}

std::optional<Comparison> Comparison::mirrored() const {
  using enum ConstraintOp;
  if (op == in || right == nullptr || upper != nullptr) return std::nullopt;
  for (const auto& [one, other] : {std::pair{lt, gt}, {le, ge}, {gt, lt}, {ge, le}})
    if (op == one) return Comparison{other, right, left};
  return Comparison{op, right, left};
}

bool has_references(const ParsedStatement& s, const SyntaxNode* node) {
  return node != nullptr &&
         s.tree().may_have(node->span, [](const SyntaxNode& one) { return one.is(NodeKind::column) || one.is(NodeKind::table); });
}

}  // namespace ddb::sql
