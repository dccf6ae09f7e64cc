// Computes the argument of a sum or average of PostgreSQL's numeric in one call, without a text for each intermediate result.
// pg_numeric_packed() is NULL where 64 bits do not suffice, and then the original expression decides.
#include "sql/optimize/rewrite.hpp"
#include "sql/parse/node_search.hpp"

namespace ddb::sql::optimize {

namespace {

constexpr size_t formula_tokens_max = 200;

/// As pg/function/functions_numeric.cpp reads it.
struct NumericFormula {
  std::string steps;
  build::Subtrees operands;

  /// False: the expression has other parts than columns, literals, parameters, +, - and *.
  bool add(const ParsedStatement& s, const SyntaxNode& expression) {
    const SyntaxNode& node = expression.unwrapped();
    if (node.is(NodeKind::column) || node.is(NodeKind::literal)) {
      steps += '?';
      operands.emplace_back(s, node);
      return true;
    }
    if (!is_call_of(s, node, {"pg_numeric", "pg_numeric_add", "pg_numeric_subtract", "pg_numeric_multiply"})) return false;
    if (node.children.empty() || node.children.size() > 2 || !add(s, node[0])) return false;
    if (s.is(node.token, "pg_numeric")) return node.children.size() == 1 || add_rounding(s.cut(node[1].span));
    if (!add(s, *node.children.back())) return false;
    steps += s.is(node.token, "pg_numeric_add") ? '+' : s.is(node.token, "pg_numeric_subtract") ? '-' : '*';
    return true;
  }

  bool add_rounding(std::string_view scale) {
    steps += scale;
    return scale.size() == 1 && scale.front() >= '0' && scale.front() <= '9';
  }
};

}  // namespace

void pack_numeric_sums(Rewrite& rewrite, const Block& block) {
  const ParsedStatement& s = rewrite.s;
  for (const SyntaxNode* const node : nodes_outside_subqueries(s, block.whole)) {
    if (!node->is(NodeKind::call) || !s.is_any(node->token, {"pg_numeric_sum", "pg_numeric_avg"}) || node->children.empty())
      continue;
    const SyntaxNode& argument = (*node)[0];
    const bool is_alone = argument.span.first == node->token + 2 && s.symbol(argument.span.last, ")");  // also without DISTINCT
    NumericFormula formula;
    if (!is_alone || !argument.is(NodeKind::call) || argument.span.last - argument.span.first > formula_tokens_max ||
        !formula.add(s, argument))
      continue;
    formula.operands.insert(formula.operands.begin(), build::text(formula.steps));
    const Subtree packed = build::call("pg_numeric_packed", std::move(formula.operands));
    rewrite.changes.replace_by_list(argument, {build::call("coalesce", {packed, Subtree{s, argument}}), build::integer(1)});
  }
}

}  // namespace ddb::sql::optimize
