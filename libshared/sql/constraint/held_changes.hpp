// Changes of rows whose foreign keys act, and are checked, only after later changes of the same statement (SN3).
#pragma once

#include <cstdint>
#include <functional>

#include "sql/row/rows.hpp"
#include "sql/row/write_buffer.hpp"

namespace ddb::sql {

/// A list that spills, and can be read more than once. Not thread-safe. Errors: as of WriteBuffer::make_room().
class HeldChanges {
 public:
  /// The arguments of ForeignKeyChecks::on_change().
  struct Change {
    uint64_t table = 0;
    const RowView* before = nullptr;
    const RowView* after = nullptr;
    bool beyond = false;
  };

  uint64_t size() const { return size_; }
  Result<void> add(const Change& change, const SpillPolicy& policy);
  /// Keeps the first `size` changes.
  void truncate(uint64_t size) { size_ = size; }
  /// Passes the changes to `take` in their order, until it fails.
  Result<void> for_each(const std::function<Result<void>(const Change&)>& take) const;

 private:
  WriteBuffer by_number_;  // entries from size_ on are stale
  uint64_t size_ = 0;
};

}  // namespace ddb::sql
