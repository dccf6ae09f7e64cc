// The rows of sqlite_sequence. The cluster only stores the last rowid of each table, so this keeps what the session has set beyond that.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "sql/execute/execution_context.hpp"
#include "sql/parse/savepoints.hpp"

namespace ddb::sql {

class SequenceTable : private ExecutionContext {
 public:
  /// nullopt: the counter's row is deleted.
  using Counter = std::optional<int64_t>;
  /// A counter that the session has deleted or set back, and that a higher rowid holds up.
  struct Lowered {
    Counter wanted;
    int64_t last = 0;  // the stored value; once that has moved on, this is void
  };

  /// Registers the table, and the function by which triggers write to it.
  explicit SequenceTable(const ExecutionContext& context);

  /// What triggers of the running change have written, by table. The session carries it out after the statement.
  std::map<uint64_t, Counter>& written_by_triggers() { return written_; }
  std::map<uint64_t, Lowered>& lowered() { return lowered_; }
  /// Remembers the value of a counter that the open transaction sets back.
  void note_set_back(uint64_t table, int64_t before) { set_back_.emplace_back(table, before); }
  /// After a rollback the rows with higher numbers are there again, so those counters return.
  void end_transaction(bool committed);
  /// Follows SAVEPOINT, RELEASE and ROLLBACK TO, after which the counters return that were set back since.
  void change_savepoints(StatementKind kind, std::string_view name);

 private:
  Result<std::shared_ptr<const ListRows>> rows();
  /// Raises the counters again, except the first `kept` that were set back.
  void restore_counters(size_t kept);
  static void write(sqlite3_context* context, int count, sqlite3_value** values);

  std::map<uint64_t, Counter> written_;
  std::map<uint64_t, Lowered> lowered_;
  std::vector<std::pair<uint64_t, int64_t>> set_back_;
  Savepoints<size_t> savepoints_;  // sizes of `set_back_`; a savepoint from when that was empty is not among them
};

}  // namespace ddb::sql
