// Functions and procedures run before the statement that calls them, and triggers after it (execute/firings.hpp).
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "pg/execute/executor.hpp"
#include "pg/execute/routine_host.hpp"

namespace ddb::pg {

class BlockRun;
struct RoutineRows;

/// Of one session. Not thread-safe; calls may suspend the caller.
class RoutineRunner final : public Routines {
 public:
  RoutineRunner(RoutineHost& host, Executor& executor) : host_{host}, executor_{executor} {}

  Tag run_block(const Block& block, bool alone) override;
  Tag run_calls(Statement& statement, const CallsCommand& command, std::span<const sql::Parameter> parameters, Receiver& rows,
                bool alone) override;
  SqlResult<void> describe_calls(Statement& statement, const CallsCommand& command) override;
  StatementTriggers triggers_around(std::string_view change) override;
  SqlResult<void> fire_all(const std::vector<std::string>& triggers) override;
  SqlResult<void> run_fired(const Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows,
                            sql::StatementResult& result, const StatementTriggers& around) override;

  /// A statement once the functions that it calls have run: their results are parameters behind its own.
  struct Called {
    std::shared_ptr<Statement> statement;
    std::vector<sql::Parameter> parameters;
  };
  SqlResult<Called> call_routines(const CallsCommand& command, std::span<const sql::Parameter> parameters);
  /// For StackLevel.
  const char*& stack() { return stack_; }

 private:
  SqlResult<RoutineRows> call_routine(const Routine& routine, std::vector<codec::Value> arguments);
  SqlResult<RoutineRows> run_routine(BlockRun& run, const Routine& routine);
  static SqlResult<RoutineRows> returned_by(BlockRun& run, const Routine& routine);
  SqlResult<RoutineRows> with_settings(const Routine& routine, const std::function<SqlResult<RoutineRows>()>& run);
  Tag call_each_row(const Statement& statement, const std::vector<RoutineCall>& calls, const Called& called, Receiver& rows);
  SqlResult<std::vector<codec::Value>> numbered(const sql::Table& table, std::vector<codec::Value> row);
  SqlResult<std::optional<std::vector<codec::Value>>> fire(const Firing& firing);

  RoutineHost& host_;
  Executor& executor_;
  const char* stack_ = nullptr;
};

}  // namespace ddb::pg
