#include "sql/rewrite/decimal_results.hpp"

#include <algorithm>
#include <span>

#include "sql/parse/syntax_tree.hpp"
#include "sql/tree/build.hpp"

namespace ddb::sql {

namespace {

using Decimals = std::function<bool(std::string_view)>;

bool is_extreme(const ParsedStatement& s, const SyntaxNode& node) {
  return node.is(NodeKind::call) && (s.is(node.token, "MIN") || s.is(node.token, "MAX"));
}

/// Of a CASE, or of a function that returns one of its arguments.
bool returns_decimal(const ParsedStatement& s, const SyntaxNode& node, const Decimals& is_decimal) {
  const auto is_one = [&](const SyntaxNode* given) {
    const SyntaxNode& value = given->unwrapped();
    return value.is(NodeKind::column) ? is_decimal(s.name(value.token)) : returns_decimal(s, value, is_decimal);
  };
  const std::span given{node.children};
  if (node.is(NodeKind::cases))
    return std::ranges::any_of(
        given, [&](const SyntaxNode* one) { return one->is(NodeKind::outcome) && is_one(one->children.front()); });
  // The aggregates min() and max() keep the collation of their column.
  if (!node.is(NodeKind::call) || given.size() < 2 || !given[1]->is_expression()) return false;
  if (s.is(node.token, "NULLIF")) return is_one(given.front());
  if (s.is(node.token, "IIF")) return std::ranges::any_of(given.subspan(1), is_one);
  return (s.is(node.token, "COALESCE") || s.is(node.token, "IFNULL") || is_extreme(s, node)) &&
         std::ranges::any_of(given, is_one);
}

bool is_compared(const ParsedStatement& s, const SyntaxNode& node) {
  if (node.parent == nullptr) return false;
  const SyntaxNode& user = *node.parent;
  if (user.is(NodeKind::parentheses)) return is_compared(s, user);
  if (is_extreme(s, user)) return std::ranges::count_if(user.children, &SyntaxNode::is_expression) == 1;
  if (!user.is(NodeKind::binary)) return user.is(NodeKind::sort_term) || user.is(NodeKind::between) || user.is(NodeKind::in);
  constexpr std::string_view comparisons[]{"=", "==", "<>", "!=", "<", ">", "<=", ">="};
  return s.is(user.token, "IS") || std::ranges::count(comparisons, s.at(user.token)) > 0;
}

}  // namespace

void compare_as_numbers(const ParsedStatement& s, const Decimals& is_decimal, Replacements& changes) {
  for (const SyntaxNode& node : s.tree().nodes()) {
    if (!returns_decimal(s, node, is_decimal) || !is_compared(s, node)) continue;
    changes.wrap(node, [](const Subtree& value) { return build::cast(value, "NUMERIC"); });
  }
}

}  // namespace ddb::sql
