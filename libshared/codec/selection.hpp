// What a scan wants of the rows that it meets: which of them, which of their cells, or what they come to together.
//
// A gateway writes a Selection, the range that is scanned goes by it; nobody between them looks inside. Values are
// compared as parts of keys (key.hpp), which sort as SQLite sorts: so there is one notion of order, and constants come
// with affinity and collation applied by whoever knows the statement.
//
// Selections and what totals answer are on the wire: append fields and numbers only, never reuse.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/field_list.hpp"
#include "base/result.hpp"
#include "codec/key.hpp"
#include "codec/row.hpp"
#include "codec/value.hpp"
#include "env/kv.hpp"

namespace ddb::codec {

/// One part of the rows' keys, behind their prefix.
struct SelectKeyPart {
  bool descending = false;
  bool real = false;  // numbers in it are REAL

  bool operator==(const SelectKeyPart&) const = default;
  static constexpr auto fields() { return FieldList<&SelectKeyPart::descending, &SelectKeyPart::real>{}; }
};

/// Where a column's value is: in its cell; in the key, when that is NULL; `missing`, when the row has no such cell.
struct SelectColumn {
  uint32_t cell = 0;
  std::optional<uint32_t> part;  // of the key
  Bytes missing;                 // a row of one cell; empty: NULL

  bool operator==(const SelectColumn&) const = default;
  static constexpr auto fields() { return FieldList<&SelectColumn::cell, &SelectColumn::part, &SelectColumn::missing>{}; }
};

/// A step of a condition in postfix order. Comparisons push true, false or unknown; the last three take theirs from there.
enum class SelectOp : uint8_t {
  eq = 1, ne, lt, le, gt, ge,  // column and parts[0]; unknown when the column is NULL
  in,                          // any of the parts, which ascend; `unknown`: NULL is among what was listed
  is_null,
  unknown,                     // always
  both, either, negate,
};

struct SelectStep {
  SelectOp op = SelectOp::unknown;
  uint32_t column = 0;  // place in Selection::columns
  Collation collation = Collation::binary;
  std::vector<Bytes> parts = {};  // ascending parts of keys, folded by the collation; none is NULL
  bool unknown = false;

  bool operator==(const SelectStep&) const = default;
  static constexpr auto fields() {
    return FieldList<&SelectStep::op, &SelectStep::column, &SelectStep::collation, &SelectStep::parts, &SelectStep::unknown>{};
  }
};

/// What rows come to. NULLs count for `rows` alone.
enum class SelectTotal : uint8_t {
  rows = 1,  // one cell: how many
  count,     // one cell: how many
  sum,       // three: how many, their sum, the sum of their magnitudes; the last is NULL, and the second of no use, where
             // a value is no INTEGER, or the magnitudes exceed INTEGER: adding up in another order may give something else
  min, max,  // one: the first such value in the order of the scan; NULL: none
};

struct SelectAggregate {
  SelectTotal total = SelectTotal::rows;
  uint32_t column = 0;
  Collation collation = Collation::binary;  // of min and max

  bool operator==(const SelectAggregate&) const = default;
  static constexpr auto fields() {
    return FieldList<&SelectAggregate::total, &SelectAggregate::column, &SelectAggregate::collation>{};
  }
};

/// A term of an order.
struct SelectOrder {
  uint32_t column = 0;
  Collation collation = Collation::binary;
  bool descending = false;
  bool nulls_last = false;

  bool operator==(const SelectOrder&) const = default;
  static constexpr auto fields() {
    return FieldList<&SelectOrder::column, &SelectOrder::collation, &SelectOrder::descending, &SelectOrder::nulls_last>{};
  }
};

struct Selection {
  static constexpr size_t columns_max = 256;
  static constexpr size_t steps_max = 1024;
  static constexpr size_t first_max = 4096;

  std::vector<SelectKeyPart> key;
  std::vector<SelectColumn> columns;   // that the rest speaks of
  std::vector<SelectStep> condition;   // empty: every row will do; else its result must be true
  std::optional<std::vector<uint32_t>> cells;  // ascending: only these are given out, others as NULL or not at all
  /// Not empty: no rows are given out, but the totals of each group of them, in order of first appearance. A group has
  /// identical values in `group_by` columns, and is a row itself: its key those values, its value the totals' cells, either
  /// by encode_row(0, ...). No row, no group.
  std::vector<SelectAggregate> totals;
  std::vector<uint32_t> group_by;
  /// Not zero: of each page only the first so many rows in `order` are given out, in the order of the scan, which also decides among equals.
  /// Earlier releases give out all.
  uint32_t first = 0;
  std::vector<SelectOrder> order = {};
  /// Only rows for which is_sampled() holds at this level are looked at: one in 2^level. Earlier releases look at all.
  uint32_t sample_level = 0;

  bool operator==(const Selection&) const = default;
  static constexpr auto fields() {
    return FieldList<&Selection::key, &Selection::columns, &Selection::condition, &Selection::cells, &Selection::totals,
                     &Selection::group_by, &Selection::first, &Selection::order, &Selection::sample_level>{};
  }
};

}  // namespace ddb::codec
