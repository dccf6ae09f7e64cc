// Adds conditions that follow from a statement's own, and that an index or the order of a join can use.
#include <fmt/format.h>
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
std::string range_of_pattern(Rewrite& rewrite, const Block& block, TokenSpan term) {
  const Syntax& s = rewrite.s;
  if (!s.is_call_of(term, {"pg_like"})) return {};
  const auto arguments = s.arguments(term.first);
  if (arguments.size() < 2 || (arguments.size() > 2 && s.cut(arguments[2]) != "'\\'") || may_have(s, term, NodeKind::collate))
    return {};
  const auto column = rewrite.resolver.column(block, arguments[0]);
  if (!column || !rewrite.resolver.is_constant(arguments[1], FunctionKind::deterministic)) return {};
  const Column* const declared = column->declared();
  const bool is_text = declared != nullptr ? declared->affinity == Affinity::text && declared->collation == Collation::binary
                                           : yields_text(s, arguments[0]);
  const std::string prefix = fmt::format(R"("$prefix"({}, )", s.cut(arguments[1]));
  if (!is_text || rewrite.constants.truth(prefix + "1) > ''") != true) return {};
  return fmt::format(" AND {0} >= {1}0) AND {0} < {1}1)", s.cut(arguments[0]), prefix);
}

/// (a, b) IN ((1, 2), (3, 4)) implies a IN (1, 3) and b IN (2, 4).
std::string lists_of_rows(Rewrite& rewrite, const Block& block, TokenSpan term) {
  const Syntax& s = rewrite.s;
  const auto items = [&](TokenSpan row) {
    return s.symbol(row.first, "(") && s.skip(row.first) == row.last ? s.list({row.first + 1, row.last - 1})
                                                                     : std::vector<TokenSpan>{};
  };
  const auto comparison =
      s.comparison(s.is_call_of(term, {"+"}) ? s.unwrap({term.first + 1, term.last}) : term);  // parse/row_lists.hpp
  if (!comparison || comparison->op != ConstraintOp::in) return {};
  const auto columns = items(comparison->left);
  const TokenSpan rows{comparison->right.first + (s.is(comparison->right.first, "VALUES") ? 1 : 0), comparison->right.last};
  if (columns.size() < 2 || may_have(s, term, NodeKind::select) || may_have(s, rows, NodeKind::cast) ||
      may_have(s, rows, NodeKind::collate))
    return {};
  std::vector<std::string> lists(columns.size());
  for (const TokenSpan row : s.list(rows)) {
    const auto values = items(row);
    if (values.size() != columns.size() || !rewrite.resolver.is_constant(row)) return {};
    for (size_t i = 0; i < values.size(); ++i) lists[i].append(lists[i].empty() ? "" : ", ").append(s.cut(values[i]));
  }
  std::string implied;
  for (size_t i = 0; i < columns.size(); ++i) {
    const auto column = rewrite.resolver.column(block, columns[i]);
    if (column && column->declared() != nullptr &&
        column->declared()->affinity != Affinity::real)  // a list does not round integers
      implied += fmt::format(" AND {} IN ({})", s.cut(columns[i]), lists[i]);
  }
  return implied;
}

/// Comparisons of columns and constants. They cannot fail for a row, so they may be evaluated earlier and twice.
std::vector<TokenSpan> plain_terms(Rewrite& rewrite, const Block& block, TokenSpan arm) {
  const auto is_plain = [&](TokenSpan side) {
    if (side.empty() || rewrite.resolver.is_constant(side)) return true;
    const auto column = rewrite.resolver.column(block, side);
    return column && column->declared() != nullptr;
  };
  auto terms = rewrite.s.conjuncts(arm);
  std::erase_if(terms, [&](TokenSpan term) {
    const auto comparison = rewrite.s.comparison(term);
    return !comparison || !is_plain(comparison->left) || !is_plain(comparison->right) || !is_plain(comparison->upper);
  });
  return terms;
}

using Arms = std::vector<std::vector<TokenSpan>>;  // the plain terms of each operand of an OR

