#include "sql/optimize/implication.hpp"

#include <algorithm>
#include <array>

#include "sql/condition/index_trees.hpp"
#include "sql/condition/partial_index.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/parse/statement.hpp"

namespace ddb::sql::optimize {

namespace {

constexpr size_t proving_values_max = 16;  // of an IN list; each leaves a guard

bool is_truth_word(const ParsedStatement& s, const SyntaxNode& node) {
  return node.span.last == node.span.first + 1 && s.is_any(node.span.first, {"TRUE", "FALSE"});
}

/// x, NOT x, x IS TRUE or x IS FALSE.
struct TruthTest {
  const SyntaxNode* value;
  bool wanted;

  static TruthTest of(const ParsedStatement& s, const SyntaxNode& node) {
    if (node.is(NodeKind::unary) && s.is(node.token, "NOT")) return {&node[0].unwrapped(), false};
    const auto comparison = Comparison::of(s, node);
    const bool tests_truth = comparison && comparison->op == ConstraintOp::is && is_truth_word(s, *comparison->right);
    return tests_truth ? TruthTest{&node[0].unwrapped(), s.is(node[1].span.first, "TRUE")} : TruthTest{&node, true};
  }
};

/// `given` is always a node of the query, and `wanted` one of the index.
class Prover {
 public:
  Prover(Rewrite& rewrite, const Block& block, const Source& source, const Index& index)
      : rewrite_{rewrite}, s_{rewrite.s}, index_{*trees_of(index).where}, block_{block}, source_{source} {}

  bool any_implies(std::span<const SyntaxNode* const> terms, const SyntaxNode& wanted) {
    if (wanted.is(NodeKind::conjunction))
      return std::ranges::all_of(wanted.operands(wanted.kind), [&](const SyntaxNode* one) { return any_implies(terms, *one); });
    if (std::ranges::any_of(terms, [&](const SyntaxNode* given) { return implies(*given, wanted); })) return true;
    return wanted.is(NodeKind::disjunction) &&
           std::ranges::any_of(wanted.operands(wanted.kind), [&](const SyntaxNode* arm) { return any_implies(terms, *arm); });
  }

 private:
  bool implies(const SyntaxNode& given, const SyntaxNode& wanted) {
    if (given.is(NodeKind::disjunction)) {
      const auto arms = given.operands(NodeKind::disjunction);
      return arms.size() <= proving_values_max &&
             std::ranges::all_of(arms, [&](const SyntaxNode* arm) { return any_implies(conjuncts(arm), wanted); });
    }
    const TruthTest has = TruthTest::of(s_, given), needs = TruthTest::of(index_, wanted);
    return (has.wanted == needs.wanted && is_same(*has.value, *needs.value)) || holds_for_its_values(given, wanted);
  }

  const Column* indexed_column(const SyntaxNode& wanted) const {
    return wanted.is(NodeKind::column) ? source_.table->find_column(index_.name(wanted.token)) : nullptr;
  }
  const Column* queried_column(const SyntaxNode& given) const {
    const auto column = given.unwrapped().is(NodeKind::column) ? rewrite_.stored.column(block_, &given) : std::nullopt;
    return column && column->source == &source_ ? column->declared() : nullptr;
  }

  /// It has one value throughout the statement, and neither an affinity nor a collation.
  bool is_bare_constant(const SyntaxNode* given) const {
    return rewrite_.facts.is_constant(given, FunctionKind::deterministic) && !has_node(s_, given, NodeKind::cast) &&
           !has_node(s_, given, NodeKind::collate) && !has_node(s_, given, NodeKind::row);
  }

  /// The same expression, but for parentheses, the spelling of names, and parameters that have the values of its literals.
  bool is_same(const SyntaxNode& written, const SyntaxNode& stored) {
    const SyntaxNode &given = written.unwrapped(), &wanted = stored.unwrapped();
    if (const Column* const column = indexed_column(wanted)) return queried_column(given) == column;
    const std::string_view text = index_.cut(wanted.span);
    if (is_truth_word(s_, given) || is_truth_word(index_, wanted)) return equal_nocase(rewrite_.text(&given), text);  // 2 IS TRUE
    if (wanted.is(NodeKind::literal))
      return is_bare_constant(&given) &&
             (rewrite_.text(&given) == text || rewrite_.constants.are_identical(rewrite_.text(&given), text));
    if (given.kind != wanted.kind || wanted.is(NodeKind::column) || given.children.size() != wanted.children.size()) return false;
    size_t own = given.span.first, other = wanted.span.first;
    for (size_t i = 0; i < given.children.size(); own = given[i].span.last, other = wanted[i].span.last, ++i)
      if (!has_same_words({own, given[i].span.first}, {other, wanted[i].span.first}) || !is_same(given[i], wanted[i]))
        return false;
    return has_same_words({own, given.span.last}, {other, wanted.span.last});
  }
  bool has_same_words(TokenSpan given, TokenSpan wanted) const {
    if (given.first == given.last || wanted.first == wanted.last) return given.first == given.last && wanted.first == wanted.last;
    return has_same_tokens(s_.cut(given), index_.cut(wanted));
  }

