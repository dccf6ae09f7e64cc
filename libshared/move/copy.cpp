// ddb-move copy: roles, schema and rows, as a list of steps that is stored in ddb.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "move/copy_rows.hpp"
#include "move/follower.hpp"
#include "move/slot.hpp"
#include "move/stamps.hpp"
#include "move/turn.hpp"
#include "sql/parse/foreign_messages.hpp"

namespace ddb::move {

namespace {

/// The statement of a killed copy may still be running, and a copy that hangs may be about to send one (MV8).
Connection lock_steps(const Job& job) {
  Connection ddb{job.ddb};
  ddb.run("SELECT pg_advisory_lock(hashtext('ddb_move.step'))");
  return ddb;
}

void store_plan(Move& move) {
  const Connection lock = lock_steps(move.job);
  const std::string present =
      move.ddb.value("SELECT tablename FROM pg_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema') LIMIT 1");
  if (!present.empty())
    stop(Code::refused, "the database in ddb has tables, such as " + present, "copy into one that CREATE DATABASE has just made");
  expect_none(read_findings(move.postgres), "fails");  // MV6
  expect_no_other_move(move.postgres, move.state.name);
  const Fingerprint fingerprint = read_fingerprint(move.postgres);
  std::vector<Step> steps = read_roles_and_settings(move.postgres, move.ddb);
  std::ranges::move(dump_schema(move.job), std::back_inserter(steps));
  move.tables = read_tables(move.postgres);
  if (fingerprint != read_fingerprint(move.postgres)) stop(Code::try_again, "the schema has changed while it was read");
  std::string lines;
  for (size_t i = 0; i < steps.size(); ++i)
    lines += copy_line({std::to_string(i + 1), std::to_string(static_cast<int>(steps[i].stage)), "f", steps[i].sql});

  move.state = {new_name(), Phase::copying};
  move.ddb.run("BEGIN");
  create_state(move.ddb, move.state);
  move.ddb.run(
      "CREATE TABLE ddb_move.step (id bigint PRIMARY KEY, stage int, begun boolean, statement text);"
      "CREATE TABLE ddb_move.copied (name text PRIMARY KEY, position bigint, loaded bigint, complete boolean, stamp text);"
      "CREATE TABLE ddb_move.definition (name text PRIMARY KEY, hash text)");
  move.ddb.copy_in("COPY ddb_move.step FROM STDIN", lines);
  write_fingerprint(move.ddb, fingerprint);
  move.ddb.run("COMMIT");
}

/// What a definition gets when it runs a second time.
bool says_exists(const Error& error) {
  static constexpr std::array states{"42P06", "42P07", "42P16", "42710", "42723", "42809", "55000"};
  // Gateways up to 0.4.0 have no SQLSTATE for a second primary key.
  return std::ranges::count(states, error.detail) > 0 ||
         (error.detail == SqlState::general_error && sql::is_second_primary_key(error));
}

/// Not every definition can share a transaction with the removal of its step, so one that was interrupted may have taken effect.
void run_steps(const Move& move, Stage stage) {
  const Job& job = move.job;
  Connection ddb = lock_steps(job);
  prepare_for_steps(ddb);
  if (read_state(ddb).name != move.state.name) stop_outdated(move.state.name);
  for (const auto& step : ddb.query(
           fmt::format("SELECT id, begun, statement FROM ddb_move.step WHERE stage = {} ORDER BY id", static_cast<int>(stage)))) {
    const std::string &id = step[0], &sql = step[2];
    ddb.run("UPDATE ddb_move.step SET begun = true WHERE id = " + id);
    try {
      ddb.run(sql);
    } catch (const Failure& failure) {
      if (failure.is_transient()) throw;
      const std::string trouble = headline(sql) + ": " + failure.error.message;
      if (stage == Stage::settings) {
        job.note("left out " + trouble);
      } else if (step[1] != "t" || !says_exists(failure.error)) {
        ddb.run("UPDATE ddb_move.step SET begun = false WHERE id = " + id);
        stop(Code::failed, trouble,
             "change or delete row " + id + " of ddb_move.step and copy again, or give up by ddb-move clean");
      }
    }
    ddb.run("DELETE FROM ddb_move.step WHERE id = " + id);
  }
}

/// MV7: has the tables that were altered since their copy loaded again.
void reopen_altered(Move& move) {
  expect_slot(move.postgres, move.state.name, move.state.position);
  const std::vector<Table> altered = altered_tables(move);
  if (altered.empty()) return;
  expect_same_schema(stored_fingerprint(move.ddb), read_fingerprint(move.postgres), true);
  publish(move.postgres, move.state.name, move.tables);
  move.enter(Phase::copying);
  for (const Table& table : altered)
    run_fenced(move.ddb, move.state, "UPDATE ddb_move.copied SET complete = false WHERE name = " + quote_text(table.name));
}

void continue_copy(Move& move, cli::Output& out) {
  const Job& job = move.job;
  expect_same_schema(stored_fingerprint(move.ddb), read_fingerprint(move.postgres), true);
  job.note("creating roles and tables");
  run_steps(move, Stage::tables);
  job.note("copying rows, once PostgreSQL's open transactions have ended");
  if (move.state.position == 0) {
    publish(move.postgres, move.state.name, move.tables);
    const Position position = create_slot(move.postgres, move.state.name);
    lock_state(move.ddb, move.state);
    move.state.position = position;
    write_position(move.ddb, move.state);
    move.ddb.run("COMMIT");
  }
  expect_slot(move.postgres, move.state.name, move.state.position);
  copy_rows(move, out);
  job.note("creating indexes and constraints");
  run_steps(move, Stage::indexes);
  Follower{move}.run_until(to_number(move.ddb.value("SELECT coalesce(max(position), 0) FROM ddb_move.copied")));  // MV2
  run_steps(move, Stage::references);
  run_steps(move, Stage::settings);
  move.enter(Phase::following);
}

}  // namespace

void copy(const Job& job, cli::Output& out) {
  if (job.from_ddb) stop(Code::usage, "FROM is ddb", "name PostgreSQL first");
  Connection{job.postgres, "replication", "database"}.run("IDENTIFY_SYSTEM");  // a missing right is not worth waiting for
  const auto watch = watch_slot(job.postgres, job.slot_warning_mb, job.note);
  out.columns({"table", "rows"});
  Fence fence{job};
  retry(job.timeout, job.note, [&] {
    Turn turn{job.postgres, true, job.note};
    Move move{job, turn, fence};
    move.expect_phase({Phase::none, Phase::copying, Phase::following});
    if (move.state.phase == Phase::none) store_plan(move);
    fence.admit(move.state);
    withdraw_unidentified(move.postgres, move.state.name);
    if (move.state.position != 0) reopen_altered(move);
    if (move.state.phase == Phase::copying) continue_copy(move, out);
    expect_slot(move.postgres, move.state.name, move.state.position);
  });
  out.end();
  job.note("the copy is complete; PostgreSQL keeps its WAL until ddb-move follow has applied it");
}

}  // namespace ddb::move
