// What functions, procedures and triggers may ask of the session that runs them: PostgreSQL's SPI.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "pg/catalog/environment.hpp"
#include "pg/execute/receiver.hpp"
#include "pg/session/notices.hpp"

namespace ddb::pg {

class ErrorReports;
class Executor;
class Performer;
class Planner;
class SchemaView;
class SqlConnection;
struct SessionState;

/// Of one session. Not thread-safe; calls may suspend the caller. Errors have no position: the client has not sent the text.
class RoutineHost {
 public:
  RoutineHost(SessionState& state, SqlConnection& connection, SchemaView& schemas, ErrorReports& errors, Notices& notices,
              Planner& planner, Executor& executor, Performer& performer)
      : state_{state},
        connection_{connection},
        schemas_{schemas},
        errors_{errors},
        notices_{notices},
        planner_{planner},
        executor_{executor},
        performer_{performer} {}

  /// One statement in PostgreSQL's dialect. It is valid while schema() and search_path() stay the same.
  SqlResult<std::shared_ptr<Statement>> read(std::string_view text, std::span<const uint32_t> parameter_types = {});
  /// Fills in its columns and parameter types.
  SqlResult<void> describe(Statement& statement);
  /// Runs any statement within the open transaction.
  Tag run(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows);
  /// Runs `body` in the open transaction, or in one of its own if the statement is `alone`: see Executor::atomically().
  Tag atomically(bool alone, const std::function<Tag()>& body, const Receiver* rows = nullptr);

  /// For a block with handlers. `name` is an SQL identifier.
  SqlResult<void> savepoint(const std::string& name);
  SqlResult<void> release(const std::string& name);
  /// Also releases the savepoint.
  SqlResult<void> roll_back_to(const std::string& name);

  /// As the next statement sees it, with temporary objects. The pointer changes when the schema does.
  std::shared_ptr<const sql::Schema> schema();
  /// nullopt: there is no schema beside public.
  std::optional<std::vector<std::string>> search_path(const sql::Schema& schema) const;
  Settings& settings();
  /// With the current user and role.
  Environment& environment();
  /// It is open while a routine runs.
  sql::Session& session();
  /// While `body` runs, tables with policies are refused instead of filtered.
  void needing_all_rows(const std::function<void()>& body);

  Notices& notices() { return notices_; }
  /// The error as the client would be told of it.
  Report report_of(const SqlError& error);
  /// Yields to other fibers. 57014: the statement was cancelled, or has timed out.
  SqlResult<void> yield();

 private:
  SqlResult<void> execute(const std::string& sql);

  SessionState& state_;
  SqlConnection& connection_;
  SchemaView& schemas_;
  ErrorReports& errors_;
  Notices& notices_;
  Planner& planner_;
  Executor& executor_;
  Performer& performer_;
};

}  // namespace ddb::pg
