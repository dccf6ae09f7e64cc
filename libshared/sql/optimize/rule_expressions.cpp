// Repeats a condition on an indexed expression for its hidden column, where xBestIndex sees it (condition/index_expressions.hpp).
//
// The hidden column has no affinity and no collation. So the copy is only made if the original converts nothing either.
#include <fmt/format.h>

#include <algorithm>

#include "sql/condition/index_expressions.hpp"
#include "sql/optimize/rewrite.hpp"
#include "sql/parse/hidden_names.hpp"
#include "sql/parse/node_search.hpp"

namespace ddb::sql::optimize {

namespace {

class ExpressionNamer {
 public:
  ExpressionNamer(Rewrite& rewrite, const Block& block) : rewrite_{rewrite}, s_{rewrite.s}, block_{block} {}

  void visit(TokenSpan span) {
    for (const TokenSpan term : s_.conjuncts(span)) {
      if (const auto arms = s_.disjuncts(term); arms.size() > 1) {
        for (const TokenSpan arm : arms) visit(arm);
      } else if (const auto comparison = s_.comparison(term); comparison && !may_have(s_, term, NodeKind::collate)) {
        const auto mirrored = comparison->mirrored();
        std::string copies = copy_of(*comparison);
        if (mirrored) copies += copy_of(*mirrored);
        if (!copies.empty()) rewrite_.replace(term, fmt::format("({}{})", rewrite_.text(term), copies));
      }
    }
  }

 private:
  /// " AND ...", or nothing.
  std::string copy_of(const Comparison& comparison) {
    const auto column = rewrite_.resolver.column(block_, comparison.left);
    if (!column || column->optional || !is_expression_id(column->id)) return {};
    const IndexExpression indexed = index_expressions(column->table())[expression_id(0) - column->id];
    const auto test = test_of(comparison, Syntax{indexed.text});
    const auto hidden = test ? rewrite_.expose(block_, *column->source, quote_name(hidden_name(indexed.column))) : std::nullopt;
    return hidden ? fmt::format(" AND {} {}", *hidden, *test) : "";
  }

  /// The operator with its right side. A plus keeps SQLite from reading the hidden column to look up that side.
  std::optional<std::string> test_of(const Comparison& comparison, const Syntax& indexed) {
    using enum ConstraintOp;
    const auto fits = [&](TokenSpan value) { return converts_nothing(block_, value, indexed); };
    const TokenSpan right = comparison.right;
    if (comparison.op == is_null) return "IS NULL";
    if (right.empty() || !rewrite_.resolver.is_repeatable(right)) return std::nullopt;
    const std::string text = rewrite_.text(right);
    if (comparison.op == in) {
      const Block* const query = rewrite_.blocks.find(right);
      const bool all_fit = query != nullptr ? !query->results.front().is_star &&
                                                  converts_nothing(*query, query->results.front().expression, indexed)
                                            : !s_.begins_query(right.first) && std::ranges::all_of(s_.list(right), fits);
      return all_fit ? std::optional{"IN (" + text + ")"} : std::nullopt;
    }
    if (!fits(right)) return std::nullopt;
    if (!comparison.upper.empty()) {
      if (!rewrite_.resolver.is_repeatable(comparison.upper) || !fits(comparison.upper)) return std::nullopt;
      return fmt::format("BETWEEN {} AND {}", text, rewrite_.text(comparison.upper));
    }
    for (const auto& [op, symbol] : {std::pair{eq, "="}, {lt, "<"}, {le, "<="}, {gt, ">"}, {ge, ">="}})
      if (comparison.op == op) return fmt::format("{} +({})", symbol, text);
    return std::nullopt;
  }

  bool converts_nothing(const Block& block, TokenSpan value, const Syntax& indexed) {
    const TokenSpan expression = indexed.unwrap(indexed.all());
    const SyntaxNode* const cast = indexed.tree().expression(expression);
    value = s_.unwrap(value);
    if (cast != nullptr && cast->is(NodeKind::cast)) {  // its affinity leaves a value alone that the same CAST would
      const size_t as = (*cast)[0].span.last;
      return rewrite_.resolver.is_constant(value, FunctionKind::deterministic) &&
             rewrite_.constants.truth(fmt::format("+({0}) = +CAST({0} {1}", s_.cut(value), indexed.cut({as, expression.last}))) ==
                 true;
    }
    const bool is_text = yields_text(indexed, expression);
    if (s_.is_reference(value)) {
      if (block.sources.size() == 1 && block.sources.front().is_list)
        return s_.is(value.last - 1, "value") &&
               (value.first + 1 == value.last || same_name(s_.name(value.first), block.sources.front().label));
      const auto column = rewrite_.resolver.column(block, value);
      const Column* const declared = column ? column->declared() : nullptr;
      return is_text && declared != nullptr && declared->affinity == Affinity::text && declared->collation == Collation::binary;
    }
    if (s_.is_call_of(value, {"CAST"})) return is_text && yields_text(s_, value) && rewrite_.resolver.is_constant(value);
    return !s_.is_any(value.first, {"+", "likely", "unlikely", "likelihood"}) && !s_.begins_query(value.first + 1);
  }

  Rewrite& rewrite_;
  const Syntax& s_;
  const Block& block_;
};

}  // namespace

bool yields_text(const Syntax& s, TokenSpan expression) {
  const TokenSpan span = s.unwrap(expression);
  return s.is_call_of(span, {"lower", "upper", "trim", "pg_lower", "pg_upper", "pg_case"}) ||
         (s.is_call_of(span, {"CAST"}) && s.is(span.last - 3, "AS") && s.is(span.last - 2, "TEXT"));
}

void name_expressions(Rewrite& rewrite, const Block& block) {
  for (const TokenSpan clause : block.conditions()) ExpressionNamer{rewrite, block}.visit(clause);
}

}  // namespace ddb::sql::optimize
