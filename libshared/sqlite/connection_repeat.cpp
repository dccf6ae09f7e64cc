// Runs a statement in the session: waits for others as long as the program wants to, and repeats a transaction that they have disturbed.
#include <algorithm>
#include <utility>

#include "sql/parse/head.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/statistics/statistics.hpp"
#include "sqlite/connection.hpp"

namespace ddb::sqlite {

namespace {

constexpr Duration first_pause = std::chrono::milliseconds{1};
constexpr Duration longest_pause = std::chrono::milliseconds{50};
/// Attempts after a conflict, also without a busy timeout: SQLite's readers and writers would not have met at all.
constexpr int repeats_min = 3 * sql::default_attempts_max;

sql::SqlError has_changed() {
  return {{Code::conflict, "another transaction has changed what this one has read", "roll it back, and begin again", {}},
          "40001",
          std::nullopt};
}

/// It runs in spite of an interrupt, because the library cleans up with it.
bool ends_work(std::string_view sql) {
  using enum sql::StatementKind;
  const sql::StatementKind kind = sql::parse_statement(sql).head.kind;
  return kind == commit || kind == release || kind == rollback || kind == rollback_to;
}

uint64_t digest_of_run(std::string_view sql, std::span<const sql::Parameter> parameters) {
  uint64_t digest = mix(0, sql);
  for (const sql::Parameter& parameter : parameters) {
    if (const auto* number = std::get_if<int64_t>(&parameter.value)) digest = mix(digest, static_cast<uint64_t>(*number));
    if (const auto* text = std::get_if<std::string>(&parameter.value)) digest = mix(digest, *text);
    if (const auto* blob = std::get_if<codec::Blob>(&parameter.value)) digest = mix(digest, std::string_view{blob->bytes});
  }
  return digest;
}

/// Applies the program's limits on values for a scope. They do not hold for the SQL with which the session prepares its connection.
class ValueLimits {
 public:
  ValueLimits(sqlite3* inner, const std::map<int, int>& limits) : inner_{inner} {
    for (const auto& [id, value] : limits) {
      if (id == SQLITE_LIMIT_LENGTH || id == SQLITE_LIMIT_LIKE_PATTERN_LENGTH || id == SQLITE_LIMIT_TRIGGER_DEPTH)
        before_[id] = own.sqlite3_limit(inner, id, std::min(value, own.sqlite3_limit(inner, id, -1)));
    }
  }
  ~ValueLimits() {
    for (const auto& [id, value] : before_) own.sqlite3_limit(inner_, id, value);
  }
  ValueLimits(const ValueLimits&) = delete;
  ValueLimits& operator=(const ValueLimits&) = delete;

