// Computes the argument of a sum or average of PostgreSQL's numeric in one call, without a text for each intermediate result.
// pg_numeric_packed() is NULL where 64 bits do not suffice, and then the original expression decides.
#include <fmt/format.h>

#include "sql/optimize/rewrite.hpp"
#include "sql/parse/node_search.hpp"

namespace ddb::sql::optimize {

namespace {

constexpr size_t formula_tokens_max = 200;

/// As pg/function/functions_numeric.cpp reads it.
struct NumericFormula {
  std::string steps;
  std::string operands;

  /// False: the expression has other parts than columns, literals, parameters, +, - and *.
  bool add(const Syntax& s, TokenSpan expression) {
    const TokenSpan span = s.unwrap(expression);
    if (s.is_reference(span) || span.last == span.first + 1) {
      steps += '?';
      operands.append(", ").append(s.cut(span));
      return true;
    }
    if (!s.is_call_of(span, {"pg_numeric", "pg_numeric_add", "pg_numeric_subtract", "pg_numeric_multiply"})) return false;
    const auto arguments = s.arguments(span.first);
    if (arguments.empty() || arguments.size() > 2 || !add(s, arguments.front())) return false;
    if (s.is(span.first, "pg_numeric")) return arguments.size() == 1 || add_rounding(s.cut(arguments.back()));
    if (!add(s, arguments.back())) return false;
    steps += s.is(span.first, "pg_numeric_add") ? '+' : s.is(span.first, "pg_numeric_subtract") ? '-' : '*';
    return true;
  }

  bool add_rounding(std::string_view scale) {
    steps += scale;
    return scale.size() == 1 && scale.front() >= '0' && scale.front() <= '9';
  }
};

}  // namespace

void pack_numeric_sums(Rewrite& rewrite, const Block& block) {
  const Syntax& s = rewrite.s;
  for (const SyntaxNode* const node : nodes_outside_subqueries(s, block.whole)) {
    const size_t i = node->token;
    if (!node->is(NodeKind::call) || !s.is_any(i, {"pg_numeric_sum", "pg_numeric_avg"}) || !s.is_call(i + 2)) continue;
    const TokenSpan argument{i + 2, s.skip(i + 1) - 1};
    if (NumericFormula formula; argument.last - argument.first <= formula_tokens_max && formula.add(s, argument))
      rewrite.replace(
          argument, fmt::format("coalesce(pg_numeric_packed('{}'{}), {}), 1", formula.steps, formula.operands, s.cut(argument)));
  }
}

}  // namespace ddb::sql::optimize
