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
  for (const auto& row : side.query("SELECT name, phase, position, cursor FROM ddb_move.state")) {
    const auto phase = std::ranges::find(phase_names, row[1]);
    if (phase != phase_names.end()) return {row[0], static_cast<Phase>(phase - phase_names.begin()), to_number(row[2]), row[3]};
  }
  stop(Code::bad_data, "table ddb_move.state is damaged", "drop its schema, run ddb-move clean, and copy into a new database");
}

void create_state(Connection& side, const State& state) {
  side.run(
      "CREATE SCHEMA ddb_move; CREATE TABLE ddb_move.state (name text PRIMARY KEY, phase text, position bigint, cursor text)");
  side.run("INSERT INTO ddb_move.state (name) VALUES (" + quote_text(state.name) + ')');
  write_state(side, state);
}

void write_state(Connection& side, const State& state) {
  side.run(fmt::format("UPDATE ddb_move.state SET phase = '{}', position = {}, cursor = {} WHERE name = {}", name_of(state.phase),
                       state.position, quote_text(state.cursor), quote_text(state.name)));
}

bool drop_state(Connection& side) {
  if (read_state(side).phase == Phase::none) return false;
  side.run("DROP TABLE IF EXISTS ddb_move.state, ddb_move.step, ddb_move.copied, ddb_move.definition; DROP SCHEMA ddb_move");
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
