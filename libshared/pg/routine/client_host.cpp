#include "pg/routine/client_host.hpp"

#include <ranges>
#include <utility>
#include <vector>

#include "pg/execute/leniency_uses.hpp"
#include "pg/execute/statement_traits.hpp"
#include "sql/execute/restore.hpp"

namespace ddb::pg::routines {

std::shared_ptr<const sql::Schema> ClientHost::schema() {
  if (connection_.is_open() && !transaction_.has_failed())
    (void)planner_.follow_renames({});  // the routine may have renamed a column
  return schemas_.with_temporaries();
}

const std::string& ClientHost::settings() {
  if (std::exchange(version_, state_.settings.version()) != state_.settings.version()) {
    path_and_zone_.clear();
    for (const char* name : {"search_path", "TimeZone", "DateStyle", "IntervalStyle", "bytea_output", "extra_float_digits",
                             "ddb.strict", "ddb.inline_functions", "standard_conforming_strings"})
      (path_and_zone_ += *state_.settings.get(name)) += '\n';
  }
  return settings_.assign(path_and_zone_).append(state_.environment.user);
}

Tag ClientHost::run_procedure(bool alone, const std::function<Tag()>& body, const Receiver& rows) {
  const int depth = alone && !transaction_.is_open() ? 0 : atomic_depth_;
  const auto attempt = [&] {
    const sql::Restore atomic{atomic_depth_, depth};
    return body();
  };
  return executor_.atomically(alone, attempt, &rows);
}

Tag ClientHost::end_transaction(const EndCommand& command) {
  if (atomic_depth_ > 0 || connection_->is_running()) return refuse("2D000", "invalid transaction termination");
  const sql::Restore for_deferred_triggers{atomic_depth_, 1};
  const auto ended = transaction_.end_within_statement(command);
  return ended ? Tag{""} : std::unexpected(ended.error());
}

Tag ClientHost::perform(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows) {
  if (const auto* const end = std::get_if<EndCommand>(&statement.command)) return end_transaction(*end);
  if (const auto* const set = std::get_if<SetTransactionCommand>(&statement.command);
      set != nullptr && !set->session && !set->snapshot && atomic_depth_ == 0 && !connection_->is_running()) {
    const auto applied = transaction_.apply(set->modes);
    return applied ? Tag{"SET"} : std::unexpected(applied.error());
  }
  if (statement.written.may_commit && !connection_->is_running()) return performer_.perform(statement, parameters, rows, false);
  if (std::holds_alternative<BeginCommand>(statement.command) || is_savepoint(statement))
    return refuse("0A000", "unsupported transaction command in a function");
  if (std::holds_alternative<CopyCommand>(statement.command)) return refuse("0A000", "cannot COPY to/from client in a function");
  if (auto may = performer_.ready_to_run(statement); !may) return std::unexpected(may.error());
  const bool reads_or_changes = statement.is_sql() && (statement.kind == sql::StatementKind::select || changes_rows(statement));
  const bool is_plain = reads_or_changes && !statement.locks() && !statement.has_modifying_ctes();
  if (is_plain) {
    const auto used = use_leniencies(statement, parameters, state_.settings, notices_);
    return used ? executor_.run_sql(statement, parameters, rows, true) : std::unexpected(used.error());
  }
  if (auto begun = transaction_.begin_implicit(); !begun) return std::unexpected(begun.error());
  if (!reads_or_changes) connection_->note_effect();  // K13: the session cannot do it again
  return performer_.perform(statement, parameters, rows, false);
}

SqlResult<uint64_t> ClientHost::run(Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows) {
  // An exception block would catch the error that ends a dry pass.
  const bool was_dry_pass = std::exchange(state_.environment.is_dry_pass, false);
  const Tag tag = perform(statement, parameters, rows);
  state_.environment.is_dry_pass = was_dry_pass;
  if (tag) return rows_in_tag(*tag);
  // A violation is described now, while it is known which table the statement was to change.
  return std::unexpected(tag.error().sqlstate.starts_with("23") ? error_of(report_of(tag.error())) : tag.error());
}

SqlResult<void> ClientHost::savepoint(Savepoint what, const std::string& name) {
  if (const auto done = connection_->execute(verb_of(what) + name); !done) return std::unexpected(done.error());
  if (what != Savepoint::roll_back && !connection_->is_running()) atomic_depth_ += what == Savepoint::set ? 1 : -1;
  if (what == Savepoint::set) transaction_.effects().savepoint(name);
  if (what == Savepoint::release) transaction_.effects().release(name);
  if (what == Savepoint::roll_back) transaction_.effects().roll_back_to(name), schemas_.doubt_temporaries();
  return {};
}

SqlResult<void> ClientHost::within(const Routine& routine, uint64_t id, const std::function<void()>& body) {
  const sql::Restore atomic{atomic_depth_, 1};
  Settings& settings = state_.settings;
  const bool begins = settings.begin();  // a paused query goes on outside of any statement
  std::vector<std::pair<std::string, std::string>> before;
  const bool was_replica = routine.definer && settings.get("session_replication_role") == "replica";
  SqlResult<void> done;
  for (const auto& [name, value] : routine.settings) {
    const std::string present = settings.get(name).value_or("");
    if (!done || present == value) continue;
    done = settings.set(name, value, true);
    if (done) before.emplace_back(name, present);
  }
  if (done && routine.definer) done = connection_.as_owner(id, was_replica, body);
  else if (done) body();
  for (const auto& [name, value] : before | std::views::reverse) settings.end_local(name, value);
  if (begins && !transaction_.is_open()) settings.end(true);
  return done;
}

SqlResult<void> ClientHost::yield() {
  if (state_.locks.yield()) return {};
  return refuse("57014",
                state_.timed_out ? "canceling statement due to statement timeout" : "canceling statement due to user request");
}

void ClientHost::tell(Report report, bool always) {
  if (always || notices_.is_heard(report.severity)) notices_.tell(std::move(report));
}

}  // namespace ddb::pg::routines
