#include "pg/execute/routine_host.hpp"

#include "pg/execute/executor.hpp"
#include "pg/execute/performer.hpp"

namespace ddb::pg {

namespace {

template <class Value>
SqlResult<Value> unplaced(SqlResult<Value> result) {
  if (!result) result.error().position.reset();
  return result;
}

}  // namespace

SqlResult<std::shared_ptr<Statement>> RoutineHost::read(std::string_view text, std::span<const uint32_t> parameter_types) {
  return unplaced(planner_.read(text, parameter_types));
}

SqlResult<void> RoutineHost::describe(Statement& statement) { return unplaced(planner_.describe(statement)); }

Tag RoutineHost::run(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows) {
  if (auto runs = performer_.ready_to_run(statement); !runs) return std::unexpected(runs.error());
  return unplaced(performer_.perform(statement, parameters, rows, false));
}

Tag RoutineHost::atomically(bool alone, const std::function<Tag()>& body, const Receiver* rows) {
  return executor_.atomically(alone, body, rows);
}

SqlResult<void> RoutineHost::execute(const std::string& sql) {
  const auto done = unplaced(connection_->execute(sql));
  return done ? SqlResult<void>{} : std::unexpected(done.error());
}

SqlResult<void> RoutineHost::savepoint(const std::string& name) { return execute("SAVEPOINT " + name); }

SqlResult<void> RoutineHost::release(const std::string& name) { return execute("RELEASE " + name); }

SqlResult<void> RoutineHost::roll_back_to(const std::string& name) {
  schemas_.doubt_temporaries();
  const auto undone = execute("ROLLBACK TO " + name);
  return undone ? release(name) : undone;
}

std::shared_ptr<const sql::Schema> RoutineHost::schema() { return schemas_.with_temporaries(); }

std::optional<std::vector<std::string>> RoutineHost::search_path(const sql::Schema& schema) const {
  return schemas_.search_path(schema);
}

Settings& RoutineHost::settings() { return state_.settings; }

Environment& RoutineHost::environment() { return state_.environment; }

sql::Session& RoutineHost::session() { return connection_.session(); }

void RoutineHost::needing_all_rows(const std::function<void()>& body) {
  connection_.policies().needing_all_rows([&] { return body(), true; });
}

Report RoutineHost::report_of(const SqlError& error) { return errors_.report_of(error); }

SqlResult<void> RoutineHost::yield() {
  if (state_.locks.yield()) return {};
  return refuse("57014",
                state_.timed_out ? "canceling statement due to statement timeout" : "canceling statement due to user request");
}

}  // namespace ddb::pg
