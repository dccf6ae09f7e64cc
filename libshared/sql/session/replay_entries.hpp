// The statements of an open transaction, in bounded memory, for a replay after a conflict.
#pragma once

#include <cstddef>
#include <vector>

namespace ddb::sql {

/// `Recorded` holds a statement and what a replay must reproduce of its result. The log is incomplete until start().
/// Not thread-safe.
template <class Recorded, size_t limit_bytes>
class ReplayEntries {
 public:
  using Entry = Recorded;
  static constexpr size_t bytes_max = limit_bytes;

  /// Starts the log of a new transaction.
  void start() {
    entries_.clear();
    bytes_ = 0;
    is_complete_ = true;
  }
  /// Appends the entry that `make` returns, which owns `bytes` outside of itself. If the log is incomplete or would exceed
  /// bytes_max, clears it instead, and does not call `make`.
  template <class Make>
  void add(size_t bytes, const Make& make) {
    bytes_ += sizeof(Entry) + bytes;
    if (!is_complete_ || bytes_ > bytes_max) return clear();
    entries_.push_back(make());
  }
  /// Keeps at most the first `count` entries. The removed ones still count towards bytes_max.
  void truncate(size_t count) {
    while (entries_.size() > count) entries_.pop_back();
  }
  /// Call it when the transaction does or shows something that a replay could not repeat. The entries stay for a running replay.
  void give_up() { is_complete_ = false; }
  /// Gives up, and removes the entries.
  void clear() { give_up(), entries_.clear(); }

  /// True if the transaction can be replayed.
  bool is_complete() const { return is_complete_; }
  const std::vector<Entry>& entries() const { return entries_; }
  /// The newest entry, which must exist.
  Entry& last() { return entries_.back(); }

 private:
  std::vector<Entry> entries_;
  size_t bytes_ = 0;
  bool is_complete_ = false;
};

}  // namespace ddb::sql
