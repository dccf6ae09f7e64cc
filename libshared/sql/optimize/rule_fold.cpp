// Removes the constant parts of conditions, which hide the other parts from indexes.
//
// Only AND, OR and CASE are entered. Below these a NULL rejects a row as false does, so the two need not be told apart.
#include <fmt/format.h>

#include <algorithm>
#include <variant>

#include "sql/optimize/rewrite.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/read/read_plan.hpp"

namespace ddb::sql::optimize {

namespace {

/// What is left of a condition: its truth value if it is constant.
using Folded = std::variant<bool, Subtree>;

Subtree term_of(const Folded& folded) {
  const bool* const truth = std::get_if<bool>(&folded);
  return truth != nullptr ? build::integer(*truth ? 1 : 0) : std::get<Subtree>(folded);
}

/// nullopt: the condition stays as it is.
class ConditionFolder {
 public:
  ConditionFolder(Rewrite& rewrite, const Block& block) : rewrite_{rewrite}, s_{rewrite.s}, block_{block} {}

  std::optional<Folded> fold(const SyntaxNode& condition) {
    const SyntaxNode& node = condition.unwrapped();
    if (const auto holds = truth(node, "")) return *holds;
    if (node.is(NodeKind::conjunction) || node.is(NodeKind::disjunction)) return connect(node);
    if (node.is(NodeKind::cases)) return choose_branch(node);
    const auto comparison = Comparison::of(s_, node);
    if (!comparison || !(spell_out_parameter(*comparison) || drop_default(*comparison))) return std::nullopt;
    return rewrite_.subtree(&node);
  }

 private:
  std::optional<bool> truth(const SyntaxNode& node, std::string_view test) {
    if (!rewrite_.facts.is_constant(&node, FunctionKind::deterministic)) return std::nullopt;
    return rewrite_.constants.truth(fmt::format("({}){}", rewrite_.text(&node), test));
  }

  std::optional<Folded> connect(const SyntaxNode& node) {
    const bool neutral = node.is(NodeKind::conjunction);
    bool changed = false;
    build::Subtrees kept;
    for (const SyntaxNode* const operand : node.operands(node.kind)) {
      const bool is_guard = neutral && rewrite_.text(operand) == "1";  // of rewrite/explicit_collations.hpp
      const auto folded = is_guard ? std::nullopt : fold(*operand);
      const bool* const holds = folded ? std::get_if<bool>(&*folded) : nullptr;
      changed |= folded.has_value();
      if (holds != nullptr && *holds != neutral) return folded;
      if (holds == nullptr) kept.push_back(folded ? term_of(*folded) : rewrite_.subtree(operand));
    }
    if (!changed) return std::nullopt;
    if (kept.empty()) return neutral;
    return neutral ? build::all_of(std::move(kept)) : build::any_of(std::move(kept));
  }

  std::optional<Folded> choose_branch(const SyntaxNode& cases) {
    const auto take = [&](const SyntaxNode& outcome) { return fold(outcome[0]).value_or(rewrite_.subtree(&outcome[0])); };
    if (!s_.is(cases.span.first + 1, "WHEN")) return std::nullopt;
    for (size_t i = 0; i + 1 < cases.children.size(); i += 2) {
      const auto holds = truth(cases[i], "");
      if (!holds) return std::nullopt;
      if (*holds) return take(cases[i + 1]);
    }
    return cases.children.size() % 2 == 0 ? Folded{false} : take(*cases.children.back());
  }

  /// c = ?1, where a partial index has that value in its condition: only a literal proves that the index applies.
  bool spell_out_parameter(const Comparison& comparison) {
    const SyntaxNode* const value = comparison.right;
    const bool is_parameter = value != nullptr && comparison.upper == nullptr && value->is(NodeKind::literal) &&
                              s_.tokens[value->token].kind == TokenKind::parameter;
    const auto column = is_parameter ? rewrite_.stored.column(block_, comparison.left) : std::nullopt;
    if (!column) return false;
    for (const KeyPath& path : key_paths(column->table())) {
      for (const PartialTerm& term : path.where) {
        const auto* const text = std::get_if<std::string>(&term.value);
        const auto* const integer = std::get_if<int64_t>(&term.value);
        if (term.column != column->id || term.op != comparison.op || (text == nullptr && integer == nullptr)) continue;
        const Subtree spelled = text != nullptr ? build::text(*text) : build::integer(*integer);
        if (!rewrite_.constants.are_identical(rewrite_.text(value), print(spelled))) continue;
        rewrite_.changes.replace(*value, spelled);
        return true;
      }
    }
    return false;
  }

  /// c = coalesce(?1, c). The call stays, because its result has no affinity.
  bool drop_default(const Comparison& comparison) {
    for (const SyntaxNode* const side : {comparison.left, comparison.right}) {
      if (side == nullptr || !is_call_of(s_, *side, {"coalesce", "ifnull"}) || side->children.empty()) continue;
      if (!side->children.back()->is(NodeKind::column) || truth((*side)[0], " IS NULL") != false) continue;
      rewrite_.changes.replace(*side->children.back(), build::null());
      return true;
    }
    return false;
  }

  Rewrite& rewrite_;
  const ParsedStatement& s_;
  const Block& block_;
};

}  // namespace

void fold_conditions(Rewrite& rewrite, const Block& block) {
  if (block.has_right_join) return;  // it reads all rows in any case
  const auto is_stored = [&](const SyntaxNode* column) { return rewrite.stored.column(block, column).has_value(); };
  for (const SyntaxNode* const clause : block.conditions()) {
    for (const SyntaxNode* const term : conjuncts(clause)) {
      if (std::ranges::none_of(find_nodes(*term, NodeKind::column), is_stored)) continue;
      if (const auto folded = ConditionFolder{rewrite, block}.fold(*term)) rewrite.changes.replace(*term, term_of(*folded));
    }
  }
}

}  // namespace ddb::sql::optimize
