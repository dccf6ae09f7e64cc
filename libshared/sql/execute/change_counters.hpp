// SQLite's changes(), total_changes() and last_insert_rowid(), without the rows that ddb itself copies into stages.
#pragma once

#include <cstdint>
#include <optional>

#include "sql/execute/workspace.hpp"

namespace ddb::sql {

class ChangeCounters {
 public:
  struct Values {
    int64_t changes = 0;
    int64_t total_changes = 0;
    int64_t last_insert_rowid = 0;
  };

  /// Replaces SQLite's three functions.
  explicit ChangeCounters(Workspace& work);

  /// As of the last statement that has ended.
  Values& values() { return values_; }
  /// Brackets a change of stored rows. Within it, the functions include its rows so far.
  void begin_change();
  void end_change() { total_before_.reset(); }
  bool is_in_change() const { return total_before_.has_value(); }
  /// The rows of the running change and its triggers, as far as SQLite has counted them.
  int64_t changed_so_far() const;

  /// Restores all counters at the end of its scope: a caller does not see those of its triggers and functions.
  class Saved {
   public:
    explicit Saved(ChangeCounters& counters);
    ~Saved();
    Saved(const Saved&) = delete;
    Saved& operator=(const Saved&) = delete;

   private:
    ChangeCounters& counters_;
    const Values values_;
    const std::optional<int64_t> total_before_;
    const int64_t sqlite_rowid_;
  };

 private:
  Workspace& work_;
  Values values_;
  std::optional<int64_t> total_before_;  // SQLite's total when the running change began
};

}  // namespace ddb::sql
