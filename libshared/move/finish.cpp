// ddb-move finish and clean: the two ends of a move.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <set>

#include "move/copy_rows.hpp"
#include "move/follower.hpp"
#include "move/slot.hpp"
#include "move/stamps.hpp"
#include "move/stored_steps.hpp"
#include "move/turn.hpp"

namespace ddb::move {

namespace {

/// Sequences are in no stream, and the largest value of a column may be below one that was handed out.
void copy_sequences(Move& move) {
  if (!move.flows_back()) begin_fenced(move.ddb, move.state);
  for (const std::string& name : read_sequences(move.postgres, move.selection)) {
    const auto state = move.source().query("SELECT last_value, is_called FROM " + name).at(0);
    move.target().run(fmt::format("SELECT pg_catalog.setval({}, {}, {})", quote_text(name), state[0], state[1] == "t"));
  }
  if (!move.flows_back()) move.ddb.run("COMMIT");
}

/// In ddb, an insert into a table without a key locks nothing, so every transaction that has lasted the quiet time counts.
bool has_open_writer(Move& move) {
  constexpr const char* in_ddb = R"(
    SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND application_name <> 'ddb-move'
      AND (pid IN (SELECT pid FROM ddb_row_locks) OR xact_start < now() - interval '{} microseconds'))";
  if (move.flows_back()) return move.ddb.run(fmt::format(in_ddb, move.job.quiet.count())) > 0;
  std::vector<uint32_t> leaves;
  for (const auto* const tables : {&move.tables, &move.late_tables})
    for (const Table& table : *tables)
      for (const Leaf& leaf : table.leaves) leaves.push_back(leaf.oid);
  return move.postgres.run(fmt::format(R"(
    SELECT FROM pg_locks JOIN pg_database d ON d.oid = database
    WHERE datname = current_database() AND relation = ANY ('{{{}}}') AND mode IN ('RowExclusiveLock', 'AccessExclusiveLock'))",
                                       fmt::join(leaves, ","))) > 0;
}

/// MV9: checksums that change whenever a row of a table is written or deleted.
std::vector<std::string> row_versions(Connection& postgres, std::span<const Table> tables) {
  std::vector<std::string> sums;
  for (const Table& table : tables)
    sums.push_back(postgres.value("SELECT sum(pg_catalog.hashtextextended(concat(tableoid, ctid, xmin), 0)) FROM " + table.name));
  return sums;
}

/// Returns the row_versions() of what it has copied. A slot's snapshot would wait for the transactions of all databases.
std::vector<std::string> copy_late_tables(Move& move, Position now) {
  if (move.late_tables.empty()) return {};
  std::vector<Connection> readers = open_readers(move.job, move.late_tables);
  for (Connection& reader : readers) reader.run("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY");
  const std::string snapshot = readers.front().value("SELECT pg_catalog.pg_export_snapshot()");
  // The first reader locks all tables, so another one would wait for ever behind a TRUNCATE.
  for (Connection& reader : std::span{readers}.subspan(1))
    reader.run("SET lock_timeout = '5s'; SET TRANSACTION SNAPSHOT " + quote_text(snapshot));
  std::vector<std::string> versions = row_versions(readers.front(), move.late_tables);
  copy_rows(move, move.late_tables, readers, now, [&](const Table& table, uint64_t rows) {
    move.job.note(fmt::format("copied {} rows of table {}", rows, table.name));
  });
  return versions;
}

/// Applies the last changes. Throws if the source is still written, since what came later would be lost.
void drain(Move& move) {
  const Position last = move.mark();
  const auto quiet_until = Clock::now() + move.job.quiet;
  const std::vector<std::string> copied = copy_late_tables(move, last);
  Follower follower{move};
  follower.run_until(last);
  const uint64_t applied = follower.transactions();
  expect_no_unseen_change(move, follower);
  copy_sequences(move);
  std::this_thread::sleep_until(quiet_until);
  const bool writing = has_open_writer(move) || row_versions(move.postgres, move.late_tables) != copied;
  follower.run_until(move.mark());
  if (writing || follower.transactions() > applied)
    stop(Code::busy, fmt::format("the application still writes to {}", move.flows_back() ? "ddb" : "PostgreSQL"),
         "stop its writers, end their transactions, and finish again");
  follower.check_schema();
  if (!move.flows_back() && !altered_tables(move).empty()) stop(Code::try_again, "a table was altered while the move ended");
  for (const std::string& view : read_materialized_views(move.postgres, move.selection))
    move.job.note("materialized views are not followed: run REFRESH MATERIALIZED VIEW " + view);
}

