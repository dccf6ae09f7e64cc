// Comparisons that a cursor makes before SQLite sees a row: those that SQLite does not check (BI6), and a plan's filter (BI7).
#pragma once

#include <functional>
#include <span>
#include <vector>

#include "codec/value.hpp"
#include "sql/read/read_plan.hpp"
#include "sql/read/row_selection.hpp"

struct sqlite3_value;

namespace ddb::sql {

/// A conjunction of comparisons. It copies the arguments of xFilter that it needs.
class RowChecks {
 public:
  /// Replaces all checks by these terms, whose operands take the affinity of their columns.
  void start(const Table& table, std::span<const FilterTerm> terms, std::span<sqlite3_value*> arguments);
  /// Adds a term that SQLite checks again, unless its conversions are unknown (BI1), or it lists more than `list_max` values.
  /// Returns the number of values that it has read.
  size_t add_if_certain(const Table& table, const FilterTerm& term, std::span<sqlite3_value*> arguments, Origin origin,
                        size_t list_max);
  void clear() { checks_.clear(); }
  bool empty() const { return checks_.empty(); }
  /// `value_of`: a column of the row, by its id.
  Result<bool> pass(const std::function<Result<codec::ValueView>(uint32_t)>& value_of) const;

 private:
  struct Check {
    FilterTerm term;
    std::vector<Bytes> operands{};  // as parts of keys, in order; none that can match nothing

    void add(const codec::ValueView& operand);
    bool holds_for(const codec::ValueView& value) const;
  };

  std::vector<Check> checks_;
};

}  // namespace ddb::sql
