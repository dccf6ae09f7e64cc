// Runs one attempt of a query or change in the current transaction, and owns the classes that do the work (README.md).
#pragma once

#include <string_view>
#include <vector>

#include "sql/execute/change_runner.hpp"
#include "sql/execute/prefetcher.hpp"
#include "sql/execute/schema_editor.hpp"

namespace ddb::sql {

/// Not thread-safe, but for ProgressHandler::interrupt(). Calls may suspend the caller.
class Executor {
 public:
  struct Attempt {
    /// New keys are looked up now, and not at the commit. A nested statement does as its caller.
    bool check_unique = false;
    /// At read committed: the last statement has failed and is this one, so what it had read does not count (P13).
    bool is_retry = false;
  };

  /// `kv` and `catalog` must outlive it.
  Executor(env::Kv& kv, Catalog& catalog, const SessionOptions& options);
  ~Executor() { control_.rollback(); }
  Executor(const Executor&) = delete;
  Executor& operator=(const Executor&) = delete;

  /// K25: a statement outside a transaction has met a conflict, so the next ones lock the rows that an index leads them to.
  void note_conflict() { cautious_statements_ = 256; }

  /// Runs a statement after TransactionControl::begin(), or nested in a running one. Queries stream their rows to `sink`, and changes
  /// leave theirs in the outcome. A failure leaves the transaction as it was, unless it is lost, or ON CONFLICT FAIL has kept rows.
  SqlResult<Outcome> run(const Request& request, RowSink& sink, Attempt attempt);
  /// True if the statement that has failed has left nothing behind, so that it can be retried without its transaction.
  bool may_retry_alone() const { return !txn_.is_lost() && !has_left_changes_; }
  /// Returns the columns of a query or change, without running it. Needs a transaction. `parsed`: as in a Request.
  SqlResult<std::vector<ColumnInfo>> describe(std::string_view sql, const ParsedStatement* parsed = nullptr);
  /// Enables or disables user-defined triggers. refused: a running statement needs them as they are.
  Result<void> use_triggers(bool on, bool as_replica = false);

  const ExecutionContext& context() const { return context_; }
  SessionSettings& settings() { return settings_; }
  Workspace& workspace() { return work_; }
  CurrentTransaction& transaction() { return txn_; }
  const CallStack& stack() const { return stack_; }
  ProgressHandler& progress() { return progress_; }
  ChangeCounters::Values& counters() { return counters_.values(); }
  const StatementErrors& errors() const { return errors_; }
  const Preparer& preparer() const { return preparer_; }
  Privileges& privileges() { return privileges_; }
  Prefetcher& prefetcher() { return prefetcher_; }
  RoutineCalls& calls() { return calls_; }
  ConstraintTiming& constraints() { return timing_; }
  QueryRunner& queries() { return queries_; }
  StageWriter& stage_writer() { return stage_writer_; }
  SequenceTable& sequence_table() { return sequence_table_; }
  StoredPragmas& stored_pragmas() { return stored_pragmas_; }
  TransactionControl& control() { return control_; }
  SchemaEditor& schema_editor() { return schema_editor_; }

 private:
  void apply_options(const Request& request);
  SqlResult<Outcome> run_outermost(const Request& request, RowSink& sink, Attempt attempt);
  SqlResult<Outcome> run_nested(const Request& request, RowSink& sink, Attempt attempt);
  SqlResult<Outcome> plan_and_run(const Request& request, RowSink& sink, Attempt attempt);
  bool choose_snapshot(const Plan& plan, const WithParts* with);
  SqlResult<Outcome> run_lone(const BoundPlan& bound, RowSink& sink);
  SqlResult<void> admit(const Request& request, Plan& plan);
  SqlResult<Outcome> run_part(const BoundPlan& bound, env::LockMode locks, RowSink& sink, const ProgramTriggers::Parts& parts);
  SqlResult<Outcome> run_bound(const BoundPlan& bound, env::LockMode locks, RowSink& sink);

  // Each uses only those above it.
  SessionSettings settings_;
  Workspace work_;
  CurrentTransaction txn_;
  CallStack stack_{settings_, work_, txn_};
  ProgressHandler progress_{settings_, work_, stack_};
  ChangeCounters counters_{work_};
  Privileges privileges_;
  StatementErrors errors_{work_, txn_, stack_, progress_, privileges_};
  Preparer preparer_{settings_, work_, txn_, stack_, counters_, privileges_};
  Stepper stepper_{work_, stack_, progress_, errors_};
  const ExecutionContext context_;
  Prefetcher prefetcher_{context_};
  RoutineCalls calls_{context_};
  ConstraintTiming timing_{context_};
  QueryRunner queries_{context_, calls_, timing_};
  StageWriter stage_writer_{context_};
  ChangeWriter change_writer_{context_, calls_, timing_, stage_writer_};
  SequenceTable sequence_table_{context_};
  ChangeRunner changes_{context_, timing_, change_writer_, sequence_table_};
  StoredPragmas stored_pragmas_{context_};
  TransactionControl control_;
  SchemaEditor schema_editor_;

  uint32_t cautious_statements_ = 0;  // see note_conflict()
  bool has_left_changes_ = false;     // the last statement's nested ones have
};

}  // namespace ddb::sql
