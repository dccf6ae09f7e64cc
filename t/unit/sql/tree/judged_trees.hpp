// A test program that includes this lets the parser judge every tree that a pass or PostgreSQL's printer writes, in all its cases.
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <optional>
#include <string_view>
#include <tuple>

#include "sql/parse/parse_counts.hpp"
#include "sql/tree/statement_writer.hpp"

namespace ddb::sql::judged_trees {

/// Returns the first token or node that the parser reads otherwise; nullopt: there is none.
inline std::optional<std::string_view> first_difference(const ParsedStatement& written) {
  const auto counts = parse_counts;
  const ParsedStatement parsed = parse_statement(written.text);
  const auto of_token = [](const Token& token) { return std::tuple{token.kind, token.offset, token.size}; };
  const auto fields = [](const SyntaxNode& node) {
    return std::tuple{node.kind,       node.span.first,  node.span.last,  node.token,    node.children.size(),
                      node.keeps_left, node.keeps_right, node.is_natural, node.is_cross, node.common_table != nullptr};
  };
  // An operator whose loose operand has been replaced may still count as loose, which only costs parentheses.
  const auto is_same = [&](const SyntaxNode& own, const SyntaxNode& other) {
    return fields(own) == fields(other) && own.loosest <= other.loosest;
  };
  const auto& nodes = written.tree().nodes();
  const auto token = std::ranges::mismatch(written.tokens, parsed.tokens, {}, of_token, of_token).in1;
  const auto node = std::ranges::mismatch(nodes, parsed.tree().nodes(), is_same).in1;
  parse_counts = counts;
  if (token != written.tokens.end()) return written.text.substr(token->offset, token->size);
  if (node != nodes.end()) return written.cut(node->span);
  const bool is_whole = written.tokens.size() == parsed.tokens.size() && nodes.size() == parsed.tree().nodes().size();
  return is_whole ? std::nullopt : std::optional<std::string_view>{"its end"};
}

inline const auto judges_trees = written_statement_observer = [](const ParsedStatement& written) {
  if (const auto difference = first_difference(written))
    FAIL_CHECK("the parser makes another tree of " << difference->substr(0, 500) << " in: " << written.text.substr(0, 2000));
};

}  // namespace ddb::sql::judged_trees
