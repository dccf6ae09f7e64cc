// Conditions that may be evaluated for rows that a policy hides (SE14): comparisons of stored columns, literals and parameters, which cannot
// fail. What is not recognized is not harmless.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "sql/tree/build.hpp"

namespace ddb::sql {

/// Of one statement, which must outlive it.
class HarmlessConditions {
 public:
  /// A table in FROM, or the one that is changed: tokens.
  struct Source {
    size_t name = 0;
    size_t alias = 0;  // `name`: it has none
  };

  /// `tables`: the sources that are stored tables. A column of any other may stand for an expression.
  HarmlessConditions(const ParsedStatement& s, std::vector<Source> tables, std::function<bool(std::string_view)> is_cast);

  /// Whether the source is in the outermost SELECT, which has only such conditions.
  bool surround(const Source& source) const;
  /// Those in the WHERE of the source's query that concern it alone, with `alias` for its own.
  build::Subtrees of_source(const Source& source, std::string_view alias) const;
  /// The same of the table that the statement changes; they may also name its other tables.
  build::Subtrees of_target(const Source& target, TokenSpan where) const;

 private:
  struct Comparison;
  build::Subtrees chosen(const Source& source, std::string_view alias, TokenSpan where, TokenSpan beside) const;
  bool is_comparison(const SyntaxNode& term, Comparison& out) const;
  bool takes_operand(const SyntaxNode& node, Comparison& out) const;
  bool is_harmless(const SyntaxNode& node, const SyntaxNode& results) const;

  const ParsedStatement& s_;
  std::vector<Source> tables_;
  std::function<bool(std::string_view)> is_cast_;
  std::map<std::string, size_t> labels_;  // in lower case: tokens of the aliases that can only mean one of the tables
};

}  // namespace ddb::sql