  /// True if the condition only compares this column with literals that its affinity leaves as they are.
  bool only_compares(const SyntaxNode& wanted, const Column& column) const {
    const bool is_text = column.affinity == Affinity::text;
    if (wanted.is(NodeKind::column) && indexed_column(wanted) != nullptr) return indexed_column(wanted) == &column;
    if (is_truth_word(index_, wanted)) return !is_text;
    if (wanted.is(NodeKind::literal)) {
      const TokenKind kind = index_.tokens[wanted.span.first].kind;
      return index_.is(wanted.span.first, "NULL") ||
             (is_text ? kind == TokenKind::string : kind == TokenKind::integer || kind == TokenKind::real);
    }
    const bool compares =
        wanted.is(NodeKind::binary) ? index_.is_any(wanted.token, {"=", "==", "<>", "!=", "<", "<=", ">", ">=", "IS"})
        : wanted.is(NodeKind::unary)
            ? index_.is(wanted.token, "NOT") || (!is_text && index_.is_any(wanted.token, {"-"}))
            : std::ranges::contains(std::array{NodeKind::parentheses, NodeKind::row, NodeKind::in, NodeKind::between,
                                               NodeKind::null_test, NodeKind::conjunction, NodeKind::disjunction},
                                    wanted.kind);
    // A text that is compared with the outcome of another test would be converted.
    const bool takes_tests = !is_text || wanted.is(NodeKind::conjunction) || wanted.is(NodeKind::disjunction) ||
                             wanted.is(NodeKind::unary) || wanted.is(NodeKind::parentheses);
    return compares && std::ranges::all_of(wanted.children, [&](const SyntaxNode* child) {
             const SyntaxNode& operand = child->unwrapped();
             return (takes_tests || operand.children.empty() || operand.is(NodeKind::row)) && only_compares(operand, column);
           });
  }

  /// c = 5 and c IN (5, 6) imply what holds for each of these values in the place of c.
  bool holds_for_its_values(const SyntaxNode& given, const SyntaxNode& wanted) {
    auto comparison = Comparison::of(s_, given);
    if (comparison && queried_column(*comparison->left) == nullptr) comparison = comparison->mirrored();
    const bool is_list = comparison && comparison->op == ConstraintOp::in && comparison->right->is(NodeKind::row);
    if (!is_list && (!comparison || comparison->op != ConstraintOp::eq)) return false;
    const Column* const column = queried_column(*comparison->left);
    if (column == nullptr || column->collation != Collation::binary || column->affinity == Affinity::blob ||
        column->affinity == Affinity::real || !only_compares(wanted, *column))
      return false;
    const auto values = is_list ? comparison->right->children : std::vector{comparison->right};
    return values.size() <= proving_values_max && std::ranges::all_of(values, [&](const SyntaxNode* value) {
             return is_bare_constant(value) && holds_for(wanted, *column, Subtree{s_, *value});
           });
  }

  bool holds_for(const SyntaxNode& wanted, const Column& column, const Subtree& value) {
    Replacements filled{index_};
    for (const SyntaxNode* const reference : find_nodes(wanted, NodeKind::column))
      if (indexed_column(*reference) != nullptr) filled.replace(*reference, build::opaque(value));
    const Subtree has_type =
        build::infix(build::call("typeof", {value}), "=", build::text(column.affinity == Affinity::text ? "text" : "integer"));
    return rewrite_.constants.truth(print(build::all_of({has_type, filled.of(wanted)}))) == true;
  }

  Rewrite& rewrite_;
  const ParsedStatement& s_;
  const ParsedStatement& index_;
  const Block& block_;
  const Source& source_;
};

}  // namespace

bool implies_index(Rewrite& rewrite, const Block& block, std::span<const SyntaxNode* const> terms, const Source& source,
                   const Index& index) {
  Prover prover{rewrite, block, source, index};
  return std::ranges::all_of(hidden_conditions(*source.table, index),
                             [&](const SyntaxNode* wanted) { return prover.any_implies(terms, *wanted); });
}

}  // namespace ddb::sql::optimize
