// ddb-move verify: compares all values of both sides, at one position.
#include "move/verify.hpp"

#include <fmt/format.h>

#include <set>

#include "move/slot.hpp"
#include "move/turn.hpp"

namespace ddb::move {

namespace {

void begin_in_postgres(Connection& postgres) { postgres.run("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SELECT"); }

/// Has the turn only until both connections have their snapshots. Returns the tables.
std::vector<Table> begin_snapshots(const Job& job, Fence& fence, Connection& postgres, Connection& ddb) {
  Turn turn{job.postgres, true, job.note};
  Move move{job, turn, fence};
  move.expect_phase({Phase::none, Phase::following, Phase::finished, Phase::back, Phase::returned});
  if (move.state.phase != Phase::following && !move.flows_back()) {
    begin_in_postgres(postgres);
    begin_ddb_snapshot(ddb);
    return move.tables;
  }
  for (const Table& table : move.late_tables)
    job.note(fmt::format("table {} is not compared, since finish copies it", table.name));
  Follower follower{move};
  begin_equal_snapshots(move, follower, move.tables, postgres, ddb);
  return move.tables;
}

}  // namespace

ComparedTable::ComparedTable(const Table& of, Connection& ddb) : table{of}, columns{of.column_list()} {
  for (const std::string& name : table.generated) columns += ", " + quote_name(name);
  // Gateways up to 0.4.0 give the table itself as a row's tableoid.
  if (!table.has_partitions() ||
      ddb.value(fmt::format("SELECT tableoid = {}::regclass FROM {} LIMIT 1", quote_text(table.name), table.name)) == "t")
    return;
  table.generated.emplace_back("its partition");
  columns += ", CASE tableoid";
  for (const Leaf& leaf : table.leaves)
    columns += fmt::format(" WHEN {}::regclass::oid THEN {}", quote_text(leaf.name), leaf.oid);
  columns += " END";
}

Scan ComparedTable::scan(Connection& side) const {
  return [&side, sql = fmt::format("COPY (SELECT {} FROM {}) TO STDOUT", columns, table.name)](const auto& take) {
    side.copy_out(sql, take);
  };
}

void begin_equal_snapshots(Move& move, Follower& follower, std::span<const Table> tables, Connection& postgres, Connection& ddb) {
  follower.run_until(move.mark());  // so that the source's snapshot is held no longer than necessary
  const Position position =
      move.flows_back() ? begin_ddb_snapshot(ddb) : begin_snapshot(move.job.postgres, {&postgres, 1}, tables);
  move.mark();
  follower.run_until(position);
  if (move.flows_back()) begin_in_postgres(postgres);
  else begin_ddb_snapshot(ddb);
}

Comparison compare_sides(const Table& table, Connection& postgres, Connection& ddb, size_t differences_max) {
  const ComparedTable compared{table, ddb};
  return compare(compared.table, compared.scan(postgres), compared.scan(ddb), differences_max);
}

void verify(const Job& job, cli::Output& out) {
  Fence fence{job};
  std::set<std::string> compared;
  size_t unequal = 0;
  out.columns({"table", "postgres_rows", "ddb_rows", "verdict", "row"});
  retry(job.timeout, job.note, [&] {
    Connection postgres{job.postgres}, ddb{job.ddb};
    for (const Table& table : begin_snapshots(job, fence, postgres, ddb)) {
      if (compared.contains(table.name)) continue;
      const auto [rows, differences] = compare_sides(table, postgres, ddb, job.rows_max);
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
