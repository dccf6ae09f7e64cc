// Compares a tree of operators with the nested loops that SQLite would run in its place.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "sql/report/cardinality.hpp"

namespace ddb::sql::report {

/// Costs are in rows that SQLite scans, as in ../read/plan_hints.hpp. Borrows its arguments.
class CostModel {
 public:
  /// The tree must have all its columns, and no key filters yet.
  CostModel(const Operator& tree, Cardinality& cardinality);

  /// Of running the tree, without handing its rows to SQLite.
  double batch_cost() const { return batch_cost_; }
  /// Of nested loops that always go on with the table that is cheapest to reach, by its best index.
  double loop_cost() const;
  /// True if an index has the rows in the order of this expression.
  bool is_in_key_order(const Scalar& scalar) const;

 private:
  /// What conditions say about the columns of a table.
  struct Constraints {
    std::map<uint32_t, double> shares{};
    std::set<uint32_t> fixed{};  // to single values, so the next column of a key narrows the read further
  };
  struct Leaf {
    Constraints constraints{};
    double cost = 0;  // of reading it by its own conditions
    double rows = 0;  // that pass them
  };
  /// A loop over the rows of one leaf can look up a column of another.
  struct Edge {
    ColumnId from = 0;
    ColumnOrigin to{};
  };
  struct Visit {
    double cost = 0;
    double rows = 0;
  };

  void add(const Operator& tree);
  void add_scan(const Scan& scan, Leaf& leaf);
  void add_edge(const Scalar& from, const Scalar& to);
  Constraints constraints_of(const Conditions& conditions);
  double read_cost(const Table& table, const Constraints& constraints) const;
  Visit visit(ColumnId id, const std::map<ColumnId, double>& reached) const;

  Cardinality& cardinality_;
  std::map<ColumnId, Leaf> leaves_;  // by ColumnOrigin::leaf
  std::vector<Edge> edges_;
  double batch_cost_ = 0;
  double joined_rows_ = 0;
};

}  // namespace ddb::sql::report
