// A SELECT that comes to totals of one table, taken apart: what the table's ranges add up, and a SELECT over their answers.
//
//   SELECT a, count(*), max(b) FROM t WHERE c > 5 GROUP BY a HAVING count(*) > 3 ORDER BY 2
//
//   probe   SELECT 1 FROM t WHERE c > 5                  which keys: the read table's cursor asks their ranges for totals
//   merge   SELECT a, coalesce(sum("$0"), 0), max("$1") FROM "$totals1" AS t GROUP BY a HAVING ... ORDER BY 2
//
// Taken are only statements whose answer cannot depend on where it is computed: conditions that compare columns with
// constants, and totals that come out the same in any order. Sums are so as long as they are of INTEGERs and do not
// overflow: the ranges say so (codec/selection.hpp), and if they do not, the statement runs as if it had not been taken.
//
// A SELECT of the first rows in some order runs as it is, but its ranges leave out the rows that cannot be among them:
//
//   SELECT a, b FROM t WHERE c > 5 ORDER BY b DESC LIMIT 10
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/read/row_selection.hpp"
#include "sql/row/query.hpp"
#include "sql/tree/statement_writer.hpp"

namespace ddb::sql {

/// One step of a condition; its constants are places in the row of a SELECT of constants.
struct ConditionStep {
  codec::SelectOp op = codec::SelectOp::unknown;
  uint32_t column = 0;  // id
  std::vector<size_t> constants = {};
};

/// A WHERE that ranges evaluate exactly as SQLite does.
struct Condition {
  std::vector<ConditionStep> steps;  // postfix

  /// With the values of its constants. False: the result depends on what a column holds.
  bool add_to(RowSelection& rows, const Table& table, const Query& constants) const;
};

struct FirstRows {
  const Table* table = nullptr;
  Condition condition;
  std::vector<codec::SelectOrder> order;  // `column`: id
  std::string constants;                  // SELECT of the condition's constants, then of LIMIT and OFFSET

  /// With the values of `constants`. nullopt: they are too many, or the condition cannot be told.
  std::optional<codec::Selection> selection(const Query& constants) const;
};

struct Totals {
  const Table* table = nullptr;
  std::string name;  // of the module that holds the ranges' answers
  std::vector<uint32_t> group_by;  // columns, by id
  std::vector<codec::SelectAggregate> totals;  // `column`: id
  std::vector<uint64_t> magnitudes_max;  // of each total, if it is a sum: what may be added up in any order
  Condition condition;
  std::string declaration;  // of the module's columns: those of group_by, then "$0", "$1"... in order of the answers' cells
  StatementPtr probe;
  std::string constants;  // SELECT of all constants of the condition; empty: there are none
  std::string merge;

  /// With the values of `constants`. nullopt: it depends on what the column holds.
  std::optional<codec::Selection> selection(const Query& constants) const;
};

/// nullopt: it is no such statement, or may not be one. `merge` has yet to be prepared: SQLite may refuse it.
std::optional<Totals> take_apart(const ParsedStatement& s, const Schema& schema, const std::string& module);

/// nullopt: it is no such statement.
std::optional<FirstRows> first_rows_of(const ParsedStatement& s, const Schema& schema);

}  // namespace ddb::sql
