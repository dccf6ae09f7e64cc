// ddb-move copy: roles, schema and rows, as a list of steps that is stored in ddb.
#include <fmt/format.h>

#include <algorithm>

#include "move/copy_rows.hpp"
#include "move/follower.hpp"
#include "move/history.hpp"
#include "move/locale.hpp"
#include "move/roles.hpp"
#include "move/selection.hpp"
#include "move/settings.hpp"
#include "move/slot.hpp"
#include "move/stamps.hpp"
#include "move/stored_steps.hpp"
#include "move/turn.hpp"

namespace ddb::move {

namespace {

void store_plan(Move& move) {
  const Connection lock = lock_steps(move.job);
  const std::string present =
      move.ddb.value("SELECT tablename FROM pg_tables WHERE schemaname NOT IN ('pg_catalog', 'information_schema') LIMIT 1");
  if (!present.empty())
    stop(Code::refused, "the database in ddb has tables, such as " + present, "copy into one that CREATE DATABASE has just made");
  std::vector<Finding> findings = read_findings(move.postgres, move.selection);
  expect_none(findings, "fails");  // MV6
  expect_no_other_move(move.postgres, move.state.name);
  const Fingerprint fingerprint = move.fingerprint();
  if (!move.job.keep_locale) give_locale(move.postgres, move.ddb, findings);
  std::vector<Step> steps = role_steps(move.postgres, move.ddb, findings);
  expect_none(findings, "fails");
  std::ranges::move(setting_steps(read_settings(move.job, findings), move.ddb), std::back_inserter(steps));
  std::ranges::move(dump_schema(move), std::back_inserter(steps));
  move.load_tables();
  if (fingerprint != move.fingerprint()) stop(Code::try_again, "the schema has changed while it was read");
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
  write_selection(move.ddb, move.selection);
  move.ddb.run("COMMIT");
  for (const auto& [level, object, problem, remedy] : findings)
    if (level == "differs") move.job.note(fmt::format("{} {}: {}", object, problem, remedy));
}

/// The selection decides the steps and the publication, so it cannot change.
void expect_same_selection(Move& move) {
  if (!std::ranges::includes(move.selection, select_tables(move.job, move.postgres)))
    stop(Code::refused, "the move has begun with another choice of tables",
         "leave these options out, or run ddb-move clean and copy into a new database");
}

void copy_incomplete_tables(Move& move, cli::Output& out) {
  std::vector<Table> tables = move.tables;
  for (const auto& row : move.ddb.query("SELECT name FROM ddb_move.copied WHERE complete"))
    std::erase_if(tables, [&](const Table& table) { return table.name == row[0]; });
  if (tables.empty()) return;
  std::vector<Connection> readers = open_readers(move.job, tables);
  const Position snapshot = begin_snapshot(move.job.postgres, readers, tables);
  copy_rows(move, tables, readers, snapshot, [&](const Table& table, uint64_t rows) {
    out.row(table.name, rows);
    out.flush();
  });
}

/// MV7: has the tables that were altered since their copy loaded again.
void reopen_altered(Move& move) {
  const std::vector<Table> altered = altered_tables(move);
  if (altered.empty()) return;
  expect_same_schema(stored_fingerprint(move.ddb), move.fingerprint(), true);
  publish(move.postgres, move.state.name, move.tables, move.selection);
  move.enter(Phase::copying);
  for (const Table& table : altered)
    run_fenced(move.ddb, move.state, "UPDATE ddb_move.copied SET complete = false WHERE name = " + quote_text(table.name));
}

void continue_copy(Move& move, cli::Output& out) {
  const Job& job = move.job;
  expect_same_schema(stored_fingerprint(move.ddb), move.fingerprint(), true);
  job.note("creating roles and tables");
  run_steps(move, Stage::tables);
  job.note("copying rows, once PostgreSQL's open transactions have ended");
  if (move.state.position == 0) {
    publish(move.postgres, move.state.name, move.tables, move.selection);
    const Position position = create_slot(move.postgres, move.state.name);
    add_history_columns(move.ddb);
    lock_state(move.ddb, move.state);
    move.state.position = position;
    write_position(move.ddb, move.state);
    begin_history(move);
    move.ddb.run("COMMIT");
  }
  expect_slot(move.postgres, move.state.name, move.state.position);
  copy_incomplete_tables(move, out);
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
    else expect_same_selection(move);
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
