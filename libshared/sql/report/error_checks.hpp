// Makes a step evaluate each condition that can fail for all rows for which SQLite might (RP9).
//
//   FROM a JOIN b USING (k) WHERE a.n <> 0 AND 10 / a.n > b.m AND a.kind = 3
//
// SQLite may join in any order, but tests the conditions of one clause and table as they are written. So the check computes
// 10 / a.n for all rows of `a` with n <> 0. The step itself is then free to drop rows by `kind`, and by the keys of `b`.
#pragma once

#include <map>
#include <span>
#include <vector>

#include "sql/report/join_graph.hpp"

namespace ddb::sql::report {

/// Collects the checks of all steps of a statement. Borrows its argument.
class ErrorChecks {
 public:
  /// An operator whose rows the conditions read.
  struct Input {
    Operator* rows = nullptr;
    bool is_optional = false;
    Filter::Fence fence = Filter::Fence::all;  // of a check on top of it
  };

  explicit ErrorChecks(Cardinality& cardinality) : cardinality_{cardinality} {}

  void add_table(const Operator& scan) { tables_.push_back({scan.columns, scan}); }
  /// From now on, conditions on the tables of this subquery see only its rows.
  void narrow_tables(const Operator& rows);
  /// SQLite may move a condition on this column into its subquery.
  void add_definition(const Computed& column) { definitions_.emplace(column.id, column.value); }

  /// Takes the conditions of one clause, in their order. Those on groups or subqueries are checked in place, on top of the input.
  /// Fails if an operation on several inputs can fail, and no check of its operands rules that out.
  Planned<void> add_clause(std::span<const Scalar> conditions, std::span<const Input> inputs);
  static std::vector<Input> inputs_of(JoinGraph& graph);

  /// Returns a tree for each check of the tables of `tree`, unless that makes it anyway. `tree` must have all its columns.
  std::vector<Operator> trees_for(const Operator& tree);
  /// What SQLite may compute without a stored row, in any step so far.
  const std::vector<Scalar>& constants() const { return constants_; }

 private:
  struct CheckedTable {
    std::vector<ColumnId> columns;
    Operator rows;
  };
  struct Check {
    CheckedTable table;
    Conditions guards;
    Scalar condition;
  };
  /// Where a condition stands.
  struct Place {
    std::span<const Input> inputs;
    std::span<const Scalar> earlier{};
  };

  bool add_test(const Scalar& condition, const Place& place);
  bool rule_out_errors(const Scalar& value, int bits, const Place& place);
  bool rule_out_by_operands(const Scalar& value, int bits, const Place& place);
  void add_propagated(const Scalar& condition, const Conditions& clause);

  Cardinality& cardinality_;
  std::vector<CheckedTable> tables_;
  std::map<ColumnId, Scalar> definitions_;
  std::vector<Check> checks_;
  std::vector<Scalar> constants_;
};

/// Scalar::can_fail() trusts numeric columns, where SQLite's clients can store anything. This makes the scans decline other values
/// in the columns that the tree computes with. An aggregate at its top needs no such trust.
void check_numeric_columns(Operator& tree);

}  // namespace ddb::sql::report
