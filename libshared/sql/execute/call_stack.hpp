// The statements that are running: the client's, and those that its functions and triggers have nested in it (../write/routines.hpp).
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/execute/current_transaction.hpp"
#include "sql/execute/restore.hpp"
#include "sql/execute/statement.hpp"

namespace ddb::sql {

/// RT5: the calls of a query for which it may stop, and then start again.
struct MarkedCalls {
  struct Call {
    std::vector<Value> arguments;
    Value result = {};
    bool is_due = true;  // the query has not reached it since its last start
  };
  std::map<int64_t, Call> made = {};   // by their numbers
  std::optional<int64_t> wanted = {};  // the query has stopped for this one
  bool may_stop = false;
  uint64_t nested_writes = 0;  // when the query started
};

/// The innermost running statement. A trigger in SQLite's dialect counts as a part of the statement that fires it.
struct RunningStatement {
  std::string_view sql = {};            // empty: none is running
  bool has_truncate_privilege = false;  // as in its Request
  bool fills_new_table = false;         // as in its StatementOptions
  StatementEffects effects = {};        // the same
  uint64_t partition = 0;               // the same
  std::string without_rules = {};       // the relation whose rules it skips; empty: none
  std::string with_given_keys = {};     // the table for which StatementOptions::gives_keys holds; empty: none
  bool hides_views = false;             // its SQL has tables in place of the views that the client has named
  bool locks_found_rows = false;        // a change locks the rows that it finds by a scan (K5)
  bool keeps_changes = false;           // it has failed, and ON CONFLICT FAIL keeps what it had done
  int64_t rows_before_failure = 0;      // that it had changed itself
};

/// The moment at which a statement began, for its STABLE functions (RT1).
struct StatementStart {
  const WriteBuffer::Past* writes = nullptr;  // nullptr: they see what the calling query sees
  uint64_t definitions = 0;                   // that functions had made by then
};

/// The state of the innermost running statement, or of a trigger in SQLite's dialect within it.
struct StackFrame {
  bool check_unique = false;  // nested statements look their new keys up at once
  bool is_nested = false;
  bool within_change = false;           // an enclosing statement changes rows
  bool is_stable = false;               // it calls a STABLE function, or runs within one (RT1)
  bool pins_schema = false;             // it or an enclosing statement has cursors open, or refers to objects of the schema
  bool needs_snapshot = false;          // it or an enclosing statement will still read at its timestamp
  bool defers_actions = false;          // foreign keys act at its end, and not after each row
  const TriggerSet* fired = nullptr;    // the triggers that have run for the next row that is written
  std::vector<Value> kept = {};         // the arguments of "$keep"()
  std::optional<SqlError> raised = {};  // by a function; SQLite only knows its message
  std::optional<Raise> raise = {};      // the argument of "$raise"()
  MarkedCalls* marked = nullptr;
  std::vector<uint64_t> bodies = {};            // the ids of the running triggers in SQLite's dialect
  Outcome* returning = nullptr;                 // takes the rows of RETURNING, which may spill
  size_t returned_bytes = 0;                    // of those in memory
  WithParts* with = nullptr;                    // the WITH that it is a part of
  const WriteBuffer::Past* snapshot = nullptr;  // that its queries read (SN1); nullptr: the present
  StatementStart start = {};
};

/// Holds the top of the stack, and decides what a nested statement may do. Whoever nests saves the enclosing state by a Restore.
class CallStack {
 public:
  CallStack(const SessionSettings& settings, Workspace& work, CurrentTransaction& txn);

  RunningStatement& statement() { return statement_; }
  StackFrame& frame() { return frame_; }
  bool is_running() const { return !statement_.sql.empty(); }
  bool is_nested() const { return frame_.is_nested; }
  /// True if the next nested statement reads at a timestamp of its own.
  bool renews_snapshot() const { return settings_.is_read_committed() && !frame_.needs_snapshot && !frame_.is_stable; }

  /// RT2: marks the scope in which SQLite runs a change. No nested statement may write there.
  [[nodiscard]] Restore<bool> writing() { return {is_writing_, true}; }
  bool is_writing() const { return is_writing_; }
  /// Begins a run on the stage that lasts for several rows, unless one is open.
  Result<void> enter_stage(bool claims);
  /// Ends that run, if one is open.
  void leave_stage();
  bool is_in_stage() const { return is_in_stage_; }

  /// Call it before a nested change. 0A000: a row is being written.
  SqlResult<void> begin_nested_write();
  /// Call it before a nested definition. 0A000: an enclosing statement needs the schema as it is.
  SqlResult<void> begin_nested_definition();
  /// Counts both, over the life of the session.
  uint64_t nested_writes() const { return nested_writes_; }
  uint64_t nested_definitions() const { return nested_definitions_; }
  /// Notes a change that the failure of the enclosing statement will not undo.
  void note_lasting_change() { ++lasting_changes_; }
  uint64_t lasting_changes() const { return lasting_changes_; }

  /// The scope in which a query that may call functions is stepped. It keeps seeing the writes of this moment (RT1).
  class Reading {
   public:
    enum class Cursors : uint8_t { open, closed };  // closed: the schema may still change
    Reading(CallStack& stack, const Plan& plan, Cursors cursors = Cursors::open);
    ~Reading();
    Reading(const Reading&) = delete;
    Reading& operator=(const Reading&) = delete;

   private:
    WriteBuffer& buffer_;
    Restore<bool> pins_schema_, needs_snapshot_;
    std::optional<WriteBuffer::Past> past_;
  };

  /// While it lives, the running statement remembers its start for its STABLE functions, unless it does already.
  class Started {
   public:
    explicit Started(CallStack& stack);

   private:
    StatementStart start_of(CallStack& stack);

    std::optional<WriteBuffer::Past> past_;
    Restore<StatementStart> start_;
  };
  /// The writes that a STABLE function sees if it is called now; nullptr: all.
  const WriteBuffer::Past* stable_writes() const;

  /// The scope in which something else runs between two steps of a query.
  class BetweenSteps {
   public:
    /// `sees_past`: it sees the same writes as that query. `shares_loads`: as for ReadTables::Suspended.
    explicit BetweenSteps(CallStack& stack, bool sees_past = false, bool shares_loads = false);
    ~BetweenSteps() { buffer_.see(past_); }
    BetweenSteps(const BetweenSteps&) = delete;
    BetweenSteps& operator=(const BetweenSteps&) = delete;

   private:
    WriteBuffer& buffer_;
    const WriteBuffer::Past* const past_;
    ReadTables::Suspended reads_;
  };

 private:
  const SessionSettings& settings_;
  Workspace& work_;
  CurrentTransaction& txn_;
  RunningStatement statement_;
  StackFrame frame_;
  bool is_writing_ = false;
  bool is_in_stage_ = false;
  uint64_t nested_writes_ = 0;
  uint64_t nested_definitions_ = 0;
  uint64_t lasting_changes_ = 0;
};

/// The error 0A000, for what a function may not do within its caller.
inline std::unexpected<SqlError> refuse_nested(std::string message, std::string hint) {
  return std::unexpected(SqlError{{Code::refused, std::move(message), std::move(hint), {}}, "0A000", std::nullopt});
}

}  // namespace ddb::sql