/// Throws unless the way back will work. Returns the absolute path of its cursor.
std::string check_way_back(Move& move) {
  const auto cursor = std::filesystem::absolute(move.job.back);
  if (::access(cursor.c_str(), F_OK) == 0) stop(Code::cannot_create, move.job.back + " exists", "name a new file for the cursor");
  if (::access((cursor.parent_path() / "").c_str(), W_OK) != 0)
    stop(Code::cannot_create, fmt::format("cannot create {}: {}", move.job.back, std::strerror(errno)));
  expect_none(read_way_back_findings(move.postgres, move.selection), "note");
  try {
    move.feed();
  } catch (const Failure& failure) {  // no retry, since the writers are waiting
    stop(Code::refused, "the way back cannot read ddb's changes: " + failure.error.message, failure.error.hint);
  }
  return cursor;
}

void open_way_back(Move& move, const std::string& cursor) {
  const Position start = begin_ddb_snapshot(move.ddb);
  move.ddb.run("COMMIT");
  run_fenced(move.ddb, move.state, "UPDATE ddb_move.state SET cursor = " + quote_text(cursor));
  move.postgres.run("BEGIN");
  drop_state(move.postgres);
  create_state(move.postgres, {.name = move.state.name, .phase = Phase::back, .position = start, .is_view = true});
  move.postgres.run("COMMIT");
}

/// The hold ends by itself after a day, so it must not keep a move from ending.
void release_cursor(Move& move) {
  if (::access(move.state.cursor.c_str(), F_OK) != 0) return;
  try {
    move.feed().release(move.state.cursor);
  } catch (const Failure& failure) {
    move.job.note(
        fmt::format("{} is left, and ddb may keep old versions for a day: {}", move.state.cursor, failure.error.message));
  }
}

void finish_in_ddb(Move& move) {
  const bool back = !move.job.back.empty();
  move.expect_phase({Phase::following, back ? Phase::back : Phase::finished});
  if (move.state.phase == Phase::following) {
    const std::string cursor = back ? check_way_back(move) : "";
    drain(move);
    if (back) open_way_back(move, cursor);
    move.enter(back ? Phase::back : Phase::finished);
    move.load_tables();
  }
  drop_slots(move.postgres, move.state.name);
  run_steps(move, Stage::finish);
  if (back) Follower{move}.run_until(move.mark());  // creates the cursor, from which on ddb keeps its changes
}

void finish_in_postgres(Move& move) {
  move.expect_phase({Phase::back, Phase::returned});
  if (move.flows_back()) {
    drain(move);
    move.enter(Phase::returned);
  }
  drop_slots(move.postgres, move.state.name);
  if (read_state(move.postgres).name == move.state.name) drop_state(move.postgres);
  release_cursor(move);
}

/// The names of the moves that either side knows.
std::set<std::string> present_moves(const Job& job) {
  Connection postgres{job.postgres};
  const std::vector<std::string> published = read_move_names(postgres);
  std::set<std::string> names{published.begin(), published.end()};
  names.insert(read_state(postgres).name);
  if (job.ddb.empty()) return names;
  Connection ddb{job.ddb};
  names.insert(read_state(ddb).name);
  return names;
}

/// MV8
void expect_among(const std::set<std::string>& known, const std::string& name) {
  if (!name.empty() && !known.contains(name))
    stop(Code::refused, "move " + name + " has begun after this command", "run it again to end that move too");
}

}  // namespace

void finish(const Job& job, cli::Output&) {
  if (job.from_ddb && !job.back.empty()) stop(Code::usage, "--back is for the move into ddb", "leave it out");
  Fence fence{job};
  retry(job.timeout, job.note, [&] {
    Turn turn{job.postgres, true, job.note};
    Move move{job, turn, fence};
    if (job.from_ddb) finish_in_postgres(move);
    else finish_in_ddb(move);
  });
  job.note(fmt::format("finished: start the application on {}{}", job.from_ddb ? "PostgreSQL" : "ddb",
                       job.back.empty() ? "" : ", and ddb-move follow with ddb as FROM"));
}

void clean(const Job& job, cli::Output& out) {
  out.columns({"side", "removed"});
  std::set<std::string> known;
  retry(job.timeout, job.note, [&] { known = present_moves(job); });
  retry(job.timeout, job.note, [&] {
    Turn turn{job.postgres, true, job.note};
    Connection& postgres = turn.connection();
    for (const std::string& name : present_moves(job)) expect_among(known, name);
    for (const std::string& object : drop_slots(postgres, "")) out.row("PostgreSQL", object);
    if (drop_state(postgres)) out.row("PostgreSQL", "schema ddb_move");
    if (job.ddb.empty()) return;
    Move move{job, postgres};
    expect_among(known, move.state.name);
    release_cursor(move);
    move.ddb.run("DROP DATABASE IF EXISTS " + scratch_database(postgres));
    if (move.state.phase == Phase::none) return;
    begin_fenced(move.ddb, move.state);
    drop_state(move.ddb);
    move.ddb.run("COMMIT");
    out.row("ddb", "schema ddb_move");
  });
}

}  // namespace ddb::move
