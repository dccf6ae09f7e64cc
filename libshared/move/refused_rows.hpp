// The rows that the target cannot store, until the source changes or deletes them (MV10).
#pragma once

#include <map>
#include <utility>

#include "move/event.hpp"

namespace ddb::move {

/// No I/O.
class RefusedRows {
 public:
  static constexpr size_t bytes_max = 256 << 20;  // of memory, roughly

  /// `why`: the target's message.
  void add(const Table& table, Row row, std::string why);
  /// If the change is of a refused row, forgets that row, and leaves an insert or nothing of the change.
  void absorb(Change& change);
  /// Forgets the rows of a table that was emptied.
  void clear(const Table& table);

  bool empty() const { return rows_.empty(); }
  bool full() const { return bytes_ >= bytes_max; }
  /// Names one of the rows, and why it was refused. There must be one.
  std::string describe() const;

 private:
  struct Entry {
    const Table* table = nullptr;
    Row row{};
    std::string why{};
    size_t bytes = 0;
  };

  std::multimap<std::pair<std::string, Row>, Entry> rows_;  // by table and identity
  size_t bytes_ = 0;
};

}  // namespace ddb::move
