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

  void visit(const SyntaxNode* condition) {
    for (const SyntaxNode* const term : conjuncts(condition)) {
      if (term->is(NodeKind::disjunction)) {
        for (const SyntaxNode* const arm : term->operands(NodeKind::disjunction)) visit(arm);
      } else if (const auto comparison = Comparison::of(s_, *term); comparison && !has_node(s_, term, NodeKind::collate)) {
        build::Subtrees all;
        for (const auto& side : {comparison, comparison->mirrored()})
          if (auto copy = side ? copy_of(*side) : std::nullopt) all.push_back(*std::move(copy));
        if (all.empty()) continue;
        all.insert(all.begin(), rewrite_.subtree(term));
        rewrite_.changes.replace(*term, build::all_of(std::move(all)));
      }
    }
  }

 private:
  std::optional<Subtree> copy_of(const Comparison& comparison) {
    const auto column = rewrite_.stored.column(block_, comparison.left);
    if (!column || column->optional || !is_expression_id(column->id)) return std::nullopt;
    const IndexExpression indexed = index_expressions(column->table())[expression_id(0) - column->id];
    if (!can_copy(comparison, *indexed.parsed)) return std::nullopt;
    const auto hidden = rewrite_.expose(block_, *column->source, hidden_name(indexed.column));
    return hidden ? std::optional{test_of(*hidden, comparison)} : std::nullopt;
  }

  bool can_copy(const Comparison& comparison, const ParsedStatement& indexed) {
    using enum ConstraintOp;
    const auto fits = [&](const SyntaxNode* value) { return converts_nothing(block_, *value, indexed); };
    const SyntaxNode *const right = comparison.right, *const upper = comparison.upper;
    if (comparison.op == is_null) return true;
    if (right == nullptr || comparison.op == ne || comparison.op == is || !rewrite_.facts.is_repeatable(right->span))
      return false;
    if (comparison.op != in)
      return fits(right) && (upper == nullptr || (rewrite_.facts.is_repeatable(upper->span) && fits(upper)));
    if (right->is(NodeKind::row)) return std::ranges::all_of(right->children, fits);
    const Block* const query = rewrite_.blocks.only_select(*right);
    return query != nullptr && query->first_expression() != nullptr &&
           converts_nothing(*query, *query->first_expression(), indexed);
  }

  /// A plus keeps SQLite from reading the hidden column to look up the other side.
  Subtree test_of(const Subtree& hidden, const Comparison& comparison) const {
    using enum ConstraintOp;
    const ConstraintOp op = comparison.op;
    if (op == is_null) return build::infix(hidden, "IS", build::null());
    const Subtree right = rewrite_.subtree(comparison.right);
    if (op == in) return build::in(hidden, right);
    if (comparison.upper != nullptr) return build::between(hidden, right, rewrite_.subtree(comparison.upper));
    return build::infix(hidden,
                        op == eq   ? "="
                        : op == lt ? "<"
                        : op == le ? "<="
                        : op == gt ? ">"
                                   : ">=",
                        build::prefix("+", right));
  }

  bool converts_nothing(const Block& block, const SyntaxNode& operand, const ParsedStatement& indexed) {
    const SyntaxNode &expression = indexed.tree().root()->unwrapped(), &value = operand.unwrapped();
    if (expression.is(NodeKind::cast)) {  // its affinity leaves a value alone that the same CAST would
      const std::string_view type = indexed.cut({expression[0].span.last, expression.span.last});
      return rewrite_.facts.is_constant(&value, FunctionKind::deterministic) &&
             rewrite_.constants.truth(fmt::format("+({0}) = +CAST({0} {1}", rewrite_.text(&value), type)) == true;
    }
    const bool is_text = yields_text(indexed, expression);
    if (value.is(NodeKind::column)) {
      if (block.sources.size() == 1 && block.sources.front().is_list)
        return s_.is(value.token, "value") && rewrite_.names.likely_source(value) == &block.sources.front();
      const auto column = rewrite_.stored.column(block, &value);
      const Column* const declared = column ? column->declared() : nullptr;
      return is_text && declared != nullptr && declared->affinity == Affinity::text && declared->collation == Collation::binary;
    }
    if (value.is(NodeKind::cast)) return is_text && yields_text(s_, value) && rewrite_.facts.is_constant(&value);
    return !s_.is_any(value.span.first, {"+", "likely", "unlikely", "likelihood"}) && !value.is(NodeKind::subquery);
  }

  Rewrite& rewrite_;
  const ParsedStatement& s_;
  const Block& block_;
};

}  // namespace

bool yields_text(const ParsedStatement& s, const SyntaxNode& expression) {
  const SyntaxNode& node = expression.unwrapped();
  return is_call_of(s, node, {"lower", "upper", "trim", "pg_lower", "pg_upper", "pg_case"}) ||
         (node.is(NodeKind::cast) && s.is(node.span.last - 3, "AS") && s.is(node.span.last - 2, "TEXT"));
}

void name_expressions(Rewrite& rewrite, const Block& block) {
  for (const SyntaxNode* const clause : block.conditions()) ExpressionNamer{rewrite, block}.visit(clause);
}

}  // namespace ddb::sql::optimize
