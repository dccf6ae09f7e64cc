#include "sqlite/patient_runner.hpp"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/assert.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/statistics/statistics.hpp"
#include "sqlite/calls.hpp"
#include "sqlite/errors.hpp"

namespace ddb::sqlite {

namespace {

constexpr Duration first_pause = std::chrono::milliseconds{1};
constexpr Duration longest_pause = std::chrono::milliseconds{50};
/// Attempts after a conflict, also without a busy timeout: SQLite's readers and writers would not have met at all.
constexpr int repeats_min = 3 * sql::default_attempts_max;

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

Effect PatientRunner::effect_here(std::string_view sql) const {
  const Effect effect = effect_of(sql, seat_.session(), seat_.inner());
  const bool is_refused = (settings_.read_only && needs_write_lock(effect)) || (settings_.query_only && is_write(effect));
  return is_refused ? Effect::none : effect;
}

PatientRunner::Ran PatientRunner::run(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer) {
  DDB_ASSERT(seat_.is_busy());
  DDB_ASSERT(seat_.waiting() == nullptr);
  if (!open_changes_.is_stepping()) interrupts_.forget();
  write_lock().begin_statement();
  const Request request{sql, parameters, effect_here(sql)};
  commits_.begin_statement();
  Ran result = run_patiently(request, answer);
  end_.obey_after(result);
  take_counts(request, result);
  transaction_.follow(sql, request.effect, result);
  const bool is_undone = result ? result->kind == sql::StatementKind::rollback : result.error().sqlstate.starts_with("23");
  const bool is_alone = write_lock().is_held() && seat_.shared().holder == &write_lock();
  const bool is_undone_in_part = result && result->kind == sql::StatementKind::rollback_to;
  counters_.follow_savepoints(transaction_.savepoints().count());
  if (is_alone && (is_undone_in_part || (!transaction_.is_open() && is_undone && !commits_.has_committed()))) {
    write_lock().rowids().wait();
    counters_.go_back();
  }
  end_statement(request.effect, answer);
  return result;
}

void PatientRunner::end_statement(Effect effect, const Answer& answer) {
  SessionKv& kv = seat_.kv();
  kv.keep_locks(false);
  if (transaction_.is_open() && !transaction_.is_lost()) {
    kv.end_statement(!answer.columns().empty());
    locks_.end_statement(effect);
  } else {
    commits_.end_transaction();
    locks_.end_transaction();
    kv.forget_reads();
  }
  rows_.keep_rowids(transaction_.is_open());
  if (answer.query && answer.query->waits()) return;
  kv.prefetch.reset();
  const uint64_t examined = seat_.session().rows_examined();
  seat_.catalog().statistics().note_examined(examined - std::exchange(rows_examined_, examined), interrupts_.asked());
}

void PatientRunner::go_on(OpenQuery& query) {
  DDB_ASSERT(seat_.is_busy());
  write_lock().begin_statement();
  {
    const ValueLimits limited{seat_.inner(), settings_.limits};
    query.fetch();
  }
  if (functions_.failed_within) query.fail(*std::exchange(functions_.failed_within, std::nullopt));
  if (transaction_.is_open()) transaction_.replayer().follow(query.answer());
  if (transaction_.is_open() && query.error() && (is_passing(*query.error()) || !seat_.session().in_transaction()))
    transaction_.break_off();
  end_statement(Effect::queries, query.answer());
}

sql::SqlResult<void> PatientRunner::run_locked(const std::function<Result<void>(sql::Session&)>& body) {
  DDB_ASSERT(seat_.is_busy());
  interrupts_.forget();
  write_lock().begin_statement();
  for (Attempts attempts;;) {
    const auto locked = locks_.lock_for("", Effect::defines, attempts);
    if (locked) break;
    if (!tries_again(locked.error(), attempts)) return std::unexpected(locked.error());
  }
  const auto done = body(seat_.session());
  end_statement(Effect::defines, {});
  return done ? sql::SqlResult<void>{} : std::unexpected(sql::to_sql_error(done.error()));
}

sql::SqlResult<void> PatientRunner::prepare_commit() {
  DDB_ASSERT(seat_.is_busy());
  write_lock().begin_statement();
  if (const auto locked = locks_.lock_for("", Effect::none, {}); !locked) return std::unexpected(locked.error());
  locks_.keep();
  auto ready = resume();
  if (ready) ready = seat_.session().check_deferred();
  end_statement(Effect::none, {});
  return ready;
}

PatientRunner::Ran PatientRunner::run_patiently(const Request& request, Answer& answer) {
  const std::string_view sql = request.sql;
  if (!transaction_.is_whole()) {
    if (const sql::Head head = sql::parse_statement(sql).head; head.kind == sql::StatementKind::rollback) {
      transaction_.give_up();
      return sql::StatementResult{.kind = head.kind, .tag = head.tag};
    }
  }
  if (request.effect == Effect::grants) {
    const auto main = seat_.home().main();
    if (!main) return std::unexpected(sql::to_sql_error(main.error()));
    if (*main != seat_.seat().database) seat_.session().find_roles_in((*main)->catalog());
  }
  const bool has_written = write_lock().is_held() || write_lock().is_lent();
  for (Attempts attempts;;) {
    if (open_changes_.is_interrupted() && !ends_work(sql)) return std::unexpected(interrupt_error());
    answer.clear();
    Ran result = attempt(request, answer, attempts);
    if (!result && !has_written && is_passing(result.error()) && !write_lock().is_exclusive()) write_lock().release();  // WL5
    if (!result && has_written && result.error().error.code == Code::busy && locks_.lends_for_row(request.effect, attempts)) {
      ++attempts.failed;
      locks_.wait_without_lock(result.error().error.detail);
    } else if (result || !tries_again(result.error(), attempts)) {
      return result;
    }
  }
}

bool PatientRunner::tries_again(const sql::SqlError& error, Attempts& attempts) {
  if (!is_passing(error) || transaction_.is_lost()) return false;
  return (attempts.failed++ < repeats_min && is_conflict(error)) || wait(attempts);
}

/// False: the program's patience is at its end.
bool PatientRunner::wait(Attempts& attempts) {
  const int times = attempts.waits++;
  seat_.kv().keep_locks(false);
  if (open_changes_.is_interrupted()) return false;
  if (settings_.patience.handler != nullptr) {
    const LoopUnlock others{seat_.home().loop_lock()};
    return settings_.patience.handler(settings_.patience.app, times) != 0;
  }
  const Duration left = attempts.patience_left(settings_.patience);
  if (left == Duration::zero()) return false;
  seat_.home().sleep(std::min({left, longest_pause, first_pause * (1 << std::min(times, 6))}));
  return true;
}

PatientRunner::Ran PatientRunner::execute(const Request& request, Answer& answer) {
  sql::Session& session = seat_.session();
  const int64_t rowid = counts_.last_insert_rowid();
  session.set_last_insert_rowid(rowid);
  functions_.error_code = 0;
  if (request.effect == Effect::defines) commits_.note_definition();
  std::optional<ValueLimits> limited;
  if (const auto about = settings_.limits.empty() ? std::unexpected(sql::SqlError{}) : session.describe(request.sql)) {
    if (about->kind == sql::StatementKind::select || changes_rows(about->kind)) limited.emplace(seat_.inner(), settings_.limits);
  }
  // The tables of a transaction with definitions get rows and entries outside of its snapshot.
  if (request.effect == Effect::queries && !commits_.has_definitions()) {
    const Prefetch::Context context{seat_.home().loop(), seat_.home().fibers(), seat_.shared().known_reads, seat_.shared().tables,
                                    session};
    seat_.kv().prefetch.emplace(context, std::string{request.sql},
                                session.in_transaction() ? 0 : digest_of_run(request.sql, request.parameters));
  } else {
    seat_.kv().prefetch.reset();
  }
  // After BEGIN IMMEDIATE nobody else is to change what the program reads. The write lock sees to that if all writers take it.
  const bool locks = transaction_.replayer().is_immediate() && write_lock().writers() == Writers::concurrent;
  // Rows that it locks may have changed, and then the whole query has to run again.
  if (locks && answer.query) answer.query->prefer_all();
  const bool sets_counters = request.effect == Effect::changes && changes_counters(request.sql);
  if (sets_counters || request.effect == Effect::defines) write_lock().rowids().wait();
  if (sets_counters) counters_.before_change();
  Ran result = transaction_.replayer().run(session, request.sql, request.parameters, answer,
                                           locks ? env::LockMode::update : env::LockMode::none);
  seat_.kv().forget_timestamp();
  if (sets_counters) counters_.after_change();
  if (functions_.failed_within && answer.query) answer.query->stop();
  // Its first rows may have needed no read, and what others commit after its first step is not to be seen.
  if (answer.query && answer.query->waits() && !seat_.kv().snapshot()) {
    if (const auto at = session.snapshot(); !at) answer.query->fail(sql::to_sql_error(at.error()));
  }
  if (answer.query && answer.query->waits()) seat_.set_waiting(answer.query);
  functions_.is_dry_pass = false;
  // As in SQLite, an INSERT that fails has set it, too.
  const bool has_inserted = result ? changes_rows(result->kind) : !is_passing(result.error());
  if (has_inserted && session.last_insert_rowid() != rowid) counts_.set_last_insert_rowid(session.last_insert_rowid());
  return result;
}

PatientRunner::Ran PatientRunner::attempt(const Request& request, Answer& answer, const Attempts& attempts) {
  sql::Session& session = seat_.session();
  const auto row_wait = locks_.lock_for(request.sql, request.effect, attempts);
  if (!row_wait) return std::unexpected(row_wait.error());
  session.lock_timeout(*row_wait);
  seat_.kv().keep_locks(transaction_.is_open() && write_lock().writers() == Writers::concurrent);
  if (auto resumed = resume(); !resumed) return std::unexpected(resumed.error());
  const bool open = session.in_transaction();
  const size_t drawn = rows_.mark();
  Ran result = execute(request, answer);
  if (functions_.failed_within) {
    result = std::unexpected(*std::exchange(functions_.failed_within, std::nullopt));
    transaction_.replayer().forget_last();
    if (is_passing(result.error())) session.rollback();
  }
  if (!result && is_passing(result.error())) {
    if (open && !session.in_transaction()) transaction_.note_broken();
    else rows_.go_back(drawn);
    return result;
  }
  if (!result && is_interrupt(result.error())) transaction_.replayer().forget_last();  // a repetition would not fail
  if (!session.in_transaction()) transaction_.replayer().clear();
  return result;
}

sql::SqlResult<void> PatientRunner::resume() {
  if (transaction_.is_whole()) return {};
  if (auto may = transaction_.check_repeatable(); !may) return may;
  const int64_t before = seat_.session().total_changes();
  write_lock().rowids().wait();
  auto repeated = transaction_.replayer().repeat(seat_.session());
  counters_.follow_savepoints(0);  // what it has drawn anew may be older than the newest savepoint
  counts_.note_repeated(seat_.session().total_changes() - before);
  if (functions_.failed_within) {
    repeated = std::unexpected(*std::exchange(functions_.failed_within, std::nullopt));
    seat_.session().rollback();
  }
  return transaction_.note_repeated(repeated);
}

/// Only a change sets the counts, because the program and attached databases set them, too.
void PatientRunner::take_counts(const Request& request, const Ran& result) {
  const sql::Session& session = seat_.session();
  if (result && changes_rows(result->kind)) counts_.set_changes(session.changes());
  if (!result && !is_passing(result.error()) && changes_rows(sql::parse_statement(request.sql).head.kind))
    counts_.set_changes(request.effect == Effect::changes ? session.changes() : 0);
  counts_.follow_session(session.total_changes());
}

PatientRunner::Ran PatientRunner::run_within(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer) {
  Ran result = seat_.session().query_within(sql, parameters, answer);
  if (result && changes_rows(result->kind)) counts_.set_changes(result->changes);
  if (result && result->kind == sql::StatementKind::insert) counts_.set_last_insert_rowid(result->last_insert_rowid);
  // The function might go on without the rows, and its result would be wrong.
  if (!result && (is_passing(result.error()) || result.error().error.code == Code::unavailable))
    functions_.failed_within = result.error();
  return result;
}

}  // namespace ddb::sqlite
