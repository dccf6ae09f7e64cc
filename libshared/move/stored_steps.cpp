#include "move/stored_steps.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "sql/parse/foreign_messages.hpp"

namespace ddb::move {

namespace {

/// What a definition gets when it runs a second time.
bool says_exists(const Error& error) {
  static constexpr std::array states{"42P06", "42P07", "42P16", "42710", "42723", "42809", "55000"};
  // Gateways up to 0.4.0 have no SQLSTATE for a second primary key.
  return std::ranges::count(states, error.detail) > 0 ||
         (error.detail == SqlState::general_error && sql::is_second_primary_key(error));
}

}  // namespace

Connection lock_steps(const Job& job) {
  Connection ddb{job.ddb};
  ddb.run("SELECT pg_advisory_lock(hashtext('ddb_move.step'))");
  return ddb;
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
             "change or delete row " + id + " of ddb_move.step and try again, or give up by ddb-move clean");
      }
    }
    ddb.run("DELETE FROM ddb_move.step WHERE id = " + id);
  }
}

}  // namespace ddb::move
