// What GROUP BY or DISTINCT computes. On the wire: append fields and numbers only.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/field_list.hpp"
#include "batch/key_words.hpp"

namespace ddb::batch {

/// All but count_rows, first and sole skip NULLs. Without a term, counts are 0, total is 0.0, and the others are NULL.
/// An average is a sum divided by a count. Sums decline terms that are no numbers, and results that are not finite.
enum class AggregateFunction : uint8_t {
  count_rows = 0,
  count = 1,
  sum = 2,          // SQLite's: INTEGER if all terms are. It declines if some order of the terms might overflow
  total = 3,        // SQLite's: always REAL
  real_sum = 4,     // like total, but NULL without a term
  integer_sum = 5,  // of INTEGERs, as a decimal TEXT of up to 37 digits
  decimal_sum =
      6,    // likewise of what Cell::to_decimal() reads and longer decimals, with the largest scale among the group's terms
  min = 7,  // the first of equal values
  max = 8,
  first = 9,  // the value in the group's first row; no other row is evaluated. It takes neither FILTER nor DISTINCT
  sole = 10,  // like first, but it declines a second row
};

/// Expressions are positions of steps in a Program.
struct Aggregate {
  AggregateFunction function = AggregateFunction::count_rows;
  uint32_t argument = 0;  // not of count_rows; evaluated only where the filter holds
  std::optional<uint32_t> filter{};
  bool distinct = false;
  codec::Collation collation = codec::Collation::binary;  // of min, max and DISTINCT
  bool compensated = false;                               // sums of floats carry their rounding errors along, as from SQLite 3.43
  bool expects_reals = false;  // a sum gets no subtotals of its integers: after a REAL, SQLite rounds for each of them
  bool any_order = false;      // it declines unless all orders of the rows give this result (BT5); `first` then evaluates all

  bool operator==(const Aggregate&) const = default;
  static constexpr auto fields() {
    return FieldList<&Aggregate::function, &Aggregate::argument, &Aggregate::filter, &Aggregate::distinct, &Aggregate::collation,
                     &Aggregate::compensated, &Aggregate::expects_reals, &Aggregate::any_order>{};
  }
};

struct GroupKey {
  uint32_t expression = 0;
  Equality equality{};
  bool any_order = false;  // it declines a group whose values are equal but not identical (BT5)

  bool operator==(const GroupKey&) const = default;
  static constexpr auto fields() { return FieldList<&GroupKey::expression, &GroupKey::equality, &GroupKey::any_order>{}; }
};

/// The result has the keys, as in each group's first row, and then the aggregates. Without aggregates this is DISTINCT.
struct Aggregation {
  std::vector<GroupKey> keys{};
  std::vector<Aggregate> aggregates{};

  bool operator==(const Aggregation&) const = default;
  static constexpr auto fields() { return FieldList<&Aggregation::keys, &Aggregation::aggregates>{}; }
};

}  // namespace ddb::batch
