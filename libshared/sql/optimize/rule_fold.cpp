// Removes the constant parts of conditions, which hide the other parts from indexes.
//
// Only AND, OR and CASE are entered. Below these a NULL rejects a row as false does, so the two need not be told apart.
#include <fmt/format.h>

#include <algorithm>

#include "sql/optimize/rewrite.hpp"
#include "sql/read/read_plan.hpp"

namespace ddb::sql::optimize {

namespace {

/// A folded condition is SQL, and "1" or "0" if it is constant. nullopt: it stays as it is.
class ConditionFolder {
 public:
  ConditionFolder(Rewrite& rewrite, const Block& block) : rewrite_{rewrite}, s_{rewrite.s}, block_{block} {}

  std::optional<std::string> fold(TokenSpan span) {
    span = s_.unwrap(span);
    if (const auto holds = truth(span, "")) return *holds ? "1" : "0";
    if (const auto arms = s_.disjuncts(span); arms.size() > 1) return connect(arms, " OR ", "0", "1");
    if (const auto terms = s_.conjuncts(span); terms.size() > 1) return connect(terms, " AND ", "1", "0");
    if (s_.is(span.first, "CASE") && s_.skip(span.first) == span.last) return choose_branch({span.first + 1, span.last - 1});
    const auto comparison = s_.comparison(span);
    if (!comparison) return std::nullopt;
    if (auto spelled = spell_out_parameter(span, *comparison)) return spelled;
    return drop_default(span, *comparison);
  }

 private:
  std::optional<bool> truth(TokenSpan span, std::string_view test) {
    if (!rewrite_.resolver.is_constant(span, FunctionKind::deterministic)) return std::nullopt;
    return rewrite_.constants.truth(fmt::format("({}){}", s_.cut(span), test));
  }

  std::optional<std::string> connect(const std::vector<TokenSpan>& operands, const char* word, const char* neutral,
                                     const char* decisive) {
    bool changed = false;
    std::string kept;
    for (const TokenSpan operand : operands) {
      const bool is_guard = s_.cut(operand) == "1" && *neutral == '1';  // of parse/explicit_collations.hpp
      auto folded = is_guard ? std::nullopt : fold(operand);
      changed |= folded.has_value();
      if (folded == decisive) return folded;
      if (folded != neutral) kept += fmt::format("{}({})", kept.empty() ? "" : word, folded ? *folded : rewrite_.text(operand));
    }
    if (!changed) return std::nullopt;
    return kept.empty() ? neutral : kept;
  }

  /// `span`: WHEN ... THEN ... ELSE ...
  std::optional<std::string> choose_branch(TokenSpan span) {
    const auto take = [&](TokenSpan branch) { return fold(branch).value_or(rewrite_.text(branch)); };
    if (!s_.is(span.first, "WHEN")) return std::nullopt;
    const SyntaxNode& cases = *s_.tree().at(span.first);
    for (size_t i = 0; i + 1 < cases.children.size(); i += 2) {
      const auto holds = truth(cases[i].span, "");
      if (!holds) return std::nullopt;
      if (*holds) return take(cases[i + 1].span);
    }
    return cases.children.size() % 2 == 0 ? "0" : take(cases.children.back()->span);
  }

  /// c = ?1, where a partial index has that value in its condition: only a literal proves that the index applies.
  std::optional<std::string> spell_out_parameter(TokenSpan span, const Comparison& comparison) {
    const TokenSpan value = comparison.right;
    const bool is_parameter = value.first + 1 == span.last && s_.tokens[value.first].kind == TokenKind::parameter;
    const auto column = is_parameter ? rewrite_.resolver.column(block_, comparison.left) : std::nullopt;
    if (!column) return std::nullopt;
    for (const KeyPath& path : key_paths(column->table())) {
      for (const PartialTerm& term : path.where) {
        const auto* const text = std::get_if<std::string>(&term.value);
        const auto* const integer = std::get_if<int64_t>(&term.value);
        if (term.column != column->id || term.op != comparison.op || (text == nullptr && integer == nullptr)) continue;
        const std::string spelled = text != nullptr ? quote_text(*text) : std::to_string(*integer);
        if (rewrite_.constants.are_identical(s_.cut(value), spelled))
          return rewrite_.text({span.first, value.first}) + " " + spelled;
      }
    }
    return std::nullopt;
  }

  /// c = coalesce(?1, c). The call stays, because its result has no affinity.
  std::optional<std::string> drop_default(TokenSpan span, const Comparison& comparison) {
    for (const TokenSpan side : {comparison.left, comparison.right}) {
      if (side.empty() || !s_.is_call_of(side, {"coalesce", "ifnull"})) continue;
      const auto arguments = s_.arguments(side.first);
      if (!s_.is_reference(arguments.back()) || truth(arguments.front(), " IS NULL") != false) continue;
      return rewrite_.text({span.first, arguments.back().first}) + " NULL" + rewrite_.text({arguments.back().last, span.last});
    }
    return std::nullopt;
  }

  Rewrite& rewrite_;
  const Syntax& s_;
  const Block& block_;
};

}  // namespace

void fold_conditions(Rewrite& rewrite, const Block& block) {
  for (const TokenSpan clause : block.conditions()) {
    for (const TokenSpan term : rewrite.s.conjuncts(clause)) {
      const auto is_stored = [&](TokenSpan reference) { return rewrite.resolver.column(block, reference).has_value(); };
      if (std::ranges::none_of(rewrite.s.references(term), is_stored)) continue;
      const auto folded = ConditionFolder{rewrite, block}.fold(term);
      // RIGHT and FULL joins read all rows in any case.
      if (folded && !block.sources.front().optional) rewrite.replace(term, "(" + *folded + ")");
    }
  }
}

}  // namespace ddb::sql::optimize
