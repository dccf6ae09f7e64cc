#include "sql/bind/sources.hpp"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

#include "sql/bind/scopes.hpp"
#include "sql/parse/function_traits.hpp"
#include "sql/parse/syntax_tree.hpp"

namespace ddb::sql {

namespace {

/// Reserved words, behind which a comma separates no sources.
bool ends_sources(const ParsedStatement& s, size_t i) {
  static constexpr std::array<std::string_view, 11> words{"SELECT", "WHERE",  "GROUP",     "HAVING", "ORDER",    "LIMIT",
                                                          "UNION",  "EXCEPT", "INTERSECT", "VALUES", "RETURNING"};
  return s.is(i, "SET") || std::ranges::any_of(words, [&](std::string_view word) { return s.is(i, word); });
}

/// Rights are checked by these names, so a statement without a tree needs them too.
std::vector<SourceName> sources_by_tokens(const ParsedStatement& s) {
  std::vector<SourceName> found;
  std::vector<bool> lists{false};  // outside of parentheses, and in each that is open: a comma is followed by a source
  bool next = false;
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    const bool begins = std::exchange(next, false);
    if (s.symbol(i, "(")) {
      lists.push_back(begins);  // (a JOIN b), or a query, whose first word says so
      next = begins;
    } else if (s.symbol(i, ")")) {
      if (lists.size() > 1) lists.pop_back();
    } else if (s.symbol(i, ",")) {
      next = lists.back();
    } else if (s.tokens[i].kind == TokenKind::semicolon || ends_sources(s, i)) {
      lists.back() = false;
    } else if (s.is(i, "FROM")) {
      const bool compares = i > 0 && s.is(i - 1, "DISTINCT");  // a IS DISTINCT FROM b
      if (!compares) lists.back() = next = true;
    } else if (s.is(i, "JOIN") || (s.is(i, "IN") && !s.symbol(i + 1, "("))) {
      next = true;
    } else if (begins && s.is_name(i)) {
      const bool qualified = s.symbol(i + 1, ".") && s.is_name(i + 2);
      found.push_back({i, qualified ? i + 2 : i});
      if (qualified) i += 2;
    }
  }
  return found;
}

const SyntaxNode* innermost_query(const SyntaxNode* node) {
  while (node != nullptr && !node->is(NodeKind::query)) node = node->parent;
  return node;
}

/// Whether a qualifier means a table of its own query, or a schema. Without a tree it is taken for the trigger's row.
bool hides_row(const ParsedStatement& s, size_t qualifier) {
  const SyntaxNode* const node = s.tree().at(qualifier);
  if (node == nullptr) return false;
  if (!node->is(NodeKind::column) || node->token != node->span.first + 2) return true;
  const SyntaxNode* const source = source_named_at(s, qualifier);
  return source != nullptr && innermost_query(source) == innermost_query(node);
}

}  // namespace

std::vector<SourceName> sources_of(const ParsedStatement& s) {
  if (!s.contains(s.all(), "FROM") && !s.contains(s.all(), "IN")) return {};  // spares a long INSERT its tree
  if (s.tree().root() == nullptr) return sources_by_tokens(s);
  std::vector<SourceName> found;
  for (const SyntaxNode& node : s.tree().nodes())
    if (node.is_relation() || (node.is(NodeKind::target) && s.is(node.parent->token, "DELETE")))
      found.push_back({node.span.first, node.token});
  std::ranges::sort(found, {}, &SourceName::name);
  return found;
}

bool may_use_relation(const ParsedStatement& s, const std::function<bool(const std::string&)>& test) {
  if (!s.head.on_table.empty() && test(s.own_name(s.head.on_table))) return true;
  return s.tree().may_have(s.all(), [&](const SyntaxNode& node) {
    return (node.is_relation() || node.is(NodeKind::target)) && node.common_table == nullptr && test(s.name(node.token));
  });
}

size_t count_selects(const ParsedStatement& s) {
  size_t count = 0;
  for (size_t i = 0; i < s.tokens.size(); ++i) count += s.is(i, "SELECT") ? 1 : 0;
  return count;
}

std::vector<NamingCall> naming_calls(const ParsedStatement& s) {
  std::vector<NamingCall> found;
  for (size_t i = 0; i + 3 < s.tokens.size(); ++i) {
    if (!s.symbol(i + 1, "(") || !s.is_name(i)) continue;
    std::string function = to_lower(s.name(i));
    const bool names_sequence = writes_sequence(function) || function == "currval";
    if (!names_sequence && !is_routine_call(function) && function != "pg_immutable") continue;
    const bool is_literal = s.tokens[i + 2].kind == TokenKind::string && s.is_any(i + 3, {",", ")"});
    found.push_back({std::move(function), is_literal ? std::optional{i + 2} : std::nullopt, names_sequence});
  }
  return found;
}

DefinitionNames DefinitionNames::of(const ParsedStatement& s) {
  DefinitionNames out;
  for (size_t i = 1; i < s.tokens.size(); ++i) {
    if (s.is(i - 1, "REFERENCES")) out.parents.push_back(s.name(s.symbol(i + 1, ".") ? i + 2 : i));
    if (s.is_any(i - 1, {"INTO", "UPDATE", "REFERENCES"})) out.targets.push_back(s.name(i));
    else if (s.is_identifier(i)) out.others.push_back(s.name(i));
  }
  if (const size_t last = s.tokens.size() - 1; s.is(last - 2, "RENAME") && s.is(last - 1, "TO")) out.renamed_to = s.name(last);
  return out;
}

std::vector<RowReference> row_references(const ParsedStatement& s, TokenSpan span) {
  std::vector<RowReference> found;
  for (size_t qualifier = span.first; qualifier + 2 < span.last; ++qualifier) {
    if (!s.symbol(qualifier + 1, ".")) continue;
    const bool is_new = equal_nocase(s.name(qualifier), "new");
    if ((is_new || equal_nocase(s.name(qualifier), "old")) && !hides_row(s, qualifier))
      found.push_back({is_new, s.name(qualifier + 2), s.tokens[qualifier].offset, s.tokens[qualifier + 2].end(), qualifier + 2});
  }
  return found;
}

}  // namespace ddb::sql
