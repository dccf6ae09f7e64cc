#include "sql/condition/token_conditions.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "sql/condition/index_expressions.hpp"
#include "sql/condition/index_trees.hpp"
#include "sql/condition/indexed_text.hpp"
#include "sql/parse/function_traits.hpp"
#include "sql/parse/hidden_names.hpp"
#include "sql/parse/internal_names.hpp"
#include "sql/parse/node_search.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/tree/build.hpp"
#include "sql/tree/parameters.hpp"
#include "sql/tree/pattern.hpp"

namespace ddb::sql {

namespace {

struct FoundCondition {
  TokenCondition kind;
  const SyntaxNode* pattern;
  std::string qualifier = {};       // of the value's columns
  bool raised = false;              // the value is put in upper case first
  std::string_view threshold = {};  // the setting that a similarity is compared with
};

/// What a token index is on.
struct IndexedValue {
  const Table& table;
  Tokens tokens;
  const ParsedStatement& expression;
  std::optional<IndexedText> text;

  bool has_trigrams() const { return tokens == Tokens::trigrams || tokens == Tokens::word_trigrams; }
};

/// nullopt: the index does not have the tokens of this value.
std::optional<IndexedText> as_indexed(const ParsedStatement& s, TokenSpan value, const IndexedValue& indexed) {
  auto text = indexed_text(s, value, indexed.table);
  if (text && indexed.text) {
    const bool case_counts = !indexed.has_trigrams() && (text->changes_case || indexed.text->changes_case);
    return text->spelling == indexed.text->spelling && !case_counts ? text : std::nullopt;
  }
  const auto qualifier = match_expression(s, value, indexed.expression, indexed.table);
  return qualifier ? std::optional{IndexedText{.spelling = {}, .qualifier = *qualifier}} : std::nullopt;
}

/// A function of two arguments that an index of some kind can help with.
struct IndexedCall {
  std::string_view function;
  size_t argument;  // the indexed one
  Tokens tokens;
  TokenCondition kind;
};

constexpr std::array indexed_calls{
    IndexedCall{"pg_like", 0, Tokens::trigrams, TokenCondition::like},
    IndexedCall{"pg_ilike", 0, Tokens::trigrams, TokenCondition::like},
    IndexedCall{"ts_match_vq", 0, Tokens::lexemes, TokenCondition::tsquery},
    IndexedCall{"ts_match_qv", 1, Tokens::lexemes, TokenCondition::tsquery},
    IndexedCall{"pg_json_contains", 0, Tokens::json_values, TokenCondition::contains_json},
    IndexedCall{"pg_json_within", 1, Tokens::json_values, TokenCondition::contains_json},
    IndexedCall{"pg_json_contains", 0, Tokens::json, TokenCondition::contains_json},
    IndexedCall{"pg_json_within", 1, Tokens::json, TokenCondition::contains_json},
    IndexedCall{"pg_json_has", 0, Tokens::json, TokenCondition::has_key},
    IndexedCall{"pg_json_has_all", 0, Tokens::json, TokenCondition::has_all},
    IndexedCall{"pg_json_has_any", 0, Tokens::json, TokenCondition::has_any},
    IndexedCall{"pg_array_contains", 0, Tokens::elements, TokenCondition::has_all},
    IndexedCall{"pg_array_contains", 1, Tokens::elements, TokenCondition::within},
    IndexedCall{"pg_array_within", 0, Tokens::elements, TokenCondition::within},
    IndexedCall{"pg_array_within", 1, Tokens::elements, TokenCondition::has_all},
    IndexedCall{"pg_array_overlaps", 0, Tokens::elements, TokenCondition::has_any},
    IndexedCall{"pg_array_overlaps", 1, Tokens::elements, TokenCondition::has_any},
};

std::optional<FoundCondition> condition_at(const ParsedStatement& s, const SyntaxNode& node, const IndexedValue& indexed) {
  if (node.children.size() != 2 && (node.children.size() != 3 || s.cut(node[2].span) != "'\\'")) return std::nullopt;  // ESCAPE
  for (const IndexedCall& call : indexed_calls) {
    const bool serves = call.tokens == (indexed.has_trigrams() ? Tokens::trigrams : indexed.tokens);
    if (!node.is(NodeKind::call) || !serves || !s.is(node.token, call.function)) continue;
    if (const auto value = as_indexed(s, node[call.argument].span, indexed))
      return FoundCondition{call.kind, &node[1 - call.argument], value->qualifier, value->raised};
  }
  if (!indexed.has_trigrams() || !node.is(NodeKind::binary) || node.is_negated() || !s.is_any(node.token, {"LIKE", "GLOB"}))
    return std::nullopt;
  const auto qualifier = match_expression(s, node[0].span, indexed.expression, indexed.table);
  if (!qualifier) return std::nullopt;
  return FoundCondition{s.is(node.token, "LIKE") ? TokenCondition::like : TokenCondition::glob, &node[1], *qualifier};
}

/// Two operands, each with what an index on it can find of the other; nullopt: nothing.
struct Relating {
  std::array<const SyntaxNode*, 2> operands{};
  std::array<std::optional<TokenCondition>, 2> kinds{};
  std::string_view threshold = {};
};

Relating relating_networks(const ParsedStatement& s, const SyntaxNode& node) {
  using enum TokenCondition;
  if (node.children.size() < 2) return {};
  const std::array operands{&node[0], &node[1]};
  if (is_call_of(s, node, {"pg_network_has"})) return {operands, {has_network, meets_network}};
  if (is_call_of(s, node, {"pg_network_within"})) return {operands, {meets_network, has_network}};
  if (is_call_of(s, node, {"pg_networks_meet"})) return {operands, {meets_network, meets_network}};
  return node.is(NodeKind::binary) && s.symbol(node.token, "=") ? Relating{operands, {has_network, has_network}} : Relating{};
}

Relating relating_ranges(const ParsedStatement& s, const SyntaxNode& node) {
  using enum TokenCondition;
  if (node.is(NodeKind::binary) && s.symbol(node.token, "=")) return {{&node[0], &node[1]}, {meets_range, meets_range}};
  if (!is_call_of(s, node, {"pg_range_test"}) || node.children.size() != 4) return {};
  const std::array operands{&node[1], &node[3]};
  const std::string_view test = s.cut(node[2].span);
  if (test == "'@>'" || test == "'has'") return {operands, {has_range, meets_range}};
  if (test == "'<@'" || test == "'in'") return {operands, {meets_range, has_range}};
  return test == "'&&'" || test == "'-|-'" ? Relating{operands, {meets_range, meets_range}} : Relating{};
}

Relating relating_words(const ParsedStatement& s, const SyntaxNode& node) {
  using enum TokenCondition;
  if (is_call_of(s, node, {"similarity_op"}) && node.children.size() == 2)
    return {{&node[0], &node[1]}, {similar, similar}, "pg_trgm.similarity_threshold"};
  if (!is_call_of(s, node, {"pg_has_similar_words"}) || node.children.size() != 3) return {};
  const std::string_view whole = s.cut(node[2].span);
  if (whole != "0" && whole != "1") return {};
  return {{&node[0], &node[1]},
          {std::nullopt, similar},
          whole == "1" ? "pg_trgm.strict_word_similarity_threshold" : "pg_trgm.word_similarity_threshold"};
}

/// A table that is joined with itself may have one on either side.
std::vector<FoundCondition> conditions_at(const ParsedStatement& s, const SyntaxNode& node, const IndexedValue& indexed) {
  if (auto found = condition_at(s, node, indexed)) return {*std::move(found)};
  const auto [operands, kinds, threshold] = indexed.tokens == Tokens::networks        ? relating_networks(s, node)
                                            : indexed.tokens == Tokens::ranges        ? relating_ranges(s, node)
                                            : indexed.tokens == Tokens::word_trigrams ? relating_words(s, node)
                                                                                      : Relating{};
  const auto plain = [&](const SyntaxNode* operand) {  // a cidr has the same cell as an inet
    const bool is_wrapped =
        operand->is(NodeKind::collate) || (is_call_of(s, *operand, {"pg_inet"}) && operand->children.size() == 1);
    return is_wrapped ? &(*operand)[0] : operand;
  };
  std::vector<FoundCondition> all;
  for (size_t side = 0; side < kinds.size(); ++side) {
    if (!kinds[side]) continue;
    // Another case has other trigrams for some letters, so the value must be the very one that is indexed.
    if (const auto qualifier = match_expression(s, plain(operands[side])->span, indexed.expression, indexed.table))
      all.push_back({*kinds[side], operands[1 - side], *qualifier, false, threshold});
  }
  return all;
}

/// For upper(E) LIKE Q. These capitals are also those of letters that the index does not fold to them: the dotless i, and U+1C80 to U+1C87.
Subtree without_shared_capitals(Subtree pattern) {
  for (const char* const capital : {"I", "В", "Д", "О", "С", "Т", "Ъ", "Ѣ"})
    pattern = build::call("replace", {pattern, build::text(capital), build::text("_")});
  return pattern;
}

/// It is computed twice.
bool is_repeatable(const ParsedStatement& s, TokenSpan pattern) {
  return !s.tree().may_have(pattern, [&](const SyntaxNode& node) {
    if (!node.is(NodeKind::call)) return node.is(NodeKind::subquery);
    return s.is(node.token, "pg_call") || volatility_of(to_lower(s.name(node.token))) != Volatility::stable;
  });
}

/// SQLite 3.40 lets a "$narrow" in the ON of an outer join filter the side that the join preserves, too.
bool may_filter_preserved_side(const ParsedStatement& s, const SyntaxNode& clause, const FoundCondition& found) {
  const SyntaxNode* const join = clause.is(NodeKind::on) ? join_of(*clause.parent) : nullptr;
  if (join == nullptr || !join->keeps_left) return false;  // tables_with_expressions() has none beside RIGHT or FULL
  const size_t label = label_of(*clause.parent);
  return !s.is_name(label) || !same_name(found.qualifier, quote_name(s.name(label)) + ".");
}

Subtree narrowing_call(const FoundCondition& found, const IndexExpression& hidden, Subtree pattern) {
  if (found.raised) pattern = without_shared_capitals(std::move(pattern));
  if (!found.threshold.empty()) pattern = build::fill<"current_setting(_1) || ' ' || _2">(build::text(found.threshold), pattern);
  const std::string label =
      found.qualifier.empty() ? "" : unquote(std::string_view{found.qualifier}.substr(0, found.qualifier.size() - 1));
  return build::call(internal::narrow_function,
                     {build::column(label, hidden_name(hidden.column)),
                      build::fill<"_1 || _2">(build::text(std::string(1, static_cast<char>(found.kind))), pattern)});
}

}  // namespace

bool name_token_conditions(const ParsedStatement& s, const Schema& schema, Replacements& changes) {
  const auto tables = tables_with_expressions(s, schema);
  if (tables.empty()) return false;
  bool any = false;
  for (const Table* table : tables) {
    for (const IndexExpression& hidden : index_expressions(*table)) {
      const Index& index = *table->index(hidden.index);
      if (index.tokens == Tokens::none) continue;
      const Column* const column = table->column(index.columns.front().column);
      const StatementPtr key = column != nullptr ? lay_out(build::column({}, column->name)) : trees_of(index).keys.front();
      const ParsedStatement& expression = *key;
      const IndexedValue indexed{*table, index.tokens, expression,
                                 indexed_text(expression, {0, expression.tokens.size()}, *table)};
      for (const SyntaxNode& node : s.tree().nodes()) {
        for (const FoundCondition& found : conditions_at(s, node, indexed)) {
          if (!node.is_in_condition() || !is_repeatable(s, found.pattern->span) ||
              may_filter_preserved_side(s, node.clause(), found))
            continue;
          if (!std::exchange(any, true)) number_parameters(s, changes);
          const Subtree narrow = narrowing_call(found, hidden, changes.of(*found.pattern));
          changes.wrap(node, [narrow](const Subtree& own) { return build::all_of({own, narrow}); });
        }
      }
    }
  }
  return any;
}

}  // namespace ddb::sql