 private:
  sqlite3* const inner_;
  std::map<int, int> before_;
};

}  // namespace

Effect Connection::effect_here(std::string_view sql) const {
  const Effect effect = effect_of(sql, *seat_.session, inner_);
  const bool is_refused = (read_only && needs_write_lock(effect)) || (query_only && is_write(effect));
  return is_refused ? Effect::none : effect;
}

Connection::Ran Connection::run_plain(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer) {
  const auto body = [&] {
    if (!open_changes.is_stepping()) interrupts.forget();
    write_lock_->begin_statement();
    const Request request{sql, parameters, effect_here(sql)};
    has_committed_ = false;
    Ran result = run_patiently(request, answer);
    obey_end_after(result);
    take_counts(request, result);
    const bool is_undone = result ? result->kind == sql::StatementKind::rollback : result.error().sqlstate.starts_with("23");
    const bool is_alone = write_lock_->is_held() && seat_.shared->holder == write_lock_.get();
    const bool is_undone_in_part = result && result->kind == sql::StatementKind::rollback_to;
    counters_.follow_savepoints(savepoints_.count());
    if (is_alone && (is_undone_in_part || (!in_transaction_ && is_undone && !has_committed_))) {
      write_lock_->rowids().wait();
      counters_.go_back();
    }
    end_statement(request.effect, answer);
    return result;
  };
  return use(body, [](sql::SqlError error) { return error; });
}

void Connection::end_statement(Effect effect, const Answer& answer) {
  SessionKv& kv = *seat_.kv;
  kv.keep_locks(false);
  if (in_transaction_ && health_ != Health::lost) {
    kv.end_statement(!answer.columns().empty());
    keeps_lock_ = keeps_lock_ || (effect > Effect::changes && write_lock_->is_held());
    using enum WriteLock::Lending;
    const Writers writers = write_lock_->writers();
    const bool is_exposed = keeps_lock_ || kv.exposure() == SessionKv::Exposure::rows;
    const bool keeps = writers == Writers::single || replayer_.is_immediate() || (writers == Writers::concurrent && is_exposed);
    const bool is_safe = kv.exposure() == SessionKv::Exposure::none && !rows_.drew_autoincrement();
    write_lock_->end_statement(keeps ? never : is_exposed ? when_stalled : is_safe ? when_idle : within_thread);  // WL3, WL4
  } else {
    if (before_definitions_ && before_definitions_ != seat_.database->catalog().schema()) ++own_commits_;
    if (before_definitions_)
      data_version_.note_own_definitions(std::exchange(before_definitions_, nullptr), seat_.database->catalog().schema());
    write_lock_->end_transaction();
    kv.forget_reads();
    keeps_lock_ = false;
  }
  rows_.keep_rowids(in_transaction_);
  if (answer.query && answer.query->waits()) return;
  kv.prefetch.reset();
  const uint64_t examined = seat_.session->rows_examined();
  seat_.database->catalog().statistics().note_examined(examined - std::exchange(rows_examined_, examined), interrupts.asked());
}

void Connection::go_on(OpenQuery& query) {
  write_lock_->begin_statement();
  {
    const ValueLimits limited{inner_, limits};
    query.fetch();
  }
  if (failed_within) query.fail(*std::exchange(failed_within, std::nullopt));
  if (in_transaction_) replayer_.follow(query.answer());
  if (in_transaction_ && query.error() && (is_passing(*query.error()) || !seat_.session->in_transaction())) break_transaction();
  end_statement(Effect::queries, query.answer());
}

sql::SqlResult<void> Connection::run_locked(const std::function<Result<void>(sql::Session&)>& body) {
  const Guard guard{outer_};
  const auto locked_body = [&]() -> sql::SqlResult<void> {
    interrupts.forget();
    write_lock_->begin_statement();
    for (Attempts attempts;;) {
      const auto locked = lock_for({"", {}, Effect::defines}, attempts);
      if (locked) break;
      if (!tries_again(locked.error(), attempts)) return std::unexpected(locked.error());
    }
    const auto done = body(*seat_.session);
    end_statement(Effect::defines, {});
    return done ? sql::SqlResult<void>{} : std::unexpected(sql::to_sql_error(done.error()));
  };
  return use(locked_body, [](sql::SqlError error) { return error; });
}

sql::SqlResult<void> Connection::prepare_commit(const std::shared_ptr<void>& commit) {
  (void)with_inner([&](sqlite3*) { commit_ = commit; });
  if (has_ended_transaction()) return std::unexpected(ended_error());
  if (state_ != SQLITE_TXN_WRITE) return {};
  const Guard guard{outer_};
  const auto body = [&]() -> sql::SqlResult<void> {
    write_lock_->begin_statement();
    if (const auto locked = lock_for({"", {}, Effect::none}, {}); !locked) return std::unexpected(locked.error());
    keeps_lock_ = true;
    auto ready = resume();
    if (ready) ready = seat_.session->check_deferred();
    end_statement(Effect::none, {});
    return ready;
  };
  return use(body, [](sql::SqlError error) { return error; });
}

Connection::Ran Connection::run_patiently(const Request& request, Answer& answer) {
  const std::string_view sql = request.sql;
  if (health_ != Health::whole && sql::parse_statement(sql).head.kind == sql::StatementKind::rollback) return give_up(sql);
  if (request.effect == Effect::grants) {
    const auto main = home_->main();
    if (!main) return std::unexpected(sql::to_sql_error(main.error()));
    if (*main != seat_.database) seat_.session->find_roles_in((*main)->catalog());
  }
  const bool has_written = write_lock_->is_held() || write_lock_->is_lent();
  for (Attempts attempts;;) {
    if (is_interrupted() && !ends_work(sql)) return std::unexpected(interrupt_error());
    answer.clear();
    Ran result = attempt(request, answer, attempts);
    if (!result && !has_written && is_passing(result.error()) && !write_lock_->is_exclusive()) write_lock_->release();  // WL5
    if (!result && has_written && result.error().error.code == Code::busy && lends_for_row(request, attempts)) {
      ++attempts.failed;
      wait_without_lock(result.error().error.detail);
    } else if (result || !tries_again(result.error(), attempts)) {
      return result;
    }
  }
}

/// WL7. Once for a statement, so that two writers do not pass the lock back and forth.
bool Connection::lends_for_row(const Request& request, const Attempts& attempts) const {
  return request.effect == Effect::changes && attempts.failed == 0 && !keeps_lock_ && write_lock_->lends_for_row();
}

/// WL7. After a deadlock with the row's owner (K11), this transaction gives up its rows and is repeated.
void Connection::wait_without_lock(const Bytes& row) {
  if (row.empty() || health_ != Health::whole || rows_.drew_autoincrement()) return;
  const Duration wait = write_lock_->least_wait_of_writer();
  write_lock_->lend();
  seat_.session->lock_timeout(wait);
  const auto locked = seat_.session->lock_rows({&row, 1}, env::LockMode::update, true);
  if (!locked && (locked.error().code == Code::deadlock || locked.error().code == Code::conflict)) break_transaction();
}

bool Connection::tries_again(const sql::SqlError& error, Attempts& attempts) {
  if (!is_passing(error) || health_ == Health::lost) return false;
  return (attempts.failed++ < repeats_min && is_conflict(error)) || wait(attempts.waits++, attempts.began);
}

/// Takes the write lock if the statement needs it, and returns how long the statement may wait for a row.
sql::SqlResult<Duration> Connection::lock_for(const Request& request, const Attempts& attempts) {
  const auto wait = [&](Duration least) {
    return std::max(patience_left(attempts.began), attempts.waits == 0 ? least : least_wait);
  };
  WriteLock& lock = *write_lock_;
  if (health_ == Health::lost || request.effect == Effect::rolls_back) return wait(least_wait);
  if (lock.is_held() || lock.is_lent()) {
    if (auto taken = take_write_lock(wait(lock.least_wait_of_writer())); !taken) return std::unexpected(taken.error());
    if (lends_for_row(request, attempts)) return least_wait;
    return wait(lock.writers() == Writers::turns ? lock.least_wait_of_writer() : least_wait);
  }
  if (request.effect == Effect::queries && in_transaction_ && state_ == SQLITE_TXN_NONE && !read_only && !query_only)
    lock.take_early(request.sql);
  if (!needs_write_lock(request.effect)) return wait(least_wait);
  if (lock.writers() == Writers::concurrent && request.effect != Effect::locks) return wait(least_wait);
  const bool may_be_lent = lock.writers() == Writers::turns;
  if (auto taken = take_write_lock(wait(may_be_lent ? WriteLock::least_wait : least_wait), request.sql); !taken)
    return std::unexpected(taken.error());
  return may_be_lent && request.effect == Effect::changes ? least_wait : wait(least_wait);  // WL5
}

/// WL1, WL5.
sql::SqlResult<void> Connection::take_write_lock(Duration wait, std::string_view statement) {
  WriteLock& lock = *write_lock_;
  if (lock.is_held()) return {};
  const sql::Session& session = *seat_.session;
  const bool is_current = lock.is_early();
  const bool may_give_way = wait > WriteLock::least_wait && session.has_locks() && replayer_.is_whole();
  auto taken = lock.take(may_give_way ? WriteLock::least_wait : wait, statement);
  if (!taken && may_give_way && taken.error().code == Code::busy) {
    break_transaction();
    taken = lock.take(wait - WriteLock::least_wait, statement);
  }
  if (!taken) return std::unexpected(sql::to_sql_error(taken.error()));
  counters_.begin_turn(write_lock_->writers() != Writers::concurrent);
  if (is_current || !seat_.kv->snapshot()) return {};
  const bool has_old_schema =
      !before_definitions_ && session.present_schema()->version != seat_.database->catalog().schema()->version;
  if ((has_old_schema && replayer_.is_whole()) || !seat_.kv->move_to_present()) break_transaction();
  return {};
}

void Connection::break_transaction() {
  seat_.kv->keep_locks(false);
  seat_.session->rollback();
  health_ = Health::broken;
}

Connection::Ran Connection::execute(const Request& request, Answer& answer) {
  sql::Session& session = *seat_.session;
  const int64_t rowid = last_insert_rowid_;
  session.set_last_insert_rowid(rowid);
  function_code = 0;
  if (request.effect == Effect::defines && !before_definitions_) before_definitions_ = seat_.database->catalog().schema();
  std::optional<ValueLimits> limited;
  if (const auto about = limits.empty() ? std::unexpected(sql::SqlError{}) : session.describe(request.sql)) {
    if (about->kind == sql::StatementKind::select || changes_rows(about->kind)) limited.emplace(inner_, limits);
  }
  // The tables of a transaction with definitions get rows and entries outside of its snapshot.
  if (request.effect == Effect::queries && !before_definitions_) {
    const Prefetch::Context context{home_->loop(), home_->fibers(), seat_.shared->known_reads, seat_.shared->tables, session};
    seat_.kv->prefetch.emplace(context, std::string{request.sql},
                               session.in_transaction() ? 0 : digest_of_run(request.sql, request.parameters));
  } else {
    seat_.kv->prefetch.reset();
  }
  // After BEGIN IMMEDIATE nobody else is to change what the program reads. The write lock sees to that if all writers take it.
  const bool locks = replayer_.is_immediate() && write_lock_->writers() == Writers::concurrent;
  // Rows that it locks may have changed, and then the whole query has to run again.
  if (locks && answer.query) answer.query->prefer_all();
  const bool sets_counters = request.effect == Effect::changes && changes_counters(request.sql);
  if (sets_counters || request.effect == Effect::defines) write_lock_->rowids().wait();
  if (sets_counters) counters_.before_change();
  Ran result =
      replayer_.run(session, request.sql, request.parameters, answer, locks ? env::LockMode::update : env::LockMode::none);
  seat_.kv->forget_timestamp();
  if (sets_counters) counters_.after_change();
  if (failed_within && answer.query) answer.query->stop();
  // Its first rows may have needed no read, and what others commit after its first step is not to be seen.
  if (answer.query && answer.query->waits() && !seat_.kv->snapshot()) {
    if (const auto at = session.snapshot(); !at) answer.query->fail(sql::to_sql_error(at.error()));
  }
  if (answer.query && answer.query->waits()) open_queries.note_waiting(answer.query);
  is_dry_pass = false;
  // As in SQLite, an INSERT that fails has set it, too.
  const bool has_inserted = result ? changes_rows(result->kind) : !is_passing(result.error());
  if (has_inserted && session.last_insert_rowid() != rowid) last_insert_rowid_ = session.last_insert_rowid();
  return result;
}

Connection::Ran Connection::attempt(const Request& request, Answer& answer, const Attempts& attempts) {
  sql::Session& session = *seat_.session;
  const auto row_wait = lock_for(request, attempts);
  if (!row_wait) return std::unexpected(row_wait.error());
  session.lock_timeout(*row_wait);
  seat_.kv->keep_locks(in_transaction_ && write_lock_->writers() == Writers::concurrent);
  if (auto resumed = resume(); !resumed) return std::unexpected(resumed.error());
  const bool open = session.in_transaction();
  const size_t drawn = rows_.mark();
  Ran result = execute(request, answer);
  if (failed_within) {
    result = std::unexpected(*std::exchange(failed_within, std::nullopt));
    replayer_.forget_last();
    if (is_passing(result.error())) session.rollback();
  }
  if (!result && is_passing(result.error())) {
    if (open && !session.in_transaction()) health_ = Health::broken;
    else rows_.go_back(drawn);
    return result;
  }
  if (!result && is_interrupt(result.error())) replayer_.forget_last();  // a repetition would not fail
  if (!session.in_transaction()) replayer_.clear();
  return result;
}

/// Repeats a broken transaction up to where the program believes it to be.
sql::SqlResult<void> Connection::resume() {
  if (health_ == Health::whole) return {};
  if (is_ended_) health_ = Health::lost;  // a query that it has cut short makes it look broken
  if (health_ == Health::lost) return std::unexpected(is_ended_ ? ended_error() : has_changed());
  const int64_t before = seat_.session->total_changes();
  write_lock_->rowids().wait();
  auto repeated = replayer_.repeat(*seat_.session);
  counters_.follow_savepoints(0);  // what it has drawn anew may be older than the newest savepoint
  uncounted_changes_ += seat_.session->total_changes() - before;
  if (failed_within) {
    repeated = std::unexpected(*std::exchange(failed_within, std::nullopt));
    seat_.session->rollback();
  }
  if (!repeated && is_passing(repeated.error())) return std::unexpected(repeated.error());
  health_ = repeated && *repeated ? Health::whole : Health::lost;
  if (health_ == Health::whole) return {};
  return std::unexpected(repeated ? has_changed() : repeated.error());
}

/// The program rolls back a transaction that the session no longer has.
Connection::Ran Connection::give_up(std::string_view sql) {
  const sql::Head head = sql::parse_statement(sql).head;
  health_ = Health::whole;
  is_ended_ = false;
  replayer_.clear();
  return sql::StatementResult{.kind = head.kind, .tag = head.tag};
}

Duration Connection::patience_left(Instant began) const {
  return std::max(began + std::chrono::milliseconds{patience.timeout_ms} - net::Loop::now(), Duration::zero());
}

/// False: the program's patience is at its end.
bool Connection::wait(int times, Instant began) {
  seat_.kv->keep_locks(false);
  if (is_interrupted()) return false;
  if (patience.handler != nullptr) {
    const LoopUnlock others{home_->loop_lock()};
    return patience.handler(patience.app, times) != 0;
  }
  const Duration left = patience_left(began);
  if (left == Duration::zero()) return false;
  home_->sleep(std::min({left, longest_pause, first_pause * (1 << std::min(times, 6))}));
  return true;
}

/// Only a change sets the counts, because the program and attached databases set them, too.
void Connection::take_counts(const Request& request, const Ran& result) {
  using enum sql::StatementKind;
  const sql::Session& session = *seat_.session;
  const sql::StatementKind kind = result ? result->kind : empty;
  if (changes_rows(kind)) changes_ = session.changes();
  if (!result && !is_passing(result.error()) && changes_rows(sql::parse_statement(request.sql).head.kind))
    changes_ = request.effect == Effect::changes ? session.changes() : 0;
  total_changes_ = session.total_changes() - uncounted_changes_;
  if (kind == savepoint || kind == release || kind == rollback_to)
    savepoints_.follow(sql::parse_statement(request.sql).head, in_transaction_);
  in_transaction_ = session.in_transaction() || health_ != Health::whole;
  if (!in_transaction_) savepoints_.end_transaction();
  const bool has_run = result || !is_passing(result.error());
  const int reached = !has_run                            ? SQLITE_TXN_NONE
                      : is_write(request.effect)          ? SQLITE_TXN_WRITE
                      : request.effect == Effect::queries ? SQLITE_TXN_READ
                                                          : SQLITE_TXN_NONE;
  state_ = in_transaction_ ? std::max(state_.load(), reached) : SQLITE_TXN_NONE;
}

/// A query of a function that the session has called.
Connection::Ran Connection::run_within(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer) {
  const LoopGuard loop_lock{home_->loop_lock()};
  Ran result = seat_.session->query_within(sql, parameters, answer);
  if (result && changes_rows(result->kind)) changes_ = result->changes;
  if (result && result->kind == sql::StatementKind::insert) last_insert_rowid_ = result->last_insert_rowid;
  // The function might go on without the rows, and its result would be wrong.
  if (!result && (is_passing(result.error()) || result.error().error.code == Code::unavailable)) failed_within = result.error();
  return result;
}

}  // namespace ddb::sqlite
