#include "move/follower.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/overloaded.hpp"
#include "move/history.hpp"
#include "move/slot.hpp"

namespace ddb::move {

using namespace std::chrono_literals;

namespace {

/// The error is about the row itself: a value, a size, NOT NULL or a CHECK. A duplicate key is not, since it shows that the sides differ.
bool refuses_value(const Error& error) {
  const std::string_view sqlstate = error.detail, its_class = sqlstate.substr(0, 2);
  return its_class == "22" || its_class == "54" || its_class == "0A" || sqlstate == "23502" || sqlstate == "23514";
}

}  // namespace

Follower::Follower(Move& move)
    : move_{move},
      target_{move.flows_back() ? move.job.postgres : move.job.ddb},
      state_{move.flows_back() ? unpublish_state(move.postgres) : read_state(target_)},
      schema_{stored_fingerprint(move.ddb)},
      batch_{move.flows_back() ? "tableoid, ctid" : "_rowid_"},
      reached_{state_.position} {
  if (state_.name != move.state.name && !move.flows_back()) stop_outdated(move.state.name);
  if (state_.name != move.state.name) stop(Code::refused, "this database of PostgreSQL has no way back from that of ddb");
  if (!move.flows_back()) expect_slot(move.postgres, state_.name, state_.position);
  check_schema();
  target_.run("SET session_replication_role = replica");
  if (move.flows_back()) {
    std::vector<std::string> ignored = read_unmoved_tables(move.postgres, move.selection);
    ignored.insert(ignored.end(), {"ddb_move.state", "ddb_move.step", "ddb_move.definition"});
    source_ = move.feed().stream(move.state.cursor, state_.position, {move.tables, ignored});
  } else {
    for (const auto& row : target_.query("SELECT name, position FROM ddb_move.copied")) copied_at_[row[0]] = to_number(row[1]);
    current_ = witness_ = read_witness(target_);
    source_ = stream_slot(move.job.postgres, state_.name, state_.position, move.tables);
  }
}

void Follower::run_until(Position end) {
  while (position() < end) step(end);
}

void Follower::step(Position end) {
  const auto due = Clock::now() + 100ms;
  while (current_counts_ || (reached_ < end && !flushed_ && Clock::now() < due)) take(next_event());
  // A position without changes is stored too, or the slot would keep the WAL of other databases.
  if (oldest_ || (reached_ > position() && (reached_ >= end || Clock::now() >= committed_ + 1s))) commit(end);
}

/// Other definitions can only be accepted once the copy is complete.
void Follower::check_schema() {
  withdraw_unidentified(move_.postgres, state_.name);
  expect_same_schema(schema_, move_.fingerprint(), state_.phase == Phase::copying);
}

Event Follower::next_event() {
  try {
    return source_->next();
  } catch (const Failure& failure) {
    if (!failure.is_transient()) withdraw_unidentified(move_.postgres, state_.name);  // the stream may tell of that first
    throw;
  }
}

void Follower::take(Event event) {
  std::visit(Overloaded{[](std::monostate) {},
                        [&](const Begin& transaction) {
                          current_ = transaction;
                          reached_ = std::max(reached_, transaction.commit);
                        },
                        [&](Change& change) {
                          if (!wants(*change.table)) return;
                          refused_.absorb(change);
                          if (!change.unchanged.empty()) complete(change);
                          batch_.add(std::move(change));
                          if (batch_.full()) flush();
                        },
                        [&](const Truncate& truncate) {
                          for (const auto& [table, name] : truncate.relations) {
                            if (!wants(*table)) continue;
                            flush();
                            if (name == table->name) refused_.clear(*table);
                            target_.run("DELETE FROM " + name);  // TRUNCATE minds foreign keys even in a replica
                          }
                        },
                        [&](const Reached& reached) {
                          if (std::exchange(current_counts_, false)) ++transactions_;
                          witness_ = current_;
                          reached_ = std::max(reached_, reached.position);
                        }},
             event);
}

/// Whether the target lacks the current transaction's changes of the table; if so, that transaction counts.
bool Follower::wants(const Table& table) {
  if (current_.commit < std::max(position(), copied_at_[table.name])) return false;
  current_counts_ = true;
  if (!oldest_) oldest_ = current_.time;
  return true;
}

/// PostgreSQL leaves out large values that an update has not changed. They are never NULL.
void Follower::complete(Change& change) {
  const Table& table = *change.table;
  const std::vector<size_t> unchanged = std::exchange(change.unchanged, {});
  if (const Row* const old = batch_.find(table, *change.identity)) {
    for (const size_t at : unchanged) (*change.row)[at] = (*old)[at];
    return;
  }
  begin();
  const std::string where = condition(table, *change.identity);
  Answer old = target_.query(fmt::format("SELECT {} FROM {} WHERE {}", table.column_list(), table.name, where));
  if (old.size() != 1) diverged(table, "no row has " + shortened(where));
  for (const size_t at : unchanged) (*change.row)[at] = std::move(old[0][at]);
}

void Follower::begin() {
  if (!std::exchange(begun_, true)) lock_state(target_, state_);
}

void Follower::flush() {
  begin();
  flushed_ = true;
  for (const Statement& statement : batch_.take()) {
    if (!statement.input.empty()) {
      insert(statement, statement.input);
      continue;
    }
    uint64_t rows = 0;
    if (const auto error = refusal_of([&] { rows = target_.run(statement.sql); })) diverged(*statement.table, error->message);
    if (rows != statement.rows)
      diverged(*statement.table, fmt::format("found {} of {} rows for {}", rows, statement.rows, shortened(statement.sql)));
  }
}

/// Finds refused rows by halving.
void Follower::insert(const Statement& statement, std::span<const Row> rows) {
  std::string lines;
  for (const Row& row : rows) lines += copy_line(row);
  target_.run("SAVEPOINT inserts");
  uint64_t stored = 0;
  const auto error = refusal_of([&] { stored = target_.copy_in(statement.sql, lines); });
  if (error && !refuses_value(*error)) diverged(*statement.table, error->message);
  target_.run(error ? "ROLLBACK TO inserts; RELEASE inserts" : "RELEASE inserts");
  if (!error) {
    if (stored != rows.size()) diverged(*statement.table, fmt::format("stored {} of {} rows", stored, rows.size()));
  } else if (rows.size() > 1) {
    insert(statement, rows.first(rows.size() / 2));
    insert(statement, rows.subspan(rows.size() / 2));
  } else {
    refused_.add(*statement.table, rows.front(), error->message);
    if (refused_.full()) diverged(*statement.table, "too many rows are refused, such as " + refused_.describe());
  }
}

/// MV10: adds later transactions, at most those up to now, until the source no longer has a refused row.
void Follower::outlast_refused_rows() {
  const Position now = move_.mark();
  while (!refused_.empty()) {
    if (reached_ >= now || source_->is_stalled()) {
      check_schema();
      stop(Code::failed, "cannot store " + refused_.describe(),
           fmt::format("change or delete it in {}, and run this again", move_.flows_back() ? "ddb" : "PostgreSQL"));
    }
    do take(next_event());
    while (current_counts_);
    if (refused_.empty()) flush();
  }
}

void Follower::commit(Position end) {
  flush();
  const bool extends = !refused_.empty();
  if (extends) outlast_refused_rows();
  state_.position = reached_;
  if (move_.flows_back()) write_position(target_, state_);
  else write_position_and_witness(target_, state_, witness_);
  target_.run("COMMIT");
  source_->acknowledge(reached_);
  begun_ = flushed_ = false;
  committed_ = Clock::now();
  const auto now = std::chrono::floor<std::chrono::microseconds>(std::chrono::system_clock::now().time_since_epoch());
  lag_ = std::max(now - std::exchange(oldest_, std::nullopt).value_or(now), lag_);
  if (extends && reached_ > end) stop(Code::try_again, "later changes have replaced a row that could not be stored");
}

void Follower::diverged(const Table& table, const std::string& how) {
  check_schema();  // the likelier cause
  stop(Code::failed, fmt::format("cannot apply the changes of table {}: {}", table.name, how),
       "if another client has changed it at the target, undo that; if PostgreSQL has rewritten it, copy again; otherwise run "
       "ddb-move clean");
}

}  // namespace ddb::move
