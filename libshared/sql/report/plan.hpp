// The plan of a report: trees of operators that run in batches, and the query that SQLite runs over their rows (README.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "batch/hash_join.hpp"
#include "sql/parse/schema.hpp"
#include "sql/report/scalar.hpp"
#include "sql/tree/statement_writer.hpp"

namespace ddb::sql::report {

/// A column that an operator computes.
struct Computed {
  ColumnId id{};
  Scalar value{};
};

/// Lets a scan drop the rows whose `key` is not among the built keys of a join above it. The answer is the same without (RP4).
struct KeyFilter {
  uint32_t number = 0;  // Join::Key::filter
  Scalar key{};
};

/// What the conditions of a scan say about its table's key_columns(). All values are constants that compare under their column's
/// collation, and need no affinity. The conditions repeat them, so a wider span gives the same answer.
struct KeyBounds {
  std::vector<Scalar> equal{};    // of the first columns
  std::optional<Scalar> lower{};  // of the next one, inclusive
  std::optional<Scalar> upper{};
};

/// The rows of a table, in the order of its key. Nodes can evaluate all its expressions.
struct Scan {
  struct Read {
    ColumnId id{};
    uint32_t column = 0;  // Column::id, or rowid_column
  };

  const Table* table = nullptr;
  std::vector<Read> reads{};
  KeyBounds bounds{};
  std::vector<Scalar> conditions{};  // all must be true; the most selective one is first
  std::vector<KeyFilter> key_filters{};
};

/// The rows of a query that SQLite runs with the statement's parameters. It may read the outputs of earlier steps.
struct Subquery {
  std::string sql{};
  std::vector<ColumnId> results{};  // one for each of its result columns
};

/// Keeps the rows for which all conditions are true.
struct Filter {
  /// Which tests must not move below it (RP3).
  enum class Fence : uint8_t {
    none,
    functions,  // all but comparisons of columns and constants
    derived,    // those that SQLite would not move into a subquery
    all,
  };

  std::vector<Scalar> conditions{};
  Fence fence = Fence::none;
};

/// Adds columns to those of its input.
struct Project {
  std::vector<Computed> columns{};
};

using batch::JoinKind;

/// As batch::Join. The built input runs first.
struct Join {
  struct Key {
    Scalar left{};
    Scalar right{};
    Collation collation = Collation::binary;
    std::optional<uint32_t> filter{};  // a scan of the probing input asks for its values by this number, unique in the step
  };

  JoinKind kind = JoinKind::inner;
  std::vector<Key> keys{};
  std::vector<Scalar> conditions{};  // on both rows; a match must pass them too
  bool builds_left = false;
  bool null_aware = false;
  ColumnId mark = 0;  // the column that a mark join adds
};

/// A row for each group, in any order; without keys, exactly one row. Its columns are the keys and the calls.
struct Aggregate {
  struct Call {
    ColumnId id{};
    AggregateCall call{};
  };

  std::vector<Computed> keys{};
  std::vector<Call> calls{};
  bool separates_reals = false;  // 1 and 1.0 are different keys, because functions are yet to be applied to them
  bool any_order = false;        // it declines a group whose keys are equal but not identical
};

/// Passes its rows on. It also aggregates them, only to decline if their order could change the answer (RP8).
struct OrderCheck {
  Aggregate aggregate{};
};

/// The first rows of an order. Among equal rows, the earlier ones of the input win, and stay in their order.
struct TopN {
  struct Term {
    Scalar key{};
    bool descending = false;
    bool nulls_first = true;  // in the output, whatever the direction
  };

  std::vector<Term> order{};
  Scalar count{};  // a constant from 0 to 2^32: LIMIT plus OFFSET
};

/// UNION ALL: the rows of its inputs in turn. These all have its columns.
struct Append {};

/// The nodes run an Aggregate, a TopN or a Project whose input is a Scan, if they can evaluate its expressions.
struct Operator {
  std::variant<Scan, Subquery, Filter, Project, Join, Aggregate, TopN, Append, OrderCheck> action{};
  std::vector<Operator> inputs{};   // of a join: left and right
  std::vector<ColumnId> columns{};  // that it passes on: only those that are read later, so there may be none
  double rows = 0;                  // estimated
};

/// The part of one SELECT that runs in batches.
struct Step {
  Operator root{};
  std::string output{};             // the name of the table from which SQLite reads root.columns
  std::string columns{};            // of that table, as CREATE TABLE has them; at least one
  bool streams = false;             // without it, a cursor would compute only the rows that are fetched
  std::vector<Operator> checks{};   // they run first, only to decline where the query might fail by rows (RP9)
  std::vector<Scalar> constants{};  // likewise
};

struct Report {
  std::vector<Step> steps{};            // they run in this order: constants and subqueries may read the outputs of earlier ones
  std::string remainder{};              // the whole statement, over their outputs
  StatementPtr remainder_tree{};        // the same as a tree
  std::vector<std::string> refusals{};  // why other SELECTs of large tables have no step
};

}  // namespace ddb::sql::report