/// Takes the terms that all arms have out of them.
std::string common_terms(const Syntax& s, Arms& arms) {
  std::string implied;
  for (const TokenSpan term : std::vector{arms.front()}) {
    const auto is_same = [&](TokenSpan other) { return s.cut(other) == s.cut(term); };
    if (!std::ranges::all_of(arms, [&](const auto& arm) { return std::ranges::any_of(arm, is_same); })) continue;
    implied.append(" AND ").append(s.cut(term));
    for (auto& arm : arms) std::erase_if(arm, is_same);
  }
  return implied;
}

/// What the arms ask of one table, if each asks something.
std::string terms_of_table(Rewrite& rewrite, const Source& table, const Arms& arms) {
  std::string any;
  for (const auto& arm : arms) {
    std::string all;
    for (const TokenSpan term : arm)
      if (rewrite.resolver.only_table(*table.block, term) == &table)
        all.append(all.empty() ? "" : " AND ").append(rewrite.s.cut(term));
    if (all.empty()) return {};
    const bool collates = std::ranges::any_of(arm, [&](TokenSpan term) { return may_have(rewrite.s, term, NodeKind::collate); });
    any.append(any.empty() ? "" : " OR ").append(all).append(collates ? " AND 1" : "");  // parse/explicit_collations.hpp
  }
  return " AND (" + any + ")";
}

/// c < ?1 OR (c = ?2 AND id < ?3), as programs ask for the next page.
std::string bound_of_keyset(Rewrite& rewrite, const Arms& arms) {
  const Syntax& s = rewrite.s;
  std::optional<Comparison> strict;
  for (const auto& arm : arms) {
    const auto first = arm.empty() ? std::nullopt : s.comparison(arm.front());
    if (first && (first->op == ConstraintOp::lt || first->op == ConstraintOp::gt)) strict = first;
  }
  const auto agrees = [&](const std::vector<TokenSpan>& arm) {
    const auto first = arm.empty() ? std::nullopt : s.comparison(arm.front());
    if (!first || (first->op != ConstraintOp::eq && first->op != strict->op) || s.cut(first->left) != s.cut(strict->left))
      return false;
    const auto is_bare = [&](TokenSpan value) {
      return rewrite.resolver.is_constant(value, FunctionKind::deterministic) && !may_have(s, value, NodeKind::cast) &&
             !may_have(s, value, NodeKind::collate);
    };
    const std::string_view own = s.cut(first->right), other = s.cut(strict->right);
    return own == other || (is_bare(first->right) && is_bare(strict->right) && rewrite.constants.are_identical(own, other));
  };
  if (!strict || !std::ranges::all_of(arms, agrees)) return {};
  return fmt::format(" AND {} {} {}", s.cut(strict->left), strict->op == ConstraintOp::lt ? "<=" : ">=", s.cut(strict->right));
}

std::string implied_by_arms(Rewrite& rewrite, const Block& block, TokenSpan term) {
  const auto operands = rewrite.s.disjuncts(term);
  if (operands.size() < 2 || operands.size() > implying_arms_max) return {};
  Arms arms;
  for (const TokenSpan operand : operands) arms.push_back(plain_terms(rewrite, block, operand));
  std::string implied = common_terms(rewrite.s, arms);
  implied += bound_of_keyset(rewrite, arms);
  if (block.sources.size() > 1 && rewrite.resolver.only_table(block, term) == nullptr)
    for (const Source& source : block.sources) implied += terms_of_table(rewrite, source, arms);
  return implied;
}

}  // namespace

void add_prefix_function(sqlite3* db) {
  sqlite3_create_function_v2(db, "$prefix", 2, SQLITE_UTF8 | SQLITE_DETERMINISTIC, nullptr, like_prefix, nullptr, nullptr,
                             nullptr);
}

void add_implied_conditions(Rewrite& rewrite, const Block& block) {
  for (const TokenSpan clause : block.conditions()) {
    for (const TokenSpan term : rewrite.s.conjuncts(clause)) {
      const std::string implied =
          range_of_pattern(rewrite, block, term) + lists_of_rows(rewrite, block, term) + implied_by_arms(rewrite, block, term);
      if (!implied.empty()) rewrite.replace(term, fmt::format("({}){}", rewrite.text(term), implied));
    }
  }
}

}  // namespace ddb::sql::optimize
