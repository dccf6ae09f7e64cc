#include "pg/execute/runner.hpp"

#include "gateway/statement_shape.hpp"
#include "pg/execute/statement_traits.hpp"
#include "pg/session/error_reports.hpp"

namespace ddb::pg {

Tag Runner::run(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone) {
  if (auto runs = performer_.ready_to_run(statement); !runs) return std::unexpected(runs.error());
  // The session may refuse a setting, and the client has to be able to change that.
  if (auto opened = is_setting(statement.command) ? connection_.open() : transaction_.ready_session(); !opened)
    return std::unexpected(opened.error());
  monitor_.begin_statement(statement);
  const auto scope = gateway::statement_crash_scope(monitor_.last_statement(), gateway::Protocol::postgresql);
  connection_->lock_timeout(state_.settings.lock_timeout());
  // It may lock rows before one of its functions waits for an advisory lock.
  state_.locks.begin_statement(connection_->has_locks() || statement.locks() || changes_rows(statement));
  // What EXECUTE runs comes here by itself.
  const bool is_measured =
      state_.surroundings.statements != nullptr && !std::holds_alternative<ExecuteCommand>(statement.command);
  // The executor itself ends the transaction of a successful query or change.
  const bool is_query_or_change = statement.is_sql() && !statement.written.may_commit &&
                                  (statement.kind == sql::StatementKind::select || changes_rows(statement));
  auto tag = timed([&] {
    return is_measured ? measure(statement, parameters, rows, alone)
                       : performer_.perform_for_client(statement, parameters, rows, alone);
  });
  if (!transaction_.is_open()) {
    if (!tag || !is_query_or_change) transaction_.effects().end_transaction(tag.has_value());
    (void)connection_.isolate();  // a default may have changed, and what comes next may be no SQL of the client's
  }
  if (tag) rows.finish();
  else if (auto refusal = rows.take_refusal()) tag = std::unexpected(*std::move(refusal));
  return tag;
}

Tag Runner::measure(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone) {
  gateway::Statements::Run measured{*state_.surroundings.statements, monitor_.account()};
  const auto so_far = [this] { return connection_.is_open() ? connection_->rows_examined() : 0; };
  const uint64_t before = so_far();
  const Duration timeout = std::chrono::milliseconds{state_.settings.parsed().statement_timeout};
  auto admitted = admission_.enter(monitor_.account(), monitor_.last_statement(), measured.since(), timeout,
                                   transaction_.in_block(), transaction_.is_implicit() || state_.locks.lease());
  if (!admitted) reword(admitted.error(), state_.timed_out);
  auto tag = admitted ? performer_.perform_for_client(statement, parameters, rows, alone) : std::unexpected(admitted.error());
  if (admitted) admission_.leave(monitor_.account(), monitor_.last_statement(), tag.has_value());
  const uint64_t examined = std::max(so_far(), before) - before;  // the statement may have replaced the session
  // Not the statement's own text: DEALLOCATE may have ended its life.
  if (tag) measured.end({.text = monitor_.last_statement(), .rows = rows_in_tag(*tag), .examined = examined});
  else measured.end({.text = monitor_.last_statement(), .sqlstate = tag.error().sqlstate, .examined = examined});
  return tag;
}

void Runner::interrupt() {
  admission_.interrupt();
  state_.locks.interrupt();
  if (connection_.is_open()) connection_->interrupt();
}

}  // namespace ddb::pg
