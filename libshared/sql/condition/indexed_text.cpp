#include "sql/condition/indexed_text.hpp"

#include <algorithm>

#include "sql/parse/syntax_tree.hpp"
#include "sql/tsearch/config.hpp"

namespace ddb::sql {

namespace {

/// Everything it accepts uses its operands as texts and || is associative, so neither casts to text nor parentheses change a result.
class TextSpeller {
 public:
  TextSpeller(const ParsedStatement& s, const Table& table) : s_{s}, table_{table} {}

  std::optional<IndexedText> read(const SyntaxNode& node) {
    if (!spell(node)) return std::nullopt;
    out_.qualifier = qualifier_.value_or("");
    return out_;
  }

 private:
  bool spell(const SyntaxNode& node) {
    switch (node.kind) {
      case NodeKind::parentheses: return spell(node[0]);
      case NodeKind::cast: return equal_nocase(s_.cut({node[0].span.last + 1, node.span.last - 1}), "text") && spell(node[0]);
      case NodeKind::binary: return s_.symbol(node.token, "||") && spell(node[0]) && add("||") && spell(node[1]);
      case NodeKind::literal: return is_string(node) && add(s_.at(node.token));
      case NodeKind::column: return column(node);
      case NodeKind::call: return call(node);
      default: return false;
    }
  }

  bool add(std::string_view text) { return out_.spelling += text, true; }
  bool is_string(const SyntaxNode& node) const {
    return node.is(NodeKind::literal) && s_.tokens[node.token].kind == TokenKind::string;
  }

  bool call(const SyntaxNode& node) {
    if (!s_.is_any(node.token, {"coalesce", "to_tsvector", "setweight", "tsvector_concat"})) return false;
    add(to_lower(s_.at(node.token)) + "(");
    // 'pg_catalog.english' is 'english'.
    const bool names_config = s_.is(node.token, "to_tsvector") && node.children.size() == 2 && is_string(node[0]);
    if (names_config)
      if (const auto config = tsearch::config_named(s_.name(node[0].token)))
        return add(quote_text(config->name) + ",") && spell(node[1]) && add(")");
    return std::ranges::all_of(
        node.children, [&](const SyntaxNode* one) { return spell(*one) && add(one == node.children.back() ? ")" : ","); });
  }

  bool column(const SyntaxNode& node) {
    const std::string qualifier = node.span.first < node.token ? quote_name(s_.name(node.token - 2)) + "." : "";
    const Column* const found = node.span.first + 2 >= node.token ? table_.find_column(s_.name(node.token)) : nullptr;
    if (found == nullptr || qualifier_.value_or(qualifier) != qualifier) return false;
    qualifier_ = qualifier;
    return add(quote_name(found->name));
  }

  const ParsedStatement& s_;
  const Table& table_;
  std::optional<std::string> qualifier_;  // once a column has been read
  IndexedText out_;
};

}  // namespace

std::optional<IndexedText> indexed_text(const ParsedStatement& s, TokenSpan expression, const Table& table) {
  const SyntaxNode* const whole = s.tree().expression(expression);
  if (whole == nullptr) return std::nullopt;
  const SyntaxNode& node = whole->unwrapped();
  const bool is_unary_call = node.is(NodeKind::call) && node.children.size() == 1;
  const bool lowered = is_unary_call && s.is_any(node.token, {"lower", "pg_lower"});
  const bool raised = is_unary_call && s.is_any(node.token, {"upper", "pg_upper"});
  auto out = TextSpeller{s, table}.read(lowered || raised ? node[0] : node);
  if (out) out->changes_case = lowered || raised, out->raised = raised;
  return out;
}

}  // namespace ddb::sql
