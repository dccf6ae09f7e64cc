#include "move/state.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace ddb::move {

namespace {

constexpr std::array phase_names{"none", "copying", "following", "finished", "back", "returned"};

}  // namespace

const char* name_of(Phase phase) { return phase_names.at(static_cast<size_t>(phase)); }

State read_state(Connection& side) {
  if (side.value("SELECT pg_catalog.to_regclass('ddb_move.state')").empty()) return {};
  const bool is_view =
      !side.is_ddb() && side.value("SELECT relkind FROM pg_catalog.pg_class WHERE oid = 'ddb_move.state'::regclass") == "v";
  for (const auto& row : side.query("SELECT name, phase, position, cursor FROM ddb_move.state")) {
    const auto phase = std::ranges::find(phase_names, row[1]);
    if (phase != phase_names.end())
      return {row[0], static_cast<Phase>(phase - phase_names.begin()), to_number(row[2]), row[3], is_view};
  }
  stop(Code::bad_data, "table ddb_move.state is damaged", "drop its schema, run ddb-move clean, and copy into a new database");
}

void create_state(Connection& side, const State& state) {
  constexpr const char* as_table = R"(
    CREATE TABLE ddb_move.state (name text PRIMARY KEY, phase text, position bigint, cursor text);
    INSERT INTO ddb_move.state VALUES ({}, '{}', 0, ''))";
  constexpr const char* as_view = R"(
    CREATE VIEW ddb_move.state (name, phase, position, cursor) AS
    SELECT {}, '{}', pg_catalog.obj_description(pg_catalog.to_regclass('ddb_move.state'), 'pg_class')::bigint, '')";
  side.run("CREATE SCHEMA ddb_move");
  side.run(fmt::format(fmt::runtime(state.is_view ? as_view : as_table), quote_text(state.name), name_of(state.phase)));
  write_position(side, state);
}

void lock_state(Connection& side, const State& state) {
  const std::string stored =
      side.value(fmt::format("BEGIN ISOLATION LEVEL REPEATABLE READ; {} SET CONSTRAINTS ALL DEFERRED;"
                             "SELECT position FROM ddb_move.state WHERE name = {} AND phase = '{}' {}",
                             state.is_view ? "LOCK ddb_move.state IN SHARE UPDATE EXCLUSIVE MODE;" : "", quote_text(state.name),
                             name_of(state.phase), state.is_view ? "" : "FOR UPDATE"));
  if (stored != std::to_string(state.position)) stop(Code::try_again, "another run has applied changes meanwhile");
}

void write_position(Connection& side, const State& state) {
  side.run(state.is_view
               ? fmt::format("COMMENT ON VIEW ddb_move.state IS '{}'", state.position)
               : fmt::format("UPDATE ddb_move.state SET position = {} WHERE name = {}", state.position, quote_text(state.name)));
}

State unpublish_state(Connection& postgres) {
  State state = read_state(postgres);
  if (state.is_view || postgres.run("SELECT FROM pg_catalog.pg_publication_tables WHERE schemaname = 'ddb_move'") == 0)
    return state;
  lock_state(postgres, state);
  drop_state(postgres);
  state.is_view = true;
  create_state(postgres, state);
  postgres.run("COMMIT");
  return state;
}

bool drop_state(Connection& side) {
  const State state = read_state(side);
  if (state.phase == Phase::none) return false;
  side.run(state.is_view
               ? "DROP VIEW ddb_move.state; DROP SCHEMA ddb_move"
               : "DROP TABLE IF EXISTS ddb_move.state, ddb_move.step, ddb_move.copied, ddb_move.definition, ddb_move.selection;"
                 "DROP SCHEMA ddb_move");
  return true;
}

void write_fingerprint(Connection& ddb, const Fingerprint& fingerprint) {
  std::string lines;
  for (const auto& [name, hash] : fingerprint) lines += copy_line({name, hash});
  ddb.run("DELETE FROM ddb_move.definition");
  ddb.copy_in("COPY ddb_move.definition FROM STDIN", lines);
}

Fingerprint stored_fingerprint(Connection& ddb) {
  Fingerprint fingerprint;
  for (const auto& row : ddb.query("SELECT name, hash FROM ddb_move.definition")) fingerprint[row[0]] = row[1];
  return fingerprint;
}

void expect_same_schema(const Fingerprint& copied, const Fingerprint& now, bool tables_only) {
  Fingerprint changed;
  std::ranges::set_symmetric_difference(copied, now, std::inserter(changed, changed.end()));
  const auto table = std::ranges::find_if(changed, [](const auto& one) { return one.first.starts_with("table "); });
  const bool of_table = table != changed.end();
  if (!of_table && (tables_only || changed.empty())) return;
  const std::string& name = (of_table ? table : changed.begin())->first;
  stop(Code::refused,
       fmt::format("the schema has changed since the copy began: {} is {}", name,
                   !copied.contains(name) ? "new"
                   : now.contains(name)   ? "different"
                                          : "gone"),
       of_table ? "undo that, or run ddb-move clean and copy into a new database"
                : "undo that, or do the same in ddb and run follow --accept-schema");
}

}  // namespace ddb::move
