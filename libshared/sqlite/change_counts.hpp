// What sqlite3_changes(), sqlite3_total_changes() and sqlite3_last_insert_rowid() return.
#pragma once

#include <atomic>
#include <cstdint>

namespace ddb::sqlite {

/// Any thread may read them. They are changed under SQLite's mutex of the connection.
class ChangeCounts {
 public:
  int64_t changes() const { return changes_; }
  int64_t total_changes() const { return total_changes_; }
  int64_t last_insert_rowid() const { return last_insert_rowid_; }
  void set_changes(int64_t changes) { changes_ = changes; }
  void set_last_insert_rowid(int64_t rowid) { last_insert_rowid_ = rowid; }

  /// Takes the session's total, without what was repeated or undone.
  void follow_session(int64_t total_changes) { total_changes_ = total_changes - uncounted_; }
  /// The session has counted changes again that it has only repeated.
  void note_repeated(int64_t changes) { uncounted_ += changes; }
  /// The last change was rolled back by the library.
  void uncount_last_change() {
    const int64_t changes = changes_.exchange(0);
    total_changes_ -= changes;
    uncounted_ += changes;
  }
  /// A statement has changed rows of an attached database.
  void count_attached(int64_t changes, int64_t total_changes) {
    changes_ = changes;
    total_changes_ += total_changes;
    uncounted_ -= total_changes;
  }
  /// Returns to earlier counts, as if the changes since then had not happened.
  void go_back(int64_t changes, int64_t total_changes) {
    uncounted_ += total_changes_ - total_changes;
    total_changes_ = total_changes;
    changes_ = changes;
  }

 private:
  std::atomic<int64_t> changes_ = 0, total_changes_ = 0, last_insert_rowid_ = 0;
  int64_t uncounted_ = 0;  // that the session has counted, and the program is not to
};

/// What is done until the end of a scope is no change that the program counts.
class KeepsCounts {
 public:
  explicit KeepsCounts(ChangeCounts& counts)
      : counts_{counts}, changes_{counts.changes()}, total_changes_{counts.total_changes()} {}
  ~KeepsCounts() { counts_.go_back(changes_, total_changes_); }
  KeepsCounts(const KeepsCounts&) = delete;
  KeepsCounts& operator=(const KeepsCounts&) = delete;

 private:
  ChangeCounts& counts_;
  const int64_t changes_, total_changes_;
};

}  // namespace ddb::sqlite
