// ddb-move verify: compares all values of both sides, at one position.
#include <fmt/format.h>

#include <set>

#include "move/comparison.hpp"
#include "move/follower.hpp"
#include "move/slot.hpp"
#include "move/turn.hpp"

namespace ddb::move {

namespace {

/// Begins a transaction on each connection, such that both see the same commits of the source (MV4). Returns the tables.
std::vector<Table> begin_snapshots(const Job& job, Connection& postgres, Connection& ddb) {
  const auto begin_in_postgres = [&] { postgres.run("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SELECT"); };
  const Turn turn{job.postgres, true, job.note};
  Move move{job};
  move.expect_phase({Phase::none, Phase::following, Phase::finished, Phase::back, Phase::returned});
  if (move.state.phase != Phase::following && !move.flows_back()) {
    begin_in_postgres();
    begin_ddb_snapshot(ddb);
    return move.tables;
  }
  Follower follower{move};
  follower.run_until(move.mark());  // so that the source's snapshot is held no longer than necessary
  const Position position =
      move.flows_back() ? begin_ddb_snapshot(ddb) : begin_snapshot(job.postgres, {&postgres, 1}, move.tables);
  move.mark();
  follower.run_until(position);
  if (move.flows_back()) begin_in_postgres();
  else begin_ddb_snapshot(ddb);
  return move.tables;
}

Scan scan_of(Connection& side, const Table& table) {
  std::string columns = table.column_list();
  for (const std::string& name : table.generated) columns += ", " + quote_name(name);
  return [&side, sql = fmt::format("COPY (SELECT {} FROM {}) TO STDOUT", columns, table.name)](const auto& take) {
    side.copy_out(sql, take);
  };
}

}  // namespace

void verify(const Job& job, cli::Output& out) {
  std::set<std::string> compared;
  size_t unequal = 0;
  out.columns({"table", "postgres_rows", "ddb_rows", "verdict", "row"});
  retry(job.timeout, job.note, [&] {
    Connection postgres{job.postgres}, ddb{job.ddb};
    for (const Table& table : begin_snapshots(job, postgres, ddb)) {
      if (compared.contains(table.name)) continue;
      const auto [rows, differences] = compare(table, scan_of(postgres, table), scan_of(ddb, table), job.rows_max);
      compared.insert(table.name);
      if (differences.empty()) out.row(table.name, rows[0], rows[1], "equal", "");
      else ++unequal;
      for (const auto& [row, how] : differences) out.row(table.name, rows[0], rows[1], how, row);
    }
  });
  out.end();
  if (unequal > 0) stop(Code::failed, fmt::format("values differ in {} of {} tables", unequal, compared.size()));
}

}  // namespace ddb::move
