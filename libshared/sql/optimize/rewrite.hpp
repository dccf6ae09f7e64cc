// One text with all that is known about it, and the rules that edit it. README.md shows what each rule does.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "sql/optimize/estimator.hpp"
#include "sql/parse/rewriter.hpp"

namespace ddb::sql::optimize {

/// What all texts of a statement are analyzed with.
struct Knowledge {
  const Names& names;
  FunctionTraits& functions;
  Constants& constants;
  const StatisticsByTable& statistics;
};

/// The analysis is of the text before its edits, so the next rule needs a new Rewrite.
class Rewrite {
 public:
  Rewrite(std::string text, const Knowledge& knowledge);

  /// With the edits that lie within it.
  std::string text(TokenSpan span) { return edits_.apply(s.tokens[span.first].offset, s.tokens[span.last - 1].end()); }
  void replace(TokenSpan span, const std::string& text);
  /// Adds a conjunct to the block's WHERE.
  void restrict(const Block& block, const std::string& condition);
  /// SQL by which `block` reads a hidden column of a table. Subqueries in between get one more result column for it.
  /// nullopt: a * would show that column.
  std::optional<std::string> expose(const Block& block, const Source& table, const std::string& quoted_column);

  bool changed() const { return !edits_.empty(); }
  std::string result() { return edits_.apply(); }

  const std::string sql;
  const Syntax s;
  const QueryBlocks blocks;
  const Resolver resolver;
  Estimator estimator;
  Constants& constants;
  FunctionTraits& functions;

 private:
  std::optional<std::vector<std::string>> column_names(const Source& source) const;
  std::vector<const Source*> starred(const Block& block, const ResultColumn& star) const;
  bool spell_out_stars(const Block& block);

  Edits edits_;
  std::set<size_t> spelled_out_;  // blocks, by their first tokens
  size_t exposed_ = 0;
};

/// Edits one block, after those within it. The statement's answers stay the same for all values that its guards admit.
using Rule = void(Rewrite& rewrite, const Block& block);

Rule inline_views;
Rule fold_conditions;
Rule add_implied_conditions;
Rule turn_semi_joins;
Rule postpone_semi_joins;
Rule read_extremes;
Rule name_expressions;
Rule bound_partial_order;
Rule name_sort_keys;
Rule pack_numeric_sums;

/// The expression is a call whose result is a text or NULL.
bool yields_text(const Syntax& s, TokenSpan expression);
/// Adds the function that add_implied_conditions() calls.
void add_prefix_function(sqlite3* db);

}  // namespace ddb::sql::optimize
