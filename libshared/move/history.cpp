#include "move/history.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>

#include "move/pgoutput.hpp"
#include "move/slot.hpp"
#include "move/stamps.hpp"

namespace ddb::move {

namespace {

struct Server {
  std::string system{};  // its identifier; empty: release 0.5.0 has noted none
  std::string timeline{};
  std::string started{};  // a restore needs a restart

  bool operator==(const Server&) const = default;
};

Server identify(Connection& replication) {
  const auto row = replication.query("IDENTIFY_SYSTEM").at(0);
  return {row.at(0), row.at(1), replication.value("SELECT pg_catalog.pg_postmaster_start_time()")};
}

std::string noting(const Server& server) {
  return fmt::format("UPDATE ddb_move.state SET system_id = {}, timeline = {}, started = {}", quote_text(server.system),
                     quote_text(server.timeline), quote_text(server.started));
}

[[noreturn]] void stop_other_history(const std::string& how) {
  stop(Code::refused, "PostgreSQL " + how,
       "name the server that the move began with, or run ddb-move clean and copy into a new database");
}

/// Where the server's present timeline has left `earlier`; zero: it does not descend from that one.
Position end_of_timeline(Connection& replication, const std::string& present, const std::string& earlier) {
  if (present == "1") return 0;
  std::istringstream lines{replication.query("TIMELINE_HISTORY " + present).at(0).at(1)};
  for (std::string line; std::getline(lines, line);) {
    std::string timeline, lsn;
    std::istringstream{line} >> timeline >> lsn;
    if (timeline == earlier) return to_number(replication.value("SELECT " + quote_text(lsn) + "::pg_catalog.pg_lsn - '0/0'"));
  }
  return 0;
}

/// Returns the server, if it is `noted` or has succeeded it, and has all WAL that the stream and the snapshots have read.
Server expect_successor(Move& move, const Server& noted) {
  Connection replication{move.job.postgres, "replication", "database"};
  Server server = identify(replication);
  if (!noted.system.empty() && server.system != noted.system)
    stop_other_history(fmt::format("is another server: its system identifier is {} instead of {}", server.system, noted.system));
  const Position read =
      std::max(move.state.position, to_number(move.ddb.value("SELECT coalesce(max(position), 0) FROM ddb_move.copied")));
  if (!noted.system.empty() && server.timeline != noted.timeline &&
      end_of_timeline(replication, server.timeline, noted.timeline) < read)
    stop_other_history(fmt::format("has failed over or was restored: its timeline {} lacks a part of timeline {} before {}",
                                   server.timeline, noted.timeline, lsn_text(read)));
  const Position end = to_number(replication.value("SELECT pg_catalog.pg_current_wal_flush_lsn() - '0/0'"));
  if (end < read)
    stop_other_history(fmt::format("has failed over or was restored: its WAL ends at {}, and the move has read it up to {}",
                                   lsn_text(end), lsn_text(read)));
  return server;
}

std::string noting(const Begin& witness, Position position) {
  return fmt::format("witness_commit = {}, witness_time = {}, witnessed = {}", witness.commit, witness.time.count(), position);
}

}  // namespace

void add_history_columns(Connection& ddb) {
  if (ddb.query("SELECT * FROM ddb_move.state").at(0).size() > 4) return;
  ddb.run(
      "ALTER TABLE ddb_move.state ADD system_id text, ADD timeline text, ADD started text,"
      " ADD witness_commit bigint, ADD witness_time bigint, ADD witnessed bigint");
}

void begin_history(Move& move) {
  Connection replication{move.job.postgres, "replication", "database"};
  move.ddb.run(noting(identify(replication)) + ", " + noting(Begin{}, move.state.position));
}

/// Release 0.5.0 advances the position alone. The witness is then some transaction just below it, whose time is unknown.
Begin read_witness(Connection& ddb) {
  const auto row = ddb.query(R"(
    SELECT CASE witnessed WHEN position THEN witness_commit ELSE position - 1 END,
      CASE witnessed WHEN position THEN witness_time ELSE 0 END FROM ddb_move.state)")
                       .at(0);
  return {to_number(row[0]), std::chrono::microseconds{to_number(row[1])}};
}

void write_position_and_witness(Connection& ddb, const State& state, const Begin& witness) {
  ddb.run(fmt::format("UPDATE ddb_move.state SET position = {}, {} WHERE name = {}", state.position,
                      noting(witness, state.position), quote_text(state.name)));
}

void expect_same_history(Move& move) {
  add_history_columns(move.ddb);
  const auto row = move.ddb.query("SELECT system_id, timeline, started FROM ddb_move.state").at(0);
  const Server noted{row[0], row[1], row[2]}, server = expect_successor(move, noted);
  const Position confirmed = expect_slot(move.postgres, move.state.name, move.state.position);
  const Begin witness = read_witness(move.ddb);
  const bool is_in_slot = witness.commit >= confirmed, is_unknown = is_in_slot && witness.time.count() == 0;
  if (confirmed < move.state.position && !is_unknown) {
    move.mark();
    const Begin found = last_in_slot(move.job.postgres, move.state.name, confirmed, move.state.position);
    const Begin expected = is_in_slot ? witness : Begin{};
    if (found.commit != expected.commit || found.time != expected.time)
      stop_other_history(fmt::format("has failed over or was restored: its commits before {} are not those that ddb has applied",
                                     lsn_text(move.state.position)));
  }
  if (server == noted && !is_unknown) return;
  // The stream has yet to reach the snapshots above its position, so nothing vouches for them.
  add_stamp_column(move.ddb);
  run_fenced(move.ddb, move.state,
             fmt::format("UPDATE ddb_move.copied SET stamp = 'none' WHERE position > {}; {}",
                         is_unknown ? 0 : move.state.position, noting(server)));
}

}  // namespace ddb::move
