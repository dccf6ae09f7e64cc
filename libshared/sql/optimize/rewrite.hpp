// One tree with all that is known about it, and the rules that make the next tree of it. README.md shows what each rule does.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sql/optimize/estimator.hpp"
#include "sql/tree/build.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::sql::optimize {

/// What all trees of a statement are analyzed with.
struct Knowledge {
  const VisibleRelations& names;
  FunctionKinds& functions;
  Constants& constants;
  const StatisticsByTable& statistics;
  bool of_change = false;              // the tree is one of the queries of a change
  std::optional<double> stage_rows{};  // that its load is expected to find; nullopt: this tree does not read them
};

/// The analysis is of the tree before its changes, so the next rule needs a new Rewrite.
class Rewrite {
 public:
  Rewrite(StatementPtr tree, const Knowledge& knowledge);

  /// The node with the changes so far.
  Subtree subtree(const SyntaxNode* node) const { return changes.of(*node); }
  /// The node as it was written, for SQLite to compute by itself.
  std::string_view text(const SyntaxNode* node) const { return s.cut(node->span); }
  /// FROM and WHERE of a block, for another query over its rows.
  build::Select over_rows_of(const Block& block, build::Subtrees results) const;
  /// The column by which `block` reads a hidden one of a table. Subqueries in between get one more result for it.
  /// nullopt: a * would show that column.
  std::optional<Subtree> expose(const Block& block, const Source& table, const std::string& hidden);
  /// Lists the columns of each * among the block's results. False: they are not known, and the block stays as it is.
  bool spell_out_stars(const Block& block);
  /// Keeps a statement alive whose nodes the changes have.
  void keep(StatementPtr other) { kept_.push_back(std::move(other)); }

  const StatementPtr statement;
  const ParsedStatement& s;
  Resolver names;
  const QueryBlocks& blocks;
  const QueryFacts facts;
  const StoredColumns stored;
  Estimator estimator;
  Constants& constants;
  FunctionKinds& functions;
  const bool of_change;  // these two as in Knowledge
  const std::optional<double> stage_rows;
  Replacements changes;

 private:
  std::vector<StatementPtr> kept_;
  std::set<const Block*> spelled_out_;  // never iterated
  size_t exposed_ = 0;
};

/// Changes one block, after those within it. The statement's answers stay the same for all values that its guards admit.
using Rule = void(Rewrite& rewrite, const Block& block);

/// No rule is applied to a longer text.
constexpr size_t rewritten_bytes_max = 64 << 10;

/// A tree on its way through the rules. Borrows the knowledge.
class RulePipeline {
 public:
  RulePipeline(StatementPtr tree, const Knowledge& knowledge)
      : knowledge_{knowledge}, rewrite_{std::in_place, std::move(tree), knowledge} {}

  Rewrite* operator->() { return &*rewrite_; }
  Rewrite& operator*() { return *rewrite_; }

  /// True: it has changed the tree. `nested`: also to blocks in parentheses.
  bool apply(Rule& rule, bool nested = true);
  /// To the block of the statement, which must be a change.
  void apply_to_change(Rule& rule);

 private:
  const Knowledge& knowledge_;
  std::optional<Rewrite> rewrite_;
};

Rule inline_views;
Rule fold_conditions;
Rule add_implied_conditions;
Rule turn_semi_joins;
Rule postpone_semi_joins;
Rule pass_join_keys;
Rule read_extremes;
Rule prove_partial_indexes;
Rule name_expressions;
Rule bound_partial_order;
Rule name_sort_keys;
Rule pack_numeric_sums;
Rule pair_outer_joins;
Rule index_subqueries;

/// The operands of AND, unwrapped and flattened; none for nullptr.
inline std::vector<const SyntaxNode*> conjuncts(const SyntaxNode* condition) {
  return condition != nullptr ? condition->operands(NodeKind::conjunction) : std::vector<const SyntaxNode*>{};
}
/// The expression is a call or a CAST whose result is a text or NULL.
bool yields_text(const ParsedStatement& s, const SyntaxNode& expression);
/// Adds the function that add_implied_conditions() calls.
void add_prefix_function(sqlite3* db);

/// Tells the estimator of each SELECT whose windows follow its order, and look only back.
void note_ordered_windows(Rewrite& rewrite);

}  // namespace ddb::sql::optimize
