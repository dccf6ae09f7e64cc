// Estimates how many rows each block of a statement yields, and turns that into hints for xBestIndex.
#pragma once

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "sql/condition/comparison.hpp"
#include "sql/optimize/constants.hpp"
#include "sql/optimize/stored_columns.hpp"
#include "sql/read/plan_hints.hpp"

namespace ddb::sql::optimize {

/// By the table's id. A table without statistics is absent.
using StatisticsByTable = std::map<uint64_t, std::shared_ptr<const TableStatistics>>;

/// One table of a block. A share is the fraction of its rows that pass some conditions.
struct Relation {
  /// A bound that is nullptr is open.
  struct Range {
    const SyntaxNode *lower = nullptr, *upper = nullptr;
  };

  const Source* source = nullptr;
  double rows = 0;  // of the whole table
  bool optional = false;
  bool pinned = false;
  std::map<uint32_t, double> shares = {};  // of comparisons with constants, by column
  double other_share = 1;                  // of all other conditions on this table alone
  std::set<uint32_t> fixed = {};           // columns that equal a constant or a value of an outer block
  std::set<uint32_t> joined = {};          // columns that equal one of another table
  std::map<uint32_t, Range> ranges = {};
  std::set<std::pair<uint32_t, bool>> joined_bounds = {};  // columns that another table bounds; true: from below

  double share() const;
  /// Of reading the rows that pass, by a scan or by the best index.
  double access_cost() const;
};

/// A block together with the subqueries that SQLite merges into it. Conditions on values of outer blocks do not count.
struct Estimate {
  std::vector<Relation> relations;
  double join_share = 1;
  bool complete = true;  // no source of unknown size restricts the rows
  bool sampled = true;   // all tables have statistics
  bool correlated = false;

  const Relation& of(const Source* source) const;
  /// Before grouping and LIMIT.
  double rows() const;
  /// Of finding them all.
  double cost() const;
};

/// Borrows its arguments.
class Estimator {
 public:
  Estimator(Resolver& names, const QueryFacts& facts, const StoredColumns& stored, Constants& constants,
            const StatisticsByTable& statistics)
      : s_{names.statement()},
        blocks_{names.blocks()},
        facts_{facts},
        stored_{stored},
        constants_{constants},
        statistics_{statistics} {}

  const Estimate& of(const Block& block);
  /// LIMIT plus OFFSET, of the block or of one that only passes its rows on. nullopt: there is none, or it is negative or huge.
  std::optional<double> limit_of(const Block& block);
  /// Of rows that have one value of the column.
  double average_share(const StoredColumn& column) const;

  /// The windows of this block need no rows behind its LIMIT.
  void let_limit_pass_windows(const Block& block) { ordered_windows_.insert(block.node); }
  /// Adds what all blocks tell. `limits`: also how early ordered reads may stop. False: the hints would change nothing.
  bool add_hints(PlanHints& hints, bool limits);

 private:
  struct Bounds {
    StoredColumn column;
    const SyntaxNode *lower = nullptr, *upper = nullptr;
  };

  void add_block(const Block& block, bool optional, bool pinned, Estimate& estimate);
  void add_conditions(const Block& block, const SyntaxNode* conditions, Estimate& estimate);
  bool add_comparison(const Block& block, Comparison comparison, std::vector<Bounds>& ranges, Estimate& estimate);
  void add_join(const Block& block, const StoredColumn& column, const Comparison& comparison, Estimate& estimate);
  void add_other(const Block& block, const SyntaxNode& condition, Estimate& estimate);
  std::optional<double> flag_share(const Block& block, const SyntaxNode& condition) const;
  double equal_share(const StoredColumn& column, const std::vector<const SyntaxNode*>& values);
  double list_share(const StoredColumn& column, const SyntaxNode& list);
  double range_share(const Bounds& bounds);
  bool add_order_hint(const Block& block);
  std::shared_ptr<const Distribution> distribution(const StoredColumn& column) const;
  ColumnHints& hints_of(const StoredColumn& column) { return hints_[column.table().id].columns[column.id]; }

  const ParsedStatement& s_;
  const QueryBlocks& blocks_;
  const QueryFacts& facts_;
  const StoredColumns& stored_;
  Constants& constants_;
  const StatisticsByTable& statistics_;
  std::map<size_t, Estimate> estimates_;  // by the first token of the block
  std::map<uint64_t, TableHints> hints_;
  std::set<const SyntaxNode*> ordered_windows_;
};

/// Measures the share of rows that equal one of the given values. `affinity`: of the sampled column.
Constants::Measuring measuring_equal_share(std::shared_ptr<const Distribution> sampled, Affinity affinity);
/// Measures the share of rows within the given bounds, of which the lower one comes first.
Constants::Measuring measuring_range_share(std::shared_ptr<const Distribution> sampled, Affinity affinity, bool has_lower,
                                           bool has_upper);

/// Some key of the table has this column right behind columns of `fixed`.
bool leads_key(const Table& table, uint32_t column, const std::set<uint32_t>& fixed = {});

}  // namespace ddb::sql::optimize
