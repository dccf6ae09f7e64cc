// BEGIN, COMMIT, savepoints, and the time that a transaction reads at.
#include "regional/reading.hpp"
#include "sql/read/as_of.hpp"
#include "sql/session_impl.hpp"

namespace ddb::sql {

void Session::Impl::close() {
  executor.rollback();
  keep_numbers();
  executor.isolation = isolation;
  open = false;
  options.unique_check = next_unique_check;
  as_of = {};
  opened_by_savepoint = false;
  log.clear();
  replayable = false;
  executor.drawn().record(false);
  later.clear();
  granted.clear();
  granted_at.clear();
  before_making.reset();
  makers.clear();
  rebuilt.clear();
}

SqlResult<StatementResult> Session::Impl::control(const ParsedStatement& s) {
  const auto clause = s.head.kind == StatementKind::begin ? find_as_of(s) : std::nullopt;
  const bool one_word = s.tokens.size() == 1;  // which told what it is: SQLite has nothing to add
  if (auto error = one_word ? std::nullopt : parse_error(executor.connection(), clause ? without(s, *clause) : std::string{s.text})) {
    return std::unexpected(*std::move(error));
  }
  if (executor.is_running()) return control_within(s);
  switch (s.head.kind) {
    case StatementKind::begin: return begin(s);
    case StatementKind::commit: return commit(s);
    case StatementKind::rollback:
      if (!open) return refuse("cannot rollback - no transaction is active");
      close();
      return result_of(s);
    default: return savepoint(s);
  }
}

SqlResult<StatementResult> Session::Impl::begin(const ParsedStatement& s) {
  if (open) return refuse("cannot start a transaction within a transaction");
  const auto clause = find_as_of(s);
  const auto at = time_of(clause ? clause->when : fixed_setting());
  if (!at) return std::unexpected(at.error());
  as_of = *at;
  open = true;
  attempts = 0;
  locks_passed = 0;
  log_bytes = 0;
  replayable = true;
  has_effect = false;
  counters_at_begin = executor.counters;
  executor.drawn().record(true);
  return result_of(s);
}

/// A COMMIT that fails has committed nothing, so all checks come before the commit. Whatever fails after it is a warning: clients take an error
/// to mean that the rows are not there.
SqlResult<StatementResult> Session::Impl::commit(const ParsedStatement& s) {
  if (!open) return refuse("cannot commit - no transaction is active");
  const auto fire_deferred = [&] {
    auto fired = executor.run_deferred_triggers();
    if (!fired) close();
    return fired;
  };
  if (auto fired = fire_deferred(); !fired) return std::unexpected(fired.error());
  if (auto fits = judge_later(); !fits) return std::unexpected(fits.error());
  std::string state;  // SQLSTATE of a GRANT that fails
  const Draft::EditAccess edit = changes_access() ? [&](const Schema& after, Access& access) { return edit_access(after, access, state); } : Draft::EditAccess{};
  if (auto begun = edit ? executor.begin() : Result<void>{}; !begun) return std::unexpected(to_sql_error(begun.error()));
  for (;;) {
    bool still_open = false;
    auto committed = executor.commit(still_open, edit);
    if (committed) set_back_in_transaction.clear();
    if (committed) {
      const std::vector<Later> put_off = std::exchange(later, {});
      const std::vector<Granted> of_access = std::exchange(granted, {});
      const std::string unfinished = executor.take_unfinished();
      close();
      StatementResult result = result_of(s);
      result.warnings = catch_up(put_off);
      std::ranges::move(change_access_elsewhere(of_access), std::back_inserter(result.warnings));
      if (!unfinished.empty()) result.warnings.push_back(unfinished);
      for (std::string& warning : result.warnings) warning = "the transaction was committed, but not completely: " + warning;
      return result;
    }
    if (!state.empty()) committed.error().sqlstate = state;
    if (still_open) return std::unexpected(committed.error());
    // Of keys that had to be absent, statements have left those to the commit whose rowids they drew themselves.
    const bool unlucky = committed.error().error.code == Code::exists && options.unique_check == UniqueCheck::at_statement;
    const bool draws_anew = unlucky || is_rowid_clash(committed.error().error);
    if (!worth_restarting(committed.error().error) && !unlucky) {
      close();
      return std::unexpected(committed.error());
    }
    const SqlError taken = to_sql_error({Code::conflict, "another gateway has used a rowid that this transaction drew", {}, {}});
    if (auto restarted = restart(unlucky ? taken : committed.error(), !draws_anew); !restarted) return std::unexpected(restarted.error());
    if (auto fired = fire_deferred(); !fired) return std::unexpected(fired.error());
  }
}

SqlResult<StatementResult> Session::Impl::savepoint(const ParsedStatement& s) {
  const std::string& name = s.head.transaction.savepoint;
  if (s.head.kind == StatementKind::savepoint && !open) {
    if (auto begun = begin(s); !begun) return begun;
    opened_by_savepoint = true;
  }
  if (!open) return refuse("no such savepoint: " + name);
  if (auto begun = executor.begin(as_of); !begun) return std::unexpected(to_sql_error(begun.error()));
  // The RELEASE of the outermost one commits: where a deferred foreign key refuses that, the savepoint stays.
  const bool commits = s.head.kind == StatementKind::release && opened_by_savepoint && executor.transaction().is_outermost(name);
  if (commits) return commit(s);
  if (auto changed = change_savepoints(s.head.kind, name); !changed) return std::unexpected(changed.error());
  remember({.sql = name, .parameters = {}, .result = result_of(s)});
  return result_of(s);
}

SqlResult<void> Session::Impl::change_savepoints(StatementKind kind, const std::string& name) {
  Transaction& transaction = executor.transaction();
  const auto of_temporary = [&]() -> SqlResult<void> {
    const auto changed = executor.change_savepoints(kind, name);
    return changed ? SqlResult<void>{} : std::unexpected(to_sql_error(changed.error()));
  };
  if (kind == StatementKind::savepoint) {
    transaction.add_savepoint(name, executor.definitions());
    granted_at.set(name, granted.size());
    return of_temporary();
  }
  if (kind == StatementKind::release) {
    if (!transaction.release(name)) return refuse("no such savepoint: " + name);
    granted_at.release(name);
    return of_temporary();
  }
  const auto definitions = transaction.roll_back_to(name);
  if (!definitions) return refuse("no such savepoint: " + name);
  if (const size_t* const kept = granted_at.roll_back_to(name)) granted.resize(*kept);
  for (auto& [made, maker] : makers) maker.granted = std::min(maker.granted, granted.size());
  if (auto undone = of_temporary(); !undone) return undone;
  const auto restored = executor.undo_definitions(*definitions);
  return restored ? SqlResult<void>{} : std::unexpected(to_sql_error(restored.error()));
}

// AS OF SYSTEM TIME.

SqlResult<env::Past> Session::Impl::time_of(const std::string& when) {
  if (when.empty()) return env::Past{};
  if (const auto age_ms = recent_age(when)) return recent(*age_ms);
  // X1: what has passed by all that is known here needs no question.
  if (const auto lately = executor.lately(); lately.now) {
    const auto at = resolve_as_of(executor.connection(), when, lately.now);
    if (at && *at <= lately.given) return env::Past{*at};
  }
  for (;;) {
    const auto now = executor.now();
    if (!now) return std::unexpected(to_sql_error(now.error()));
    const auto at = resolve_as_of(executor.connection(), when, *now);
    if (at) return env::Past{*at};
    // RC3: a session of another gateway may have read at a regional clock's timestamp, which the oracle is about to pass.
    const auto soon = resolve_as_of(executor.connection(), when, regional::timestamp_at(regional::time_of(*now) + 3 * regional::error_max));
    if (!soon || soon->counter() < regional::oracle_counters) return std::unexpected(at.error());
  }
}

/// X2, X3. The clock here is trusted for as long as it is hardly off, and has hardly stood still.
SqlResult<env::Past> Session::Impl::recent(uint64_t age_ms) {
  constexpr Duration trusted = std::chrono::seconds{1};
  const auto lately = executor.lately();
  const auto now = lately.now && lately.age <= trusted ? Result<Timestamp>{lately.now} : executor.now();
  if (!now) return std::unexpected(to_sql_error(now.error()));
  const auto own = seen();
  if (!own) return std::unexpected(own.error());
  const Timestamp oldest{now->value - std::min(now->value - 1, Timestamp::of(age_ms, 0).value)};
  if (auto schema = executor.present_schema(); schema != newest_change.schema) newest_change = {schema, last_change(*schema)};
  return env::Past{std::max({oldest, *own, newest_change.last}), true};
}

/// X3.
SqlResult<Timestamp> Session::Impl::seen() {
  if (executor.seen() != unknown_commit) return executor.seen();
  const auto now = executor.now();
  if (!now) return std::unexpected(to_sql_error(now.error()));
  executor.set_seen(*now);
  return *now;
}

SqlResult<StatementResult> Session::Impl::query_as_of(const ParsedStatement& s, const Request& request, Delivery& delivery) {
  const auto clause = find_as_of(s);
  if (!clause) return run(request, delivery);
  if (open) return refuse("a transaction reads at one time: say AS OF SYSTEM TIME where it begins", Code::refused);
  const std::string text = without(s, *clause);
  return autocommit({text, request.parameters, nullptr}, delivery, clause->when);
}

}  // namespace ddb::sql
