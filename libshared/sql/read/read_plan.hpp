// How a read table will be read: the answer to xBestIndex, and what xFilter goes by.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "env/kv.hpp"
#include "sql/condition/partial_index.hpp"
#include "sql/parse/schema.hpp"
#include "sql/read/sort_keys.hpp"

struct sqlite3_index_info;

namespace ddb::sql {

/// One constraint on one part of a key; `argument` is its place among xFilter's values, from 0; -1 for is_null.
struct KeyTerm {
  enum class Op : uint8_t { eq, is, is_null, in, gt, ge, lt, le, not_null };  // not_null: as a lower bound
  Op op = Op::eq;
  int argument = -1;
  bool operator==(const KeyTerm&) const = default;
};

/// What else is asked of one column of the rows that are scanned, for the ranges to look at; `argument` as above.
struct FilterTerm {
  using Op = ConstraintOp;
  Op op = Op::eq;
  uint32_t column = 0;
  Collation collation = Collation::binary;
  int argument = -1;
  bool operator==(const FilterTerm&) const = default;
};

/// A path through ordered keys: the rows themselves, an index, or one column that a statement's cache sorts.
struct KeyPath {
  enum class Kind : uint8_t { rows, index, column };
  Kind kind = Kind::rows;
  uint64_t index = 0;            // id, of an index
  std::vector<KeyColumn> parts;  // what its keys are made of, in order
  bool unique = false;           // the parts, none of them NULL, tell one row
  std::vector<PartialTerm> where = {};  // of a partial index: it has the rows that fulfil these
  bool operator==(const KeyPath&) const = default;
};

/// One term of an ORDER BY that SQLite leaves to us.
struct OrderTerm {
  uint32_t column = 0;
  codec::KeyOrder order;
  bool operator==(const OrderTerm&) const = default;
};

/// The paths of a table: rows first, then every public index that xBestIndex can know to apply.
std::vector<KeyPath> key_paths(const Table& table);
/// Path of one column without an index: scanned at first, sorted in memory when a statement comes back.
KeyPath column_path(const Column& column);

/// A token index that tells which of the path's rows may be wanted (condition/token_conditions.hpp).
struct Narrowing {
  uint64_t index = 0;
  int argument = -1;
  bool operator==(const Narrowing&) const = default;
};

/// What a read in the order of a sort key does beyond walking its path (ordered_read.hpp).
struct SortKeyOrder {
  SortKey key;
  bool descending = false;
  int bound = -1;            // the argument with the last value of the key that is wanted; -1: none
  bool nulls_apart = false;  // the path has NULLs at the wrong end
  size_t nulls_plan = 0;     // which then read them and the values: places in ReadTable::plans
  size_t values_plan = 0;
  bool operator==(const SortKeyOrder&) const = default;
};

struct ReadPlan {
  KeyPath path;
  std::vector<KeyTerm> equal;        // on parts 0, 1, ...
  std::optional<KeyTerm> lower;      // on the part after them
  std::optional<KeyTerm> upper;
  bool reverse = false;              // walk the path downwards
  std::vector<OrderTerm> order;      // what the path's order, so walked, stands for; empty: none is asked for
  bool point = false;                // every part is equal to something: keys can be made
  int limit = -1;                    // arguments that size the first page, never more (BI2)
  int offset = -1;
  uint32_t rows_wanted = 0;          // the same where SQLite passes no LIMIT: a power of two; zero: all
  uint64_t table_rows = 0;           // by statistics, rounded to a power of two; zero: unknown
  std::optional<SortKeyOrder> key_order;
  std::vector<FilterTerm> filter;    // a row that fails any of these is not asked for; SQLite checks the others again
  std::vector<FilterTerm> checks;    // terms of the key that SQLite does not check again (BI6)
  std::optional<std::vector<uint32_t>> columns;  // ids of those that the statement uses, where that is not all
  env::Cells cells = env::all_cells;             // of `columns` and `filter` (CV3)
  std::optional<Narrowing> narrowing;  // only on the path of rows
  std::string text;                  // for EXPLAIN QUERY PLAN

  /// The part has one value in all that is read, unless affinities spoil it.
  bool fixed(size_t part) const { return part < equal.size() && equal[part].op != KeyTerm::Op::in; }
  bool whole() const { return equal.empty() && !lower && !upper; }
  bool operator==(const ReadPlan&) const = default;
};

struct PlanHints;

/// One call of xBestIndex.
struct ReadQuestion {
  const Table& table;
  const std::vector<KeyPath>& paths;
  const SortKeys& sort_keys;
  sqlite3_index_info* info;
  MisleadingForms forms;
  const PlanHints* hints;  // nullptr: none
};

struct ChosenRead {
  ReadPlan plan;
  std::optional<uint64_t> rows;  // that one loop is expected to examine on its path; nullopt: there are no statistics
};

/// Chooses a plan for what SQLite asks, and fills in all of its answers but idxNum and idxStr.
ChosenRead plan_read(const ReadQuestion& question);

}  // namespace ddb::sql
