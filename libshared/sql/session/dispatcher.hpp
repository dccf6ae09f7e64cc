// Owns the classes of a session, and hands each statement to the one that runs its kind (README.md).
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <vector>

#include "sql/schema_text/mark_seals.hpp"
#include "sql/session/definition_runner.hpp"
#include "sql/session/pragma_runner.hpp"
#include "sql/session/record_runner.hpp"
#include "sql/session/system_tables.hpp"
#include "sql/session/truncate_runner.hpp"

namespace ddb::sql {

class Dispatcher : private SessionContext {
 public:
  /// Both must outlive it.
  Dispatcher(env::Kv& kv, Executor& executor) : SessionContext{executor.context(), kv, executor, executor.control()} {}
  ~Dispatcher() { block_.close(); }
  Dispatcher(const Dispatcher&) = delete;
  Dispatcher& operator=(const Dispatcher&) = delete;

  /// Runs exactly one statement of any kind. Outside of a transaction, StatementOptions::locks has no effect.
  Executed execute(Request request, Delivery& delivery);
  /// As Session::start_query().
  SqlResult<void> start_query(Request request, const std::shared_ptr<PausingRows>& rows);
  /// Continues the suspended query, if there is one. Its rows hear of all errors; the caller only of one that has ended the block.
  SqlResult<void> resume_query(bool all);
  /// Call it before anything else: it computes the rest of a suspended query. If that has ended the block, the error stays until
  /// rollback(), so that nothing that was meant for the block runs outside of it.
  SqlResult<void> settle() {
    return lost_ ? std::unexpected(*lost_) : executor_.queries().is_suspended() ? resume_query(true) : SqlResult<void>{};
  }
  /// Returns the columns that a statement would return.
  SqlResult<std::vector<ColumnInfo>> describe(const ParsedStatement& s, const ViewPaths* paths = nullptr);
  void rollback();
  /// As Session::screen_comments().
  void screen_comments() { screens_ = true; }

  ReadTime& time() { return time_; }
  TransactionBlock& block() { return block_; }
  TurnTaker& turns() { return turns_; }
  StatementRunner& runner() { return runner_; }
  AccessCommands& access() { return access_; }
  DefinitionRunner& definitions() { return definitions_; }
  RecordRunner& records() { return records_; }
  TruncateRunner& truncations() { return truncations_; }
  PragmaRunner& pragmas() { return pragmas_; }

 private:
  Executed execute_with_newest_schema(const Request& request, Delivery& delivery,
                                      const std::shared_ptr<const Schema>& written_for);
  Executed execute_in_turn(const Request& request, Delivery& delivery,
                           const std::shared_ptr<const Schema>& written_for = nullptr);
  Executed dispatch(const Request& request, Delivery& delivery);
  Executed dispatch_parsed(const ParsedStatement& s, const Request& request, Delivery& delivery);
  Executed dispatch_command(const ParsedStatement& s, const Request& request, Delivery& delivery);
  Executed dispatch_definition(const ParsedStatement& s, std::span<const Parameter> parameters);
  Executed define(const ParsedStatement& s, std::span<const Parameter> parameters);
  Executed dispatch_pragma(const ParsedStatement& s, const Request& request, Delivery& delivery);
  Executed explain_route(const ParsedStatement& s, const RouteStatement& route, Request request, Delivery& delivery);
  Executed run_postponed(const ParsedStatement& s);
  /// The statements that functions and triggers run have been translated, and their marks are ddb's.
  bool is_screened() const { return screens_ && !stack_.is_running(); }

  // Each uses only those above it.
  ReadTime time_{*this};
  TransactionBlock block_{*this, time_};
  TurnTaker turns_{*this, block_};
  StatementRunner runner_{*this, time_, block_, turns_};
  RowChecker checker_{*this, time_, block_, runner_};
  TransactionCommands commands_{*this, time_, block_, runner_, checker_, std::bind_front(&Dispatcher::run_postponed, this)};
  AccessCommands access_{*this, block_, commands_};
  DefinitionRunner definitions_{*this, block_, turns_, runner_, checker_, access_, commands_};
  RecordRunner records_{*this, block_, turns_};
  TruncateRunner truncations_{*this, block_, turns_, runner_, commands_};
  SystemTables system_tables_{*this, block_, runner_};
  TransactionName name_{*this, block_};
  RightsPragmas rights_{*this, block_, access_, commands_};
  PragmaRunner pragmas_{*this, time_, block_, runner_, checker_, name_, rights_};

  CommentScreen screen_;  // follows every session, because PostgreSQL's readers ask for its setting
  bool screens_ = false;  // false: ddb itself writes the statements
  std::optional<SqlError> lost_;
  std::chrono::steady_clock::time_point yielded_at_{};
};

}  // namespace ddb::sql
