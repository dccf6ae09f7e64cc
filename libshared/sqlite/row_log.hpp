// Records the rowids that a connection's transaction has allocated, and the changes of its last statement.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "sql/parse/answer.hpp"
#include "sql/write/row_watcher.hpp"
#include "sqlite/counter_marks.hpp"

struct sqlite3;

namespace ddb::sqlite {

/// One changed row, as SQLite's update and preupdate hooks report it.
struct RowChange {
  int operation = 0;  // SQLITE_INSERT, SQLITE_UPDATE or SQLITE_DELETE
  const char* schema = "main";
  std::string table;
  bool has_rowid = true;
  int64_t old_rowid = 0, new_rowid = 0;
  int depth = 0;                              // of triggers
  std::vector<sql::Value> before{}, after{};  // only with Detail::values
};

class RowLog final : public sql::RowWatcher {
 public:
  enum class Detail : uint8_t { none, rowids, values };

  /// It tells `counters` of rowids that are drawn or written.
  explicit RowLog(CounterMarks& counters) : counters_{counters} {}

  /// Called when a statement begins to change rows. It may suspend the caller.
  std::function<void()> before_changes;

  /// Before each statement. `inner`: the session's connection.
  void note_changes(sqlite3* inner, Detail detail);
  std::vector<RowChange> take_changes() { return std::exchange(changes_, {}); }

  /// While a program's transaction is open, each attempt of it draws the same rowids, because the program may have seen them.
  /// False forgets them.
  void keep_rowids(bool keep);
  /// A position in the rowids, and the way back to it: a statement that failed and runs again draws the same ones.
  size_t mark() const { return next_; }
  void go_back(size_t mark) { next_ = mark; }

  /// The transaction has given a new row of an AUTOINCREMENT table its id.
  bool drew_autoincrement() const { return drew_autoincrement_; }

  void transaction_begins() override { next_ = 0; }
  void statement_begins() override;
  std::optional<int64_t> earlier_rowid(uint64_t table) override;
  void drew_rowid(uint64_t table, int64_t rowid) override;
  void changes(const sql::Table& table, const sql::RowView* before, const sql::RowView* after) override;
  void changes_temporary(int operation, std::string_view table, int64_t old_rowid, int64_t new_rowid) override;

 private:
  /// Beyond this a transaction draws new rowids when it is repeated.
  static constexpr size_t rowids_max = 1 << 20;

  CounterMarks& counters_;
  sqlite3* inner_ = nullptr;
  Detail detail_ = Detail::none;
  std::vector<RowChange> changes_;
  bool keeps_ = false;
  std::vector<std::pair<uint64_t, int64_t>> rowids_;  // with their tables, in the order drawn
  size_t next_ = 0;
  std::set<uint64_t> drawn_from_;  // tables
  bool drew_autoincrement_ = false;
};

}  // namespace ddb::sqlite
