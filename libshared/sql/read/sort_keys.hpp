// Hidden columns of a read table that stand for an order.
//
// SQLite tells xBestIndex of no ORDER BY that has an expression, or NULLs at the other end. So each column and expression of a key
// has two sort keys: BLOBs that are never NULL, and sort as its values do, with NULL lowest in one and highest in the other.
// It has two more for each order of a language that a key gives it.
// They are right whoever sorts or compares them, and a read along an index delivers their order (ordered_read.hpp).
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

struct SortKey {
  uint32_t column = 0;      // id of the column or expression
  size_t position = 0;      // of that among the read table's columns
  codec::KeyOrder order{};  // ascending
  bool nulls_high = false;
  size_t language = 0;  // numbers the orders of languages that the table has; zero: it is the column's own order

  Bytes of(const codec::ValueView& value) const;
  /// Quoted.
  std::string name() const;
  bool operator==(const SortKey&) const = default;
};

class SortKeys {
 public:
  explicit SortKeys(const Table& table);

  /// They are the read table's last columns, in this order.
  const std::vector<SortKey>& all() const { return keys_; }
  size_t first_position() const { return first_; }
  /// nullptr: the read table's column with this number is no sort key.
  const SortKey* at(int number) const {
    return number >= static_cast<int>(first_) ? &keys_[static_cast<size_t>(number) - first_] : nullptr;
  }
  /// `language`: nullptr for the column's own order.
  std::optional<SortKey> find(uint32_t column, bool nulls_high, const codec::TextOrder* language = nullptr) const;

 private:
  size_t first_ = 0;
  std::vector<SortKey> keys_;
};

/// False if the schema rules NULL out for this column or expression.
bool may_be_null(const Table& table, uint32_t column);

}  // namespace ddb::sql
