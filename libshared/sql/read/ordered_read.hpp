// Reads a path in the order of a sort key (sort_keys.hpp): NULLs apart from the values, and no further than a bound.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "sql/read/read_cursor.hpp"

namespace ddb::sql {

/// Steers one cursor from one xFilter to the next. Errors are the cursor's.
class OrderedRead {
 public:
  /// `plan` has a SortKeyOrder. All three must outlive this.
  OrderedRead(ReadCursor& cursor, ReadTable& table, const ReadPlan& plan) : cursor_{cursor}, table_{table}, plan_{plan} {}
  ~OrderedRead();
  OrderedRead(const OrderedRead&) = delete;
  OrderedRead& operator=(const OrderedRead&) = delete;

  Result<void> start(std::span<sqlite3_value*> arguments);
  Result<void> next();
  bool at_end() const { return beyond_bound_ || cursor_.at_end(); }

 private:
  const SortKeyOrder& order() const { return *plan_.key_order; }
  Result<void> read_part(bool nulls);
  Result<void> find_row();

  ReadCursor& cursor_;
  ReadTable& table_;
  const ReadPlan& plan_;
  std::vector<sqlite3_value*> arguments_;  // owned copies: SQLite's own do not last until the second part
  std::optional<Bytes> bound_;
  bool in_nulls_ = false;
  bool beyond_bound_ = false;
};

}  // namespace ddb::sql
