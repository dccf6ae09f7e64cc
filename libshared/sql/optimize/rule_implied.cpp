// Adds conditions that follow from a statement's own, and that an index or the order of a join can use.
#include <sqlite3.h>

#include <algorithm>

#include "sql/optimize/rewrite.hpp"
#include "sql/parse/node_search.hpp"

namespace ddb::sql::optimize {

namespace {

constexpr size_t implying_arms_max = 32;

/// "$prefix"(pattern, 0) is the least text that the pattern of a LIKE can match; with 1, a text above all that it can.
void like_prefix(sqlite3_context* context, int, sqlite3_value** arguments) {
  const auto* const pattern = reinterpret_cast<const char*>(sqlite3_value_text(arguments[0]));
  if (pattern == nullptr) return;
  std::string prefix;
  for (const char* at = pattern; *at != 0 && *at != '%' && *at != '_'; ++at) {
    if (*at == '\\' && *++at == 0) break;
    prefix += *at;
  }
  set_result(context, std::string_view{sqlite3_value_int(arguments[1]) != 0 ? prefix_end(prefix) : prefix});
}

/// SQLite does the same for its own LIKE and GLOB.
build::Subtrees range_of_pattern(Rewrite& rewrite, const Block& block, const SyntaxNode& term) {
  const ParsedStatement& s = rewrite.s;
  if (!is_call_of(s, term, {"pg_like"}) || term.children.size() < 2) return {};
  if ((term.children.size() > 2 && rewrite.text(&term[2]) != "'\\'") || has_node(s, &term, NodeKind::collate)) return {};
  const auto column = rewrite.stored.column(block, &term[0]);
  if (!column || !rewrite.facts.is_constant(&term[1], FunctionKind::deterministic)) return {};
  const Column* const declared = column->declared();
  const bool is_text = declared != nullptr ? declared->affinity == Affinity::text && declared->collation == Collation::binary
                                           : yields_text(s, term[0]);
  const auto bound = [&](int is_upper) { return build::call("$prefix", {rewrite.subtree(&term[1]), build::integer(is_upper)}); };
  if (!is_text || rewrite.constants.truth(print(build::infix(bound(1), ">", build::text("")))) != true) return {};
  return {build::infix(rewrite.subtree(&term[0]), ">=", bound(0)), build::infix(rewrite.subtree(&term[0]), "<", bound(1))};
}

/// (a, b) IN ((1, 2), (3, 4)) implies a IN (1, 3) and b IN (2, 4).
build::Subtrees lists_of_rows(Rewrite& rewrite, const Block& block, const SyntaxNode& term) {
  const ParsedStatement& s = rewrite.s;
  const bool is_hidden = term.is(NodeKind::unary) && s.symbol(term.token, "+");  // rewrite/row_lists.hpp
  const auto comparison = Comparison::of(s, is_hidden ? term[0].unwrapped() : term);
  if (!comparison || comparison->op != ConstraintOp::in || !comparison->left->is(NodeKind::row)) return {};
  const SyntaxNode &columns = *comparison->left, &list = *comparison->right;
  const bool is_values = list.is(NodeKind::subquery) && list[0].children.size() == 1 && list[0][0].is(NodeKind::values);
  if ((!is_values && !list.is(NodeKind::row)) || has_node(s, &term, NodeKind::select) || has_node(s, &list, NodeKind::cast) ||
      has_node(s, &list, NodeKind::collate))
    return {};
  std::vector<build::Subtrees> lists(columns.children.size());
  for (const SyntaxNode* const row : (is_values ? list[0][0] : list).children) {
    if (!row->is(NodeKind::row) || row->children.size() != lists.size() || !rewrite.facts.is_constant(row)) return {};
    if (has_node(s, row, NodeKind::subquery)) return {};
    for (size_t i = 0; i < lists.size(); ++i) lists[i].push_back(rewrite.subtree(&(*row)[i]));
  }
  build::Subtrees implied;
  for (size_t i = 0; i < lists.size(); ++i) {
    const auto column = rewrite.stored.column(block, &columns[i]);
    const Column* const declared = column ? column->declared() : nullptr;
    if (declared != nullptr && declared->affinity != Affinity::real)  // a list does not round integers
      implied.push_back(build::in(rewrite.subtree(&columns[i]), build::row(std::move(lists[i]))));
  }
  return implied;
}

using Arm = std::vector<const SyntaxNode*>;  // the plain terms of an operand of OR

/// Comparisons of columns and constants. They cannot fail for a row, so they may be evaluated earlier and twice.
Arm plain_terms(Rewrite& rewrite, const Block& block, const SyntaxNode& operand) {
  const auto is_plain = [&](const SyntaxNode* side) {
    if (side == nullptr || rewrite.facts.is_constant(side)) return true;
    const auto column = rewrite.stored.column(block, side);
    return column && column->declared() != nullptr;
  };
  Arm terms = conjuncts(&operand);
  std::erase_if(terms, [&](const SyntaxNode* term) {
    const auto comparison = Comparison::of(rewrite.s, *term);
    return !comparison || !is_plain(comparison->left) || !is_plain(comparison->right) || !is_plain(comparison->upper);
  });
  return terms;
}

/// Takes the terms that all arms have out of them.
build::Subtrees common_terms(const Rewrite& rewrite, std::vector<Arm>& arms) {
  build::Subtrees implied;
  for (const SyntaxNode* const term : Arm{arms.front()}) {
    const auto is_same = [&](const SyntaxNode* other) { return rewrite.text(other) == rewrite.text(term); };
    if (!std::ranges::all_of(arms, [&](const Arm& arm) { return std::ranges::any_of(arm, is_same); })) continue;
    implied.push_back(rewrite.subtree(term));
    for (Arm& arm : arms) std::erase_if(arm, is_same);
  }
  return implied;
}

/// What the arms ask of one table, if each asks something.
build::Subtrees terms_of_table(Rewrite& rewrite, const Source& table, const std::vector<Arm>& arms) {
  build::Subtrees any;
  for (const Arm& arm : arms) {
    build::Subtrees all;
    for (const SyntaxNode* const term : arm)
      if (rewrite.stored.only_table(*table.block, term) == &table) all.push_back(rewrite.subtree(term));
    if (all.empty()) return {};
    if (std::ranges::any_of(arm, [&](const SyntaxNode* term) { return has_node(rewrite.s, term, NodeKind::collate); }))
      all.push_back(build::integer(1));  // rewrite/explicit_collations.hpp
    any.push_back(build::all_of(std::move(all)));
  }
  return {build::any_of(std::move(any))};
}

/// c < ?1 OR (c = ?2 AND id < ?3), as programs ask for the next page.
build::Subtrees bound_of_keyset(Rewrite& rewrite, const std::vector<Arm>& arms) {
  const ParsedStatement& s = rewrite.s;
  const auto first_of = [&](const Arm& arm) { return arm.empty() ? std::nullopt : Comparison::of(s, *arm.front()); };
  std::optional<Comparison> strict;
  for (const Arm& arm : arms)
    if (const auto first = first_of(arm); first && (first->op == ConstraintOp::lt || first->op == ConstraintOp::gt))
      strict = first;
  const auto is_bare = [&](const SyntaxNode* value) {
    return rewrite.facts.is_constant(value, FunctionKind::deterministic) && !has_node(s, value, NodeKind::cast) &&
           !has_node(s, value, NodeKind::collate);
  };
  const auto agrees = [&](const Arm& arm) {
    const auto first = first_of(arm);
    if (!first || (first->op != ConstraintOp::eq && first->op != strict->op)) return false;
    if (rewrite.text(first->left) != rewrite.text(strict->left)) return false;
    const std::string_view own = rewrite.text(first->right), other = rewrite.text(strict->right);
    return own == other || (is_bare(first->right) && is_bare(strict->right) && rewrite.constants.are_identical(own, other));
  };
  if (!strict || !std::ranges::all_of(arms, agrees)) return {};
  return {
      build::infix(rewrite.subtree(strict->left), strict->op == ConstraintOp::lt ? "<=" : ">=", rewrite.subtree(strict->right))};
}

build::Subtrees implied_by_arms(Rewrite& rewrite, const Block& block, const SyntaxNode& term) {
  const auto operands = term.operands(NodeKind::disjunction);
  if (operands.size() < 2 || operands.size() > implying_arms_max) return {};
  std::vector<Arm> arms;
  for (const SyntaxNode* const operand : operands) arms.push_back(plain_terms(rewrite, block, *operand));
  build::Subtrees implied = common_terms(rewrite, arms);
  implied.append_range(bound_of_keyset(rewrite, arms));
  if (block.sources.size() > 1 && rewrite.stored.only_table(block, &term) == nullptr)
    for (const Source& source : block.sources) implied.append_range(terms_of_table(rewrite, source, arms));
  return implied;
}

}  // namespace

void add_prefix_function(sqlite3* db) {
  sqlite3_create_function_v2(db, "$prefix", 2, SQLITE_UTF8 | SQLITE_DETERMINISTIC, nullptr, like_prefix, nullptr, nullptr,
                             nullptr);
}

void add_implied_conditions(Rewrite& rewrite, const Block& block) {
  for (const SyntaxNode* const clause : block.conditions()) {
    for (const SyntaxNode* const term : conjuncts(clause)) {
      build::Subtrees implied;
      for (const auto derive : {range_of_pattern, lists_of_rows, implied_by_arms})
        implied.append_range(derive(rewrite, block, *term));
      if (implied.empty()) continue;
      implied.insert(implied.begin(), rewrite.subtree(term));
      rewrite.changes.replace(*term, build::all_of(std::move(implied)));
    }
  }
}

}  // namespace ddb::sql::optimize
