#include "move/move.hpp"

#include <algorithm>

#include "move/child.hpp"
#include "move/history.hpp"
#include "move/selection.hpp"

namespace ddb::move {

void find_sides(Job& job, const std::string& from, const std::string& to) {
  const auto is_ddb = [](const std::string& server) {
    const Connection connection{server};
    if (connection.version() < 130000)
      stop(Code::refused, "PostgreSQL is older than version 13", "upgrade it, or move by pg_dump");
    return connection.is_ddb();
  };
  job.from_ddb = is_ddb(from);
  if (job.from_ddb == (to.empty() || is_ddb(to)))
    stop(Code::usage, job.from_ddb ? "neither FROM nor TO is PostgreSQL" : "neither FROM nor TO is ddb", "check hosts and ports");
  job.postgres = job.from_ddb ? to : from;
  job.ddb = job.from_ddb ? from : to;
}

Move::Move(const Job& the_job, Connection& the_postgres)
    : job{the_job}, postgres{the_postgres}, ddb{job.ddb}, state{read_state(ddb)} {
  postgres.run("SET search_path = ''; SET jit = off");
  selection = state.phase == Phase::none ? select_tables(job, postgres) : stored_selection(ddb);
  load_tables();
}

Move::Move(const Job& the_job, Turn& turn, Fence& fence) : Move{the_job, turn.connection()} {
  fence.admit(state);
  if (state.phase <= Phase::following && state.position != 0) expect_same_history(*this);
}

void Move::load_tables() {
  tables.clear();
  late_tables.clear();
  for (Table& table : read_tables(postgres, selection)) {
    const bool is_late = table.handling == Handling::at_finish && state.phase <= Phase::following;
    (is_late ? late_tables : tables).push_back(std::move(table));
  }
}

void Move::expect_phase(std::initializer_list<Phase> phases) const {
  if (std::ranges::count(phases, state.phase) > 0) return;
  switch (state.phase) {
    case Phase::none: stop(Code::refused, "no move into this database has begun", "run ddb-move copy");
    case Phase::copying: stop(Code::refused, "the copy is not complete", "run ddb-move copy again");
    case Phase::following: stop(Code::refused, "changes flow from PostgreSQL to ddb", "name PostgreSQL first");
    case Phase::back: stop(Code::refused, "changes flow back from ddb to PostgreSQL", "name ddb first");
    case Phase::finished: stop(Code::refused, "the move was finished without a way back");
    case Phase::returned: stop(Code::refused, "the application has returned to PostgreSQL", "copy into a new database");
  }
}

void Move::enter(Phase phase) {
  begin_fenced(ddb, state);
  ddb.run("UPDATE ddb_move.state SET phase = " + quote_text(name_of(phase)));
  state = read_state(ddb);
  ddb.run("COMMIT");
}

Position Move::mark() {
  // The message's commit also flushes those of sessions without synchronous_commit.
  if (!flows_back()) return to_number(postgres.value("SELECT pg_catalog.pg_logical_emit_message(true, 'ddb-move', '') - '0/0'"));
  const Position now = begin_ddb_snapshot(ddb);
  ddb.run("COMMIT");
  run_fenced(ddb, state, "UPDATE ddb_move.state SET position = position + 1");  // the feed is silent while nothing changes
  return now;
}

Feed Move::feed() { return {job.cluster, ddb.value("SELECT current_database()"), state.name}; }

Position begin_ddb_snapshot(Connection& ddb) {
  return to_number(ddb.value("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SELECT pg_export_snapshot()")) + 1;
}

std::string scratch_database(Connection& postgres) {
  return "ddb_move_check_" + postgres.value("SELECT oid FROM pg_database WHERE datname = current_database()");
}

std::vector<Step> dump_schema(Move& move) {
  std::vector<std::string> command{move.job.pg_dump,    "--encoding=UTF8",    "--exclude-schema=ddb_move",
                                   "--no-publications", "--no-subscriptions", "--no-tablespaces",
                                   "--no-password",     "--dbname",           with_tcp_timeouts(move.job.postgres)};
  for (const std::string& name : read_excluded(move.postgres, move.selection)) command.push_back("--exclude-table=" + name);
  const RelationNames late = read_late_relations(move.postgres, move.selection);
  const std::string owner = move.postgres.value("SELECT datdba::regrole FROM pg_database WHERE datname = current_database()");
  const auto dump = [&](const char* section) {
    std::vector<std::string> words = command;
    words.insert(words.end(), {"--section", section});
    return Child{std::move(words)}.read_all();
  };
  try {
    std::string pre_data = dump("pre-data");
    return steps_of_dump(std::move(pre_data), dump("post-data"), late, owner);
  } catch (Failure& failure) {
    failure.error.hint = "--pg-dump must name a pg_dump of the server's version or a later one";
    throw;
  }
}

void prepare_for_steps(Connection& ddb) { ddb.run("SET search_path = ''; SET check_function_bodies = off"); }

}  // namespace ddb::move
