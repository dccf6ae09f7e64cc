// A test program that includes this lets the parser judge every tree that a pass or PostgreSQL's printer writes, in all its cases.
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <tuple>

#include "sql/parse/parse_counts.hpp"
#include "sql/tree/statement_writer.hpp"

namespace ddb::sql::judged_trees {

inline bool is_as_parsed(const ParsedStatement& written) {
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
  const bool is_equal = std::ranges::equal(written.tokens, parsed.tokens, {}, of_token, of_token) &&
                        std::ranges::equal(written.tree().nodes(), parsed.tree().nodes(), is_same);
  parse_counts = counts;
  return is_equal;
}

inline const auto judges_trees = written_statement_observer = [](const ParsedStatement& written) {
  if (!is_as_parsed(written)) FAIL_CHECK("the parser makes another tree of: " << written.text.substr(0, 2000));
};

}  // namespace ddb::sql::judged_trees
