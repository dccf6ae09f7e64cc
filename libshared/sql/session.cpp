#include "sql/session.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <chrono>

#include "sql/parse/sources.hpp"
#include "sql/parse/statement.hpp"
#include "sql/pragma.hpp"
#include "sql/read/as_of.hpp"
#include "sql/session_impl.hpp"

namespace ddb::sql {

std::optional<SqlError> parse_error(sqlite3* db, std::string_view sql) {
  const auto query = Query::prepare(db, sql);
  const int offset = query ? -1 : sqlite3_error_offset(db);
  if (offset < 0) return std::nullopt;
  SqlError error = to_sql_error(query.error(), sqlite3_extended_errcode(db));
  error.position = position_at(sql, static_cast<size_t>(offset));
  return error;
}

SqlResult<StatementResult> Session::Impl::execute(const Request& request, Delivery& delivery) {
  if (named && named->committed() && !open && !executor.is_running()) {
    executor.commit_through(nullptr);
    named.reset();
  }
  const bool had_turn = turn && turn->is_taken();
  const auto turned = turn ? take_turn_for(request.sql) : Result<void>{};
  auto result = turned ? execute_any(request, delivery) : std::unexpected(to_sql_error(turned.error()));
  if (!executor.wanted_counters.empty() && !executor.is_running()) set_wanted_counters(result);
  if (result && result->kind == StatementKind::erase && !executor.lowered.empty()) lower_counters();
  if (turn) pause_turn(had_turn || result);  // or a role without the right to write could keep the lock
  if (!result && named) return std::unexpected(in_view_of_name(std::move(result.error())));
  return result;
}

/// What drivers send around every transaction is parsed once. Null: it is something else.
static const ParsedStatement* usual_control(std::string_view sql) {
  static const auto* const all = new std::array{parse_statement("BEGIN"), parse_statement("BEGIN "), parse_statement("COMMIT")};  // never destroyed: programs commit while they end
  const auto found = std::ranges::find(*all, sql, &ParsedStatement::text);
  return found != all->end() ? &*found : nullptr;
}

SqlResult<StatementResult> Session::Impl::execute_any(const Request& request, Delivery& delivery) {
  if (const ParsedStatement* known = usual_control(request.sql)) return control(*known);
  if (executor.knows(request.sql)) return run(request, delivery);
  // SQLite would run what stands before it: DELETE FROM t, and not WHERE.
  if (const size_t nul = request.sql.find('\0'); nul != std::string_view::npos)
    return std::unexpected(SqlError{{Code::usage, "a statement cannot have a NUL byte in it", "write char(0), or bind the value", {}}, "42601", position_at(request.sql, nul)});
  const ParsedStatement s = parse_statement(request.sql);
  const Request parsed{request.sql, request.parameters, &s};
  if (const auto route = find_route(s)) return explain_route(s, *route, parsed, delivery);
  switch (s.head.kind) {
    case StatementKind::select:
    case StatementKind::explain: return query_as_of(s, parsed, delivery);
    case StatementKind::insert:
    case StatementKind::update:
    case StatementKind::erase:
      if (same_name(std::string_view{s.head.dml.table}.substr(0, 7), "sqlite_")) {
        if (auto may = may_administer("a change of SQLite's own tables"); !may) return std::unexpected(may.error());
      }
      if (auto changed = change_system_table(s)) return *std::move(changed);
      return run(parsed, delivery);
    default: return execute_parsed(s, parsed, delivery);
  }
}

/// Why a statement about files is refused, and what to run instead.
static std::optional<Error> about_files(const ParsedStatement& s) {
  if (s.is(0, "ATTACH") || s.is(0, "DETACH"))
    return Error{Code::refused, "ATTACH is not supported: a session has one database", "sqlite3 FILE .dump | ddb-route brings in what a file holds", {}};
  if (s.is(0, "VACUUM") && (s.is(1, "INTO") || s.is(2, "INTO")))
    return Error{Code::refused, "VACUUM INTO is not supported", "ddb-dump --sqlite FILE writes everything to a SQLite file", {}};
  return std::nullopt;
}

SqlResult<StatementResult> Session::Impl::execute_parsed(const ParsedStatement& s, const Request& request,
                                                         Delivery& delivery) {
  if (!is_blank(s.text.substr(s.tail))) return refuse("more than one statement", Code::usage);
  const bool defines = s.head.kind >= StatementKind::create && s.head.kind <= StatementKind::alter;
  if (executor.is_running() && (defines || s.head.kind == StatementKind::analyze) && !executor.temporary().owns(s)) {
    if (!open) return refuse("a function can change the schema only in a transaction", Code::refused);
    if (auto may = executor.may_define_within(); !may) return std::unexpected(may.error());
  }
  if (const auto access = access_statement(s)) {
    auto changed = change_access(s, *access);
    note_for_audit(access->tag, s, changed);
    return changed;
  }
  switch (s.head.kind) {
    case StatementKind::empty: return result_of(s);
    case StatementKind::create:
    case StatementKind::drop:
    case StatementKind::alter: {
      if (auto may = may_define(s); !may) {
        note_for_audit(s.head.tag, s, std::unexpected(may.error()));
        return std::unexpected(may.error());
      }
      const auto before = catalog.schema();
      const auto drafted = executor.present_schema();
      auto defined = define(s);
      const bool makes = defined && s.head.kind == StatementKind::create && !s.head.object.empty();
      if (makes && open && !before_making) before_making = before;
      if (defined && open) note_maker(s, *drafted);
      note_for_audit(s.head.tag, s, defined);
      const auto owned = makes && !open ? own_new(*before, {s.head.object.back()}) : SqlResult<void>{};
      return owned ? std::move(defined) : std::unexpected(owned.error());
    }
    case StatementKind::analyze:
      if (auto may = s.is(0, "REINDEX") ? may_define(s) : SqlResult<void>{}; !may) return std::unexpected(may.error());
      return deliver(run_analyze(s, executor, catalog), delivery);
    case StatementKind::pragma: return pragma(s, delivery);
    case StatementKind::other: break;
    default: return control(s);
  }
  if (auto reason = about_files(s)) return std::unexpected(to_sql_error(std::move(*reason)));
  if (s.is(0, "TRUNCATE")) return truncate(s, delivery);
  if (s.is(0, "VACUUM")) {  // nodes free space by themselves
    if (auto wrong = parse_error(executor.connection(), s.text)) return std::unexpected(*std::move(wrong));
    return result_of(s);
  }
  return run(request, delivery);  // a syntax error, in SQLite's words
}

SqlResult<StatementResult> Session::Impl::deliver(SqlResult<Outcome> outcome, Delivery& delivery) {
  if (!outcome) return std::unexpected(outcome.error());
  auto taken = outcome->columns.empty() ? Result<void>{} : delivery.columns(outcome->columns);
  std::vector<ValueView> views;
  const auto give = [&](const std::vector<std::vector<Value>>& rows) {
    for (const auto& row : rows) {
      views.clear();
      for (const Value& value : row) views.push_back(codec::to_view(value));
      if (taken) taken = delivery.row(views);
    }
  };
  while (taken && outcome->spilled != nullptr && !outcome->spilled->empty()) {
    const auto rows = outcome->spilled->pop_rows(SIZE_MAX);
    if (!rows) return std::unexpected(to_sql_error(rows.error()));
    give(*rows);
  }
  give(outcome->rows);
  if (taken) taken = delivery.finish();
  if (!taken) return std::unexpected(to_sql_error(taken.error()));
  return std::move(outcome->result);
}

SqlResult<StatementResult> Session::Impl::run(const Request& request, Delivery& delivery) {
  if (executor.is_running()) return run_within(request, delivery);
  if (open) return in_open(request, delivery);
  if (as_of_setting.empty()) return autocommit(request, delivery, as_of_setting);
  const bool queries = request.parsed != nullptr ? request.parsed->head.kind == StatementKind::select : executor.knows_query(request.sql);
  return autocommit(request, delivery, queries ? as_of_setting : fixed_setting());
}

/// A transaction of its own, tried again as long as nobody has seen anything of it.
SqlResult<StatementResult> Session::Impl::autocommit(const Request& request, Delivery& delivery, const std::string& when) {
  const auto at = time_of(when);
  if (!at) return std::unexpected(at.error());
  // A statement by itself does not lock the rows that it scans, so it may lose against other gateways every time. After some
  // attempts it locks those that it changes, and keeps its place in the queue, as a transaction does. Then it locks all of them (K13).
  constexpr int tries_without_locks = 2;
  constexpr int tries_without_scan_locks = 4;
  std::optional<env::HeldLocks> locks;
  size_t most_locked = 0;
  const AttemptScope scope{attempt_watcher};
  for (int tries = 1;; ++tries) {
    delivery.restart();
    const bool locks_scans = tries > tries_without_scan_locks && executor.isolation == env::Isolation::serializable && !executor.knows_query(request.sql);
    auto outcome = attempt(request, delivery, *at, std::move(locks), locks_scans);
    if (std::exchange(opened_within, false)) {
      if (executor.transaction_lost()) close();
      return deliver(std::move(outcome), delivery);
    }
    if (executor.waits()) return deliver(std::move(outcome), delivery);
    if (outcome) return executor.rollback(), deliver(std::move(outcome), delivery);
    const Error& why = outcome.error().error;
    // Another gateway's row may have brought the very rowid that was drawn here.
    const bool again = ((worth_restarting(why) && !*at) || executor.drew_taken_rowid(why)) && !delivery.started() &&
                       tries < options.attempts_max && scope.undo();
    locks.reset();
    // Scans lock in the order of the keys. With a lock from the middle, two of them would deadlock.
    const bool keeps_locks = why.code != Code::deadlock && executor.in_transaction() && tries != tries_without_scan_locks;
    if (again && tries >= tries_without_locks) locks = keeps_locks ? executor.transaction().pass_locks() : env::HeldLocks{};
    // An attempt that has locked more rows than any before is progress. Their number is limited, so this ends.
    if (locks && locks_scans && locks->keys.size() > most_locked) {
      most_locked = locks->keys.size();
      --tries;
    }
    executor.rollback();
    // After a change of a column's type, which is rare, the locks are left to expire.
    if (!again || !may_repeat(request.sql, executor.shared_schema())) return std::unexpected(outcome.error());
  }
}

/// The caller rolls back what is left. `locks`: that it has from the start; nullopt: it does not lock what it scans.
/// `locks_scans`: as Reader::lock_scans().
SqlResult<Outcome> Session::Impl::attempt(const Request& request, Delivery& delivery, const env::Past& at,
                                          std::optional<env::HeldLocks> locks, bool locks_scans) {
  auto begun = executor.begin(at, !locks);
  if (begun && locks && locks->id) begun = executor.transaction().take_locks(*std::move(locks));
  if (!begun) return std::unexpected(to_sql_error(begun.error()));
  if (locks_scans) executor.transaction().reader().lock_scans();
  const Executor::Counters before = executor.counters;
  auto outcome = executor.run(request, delivery, false);
  if (executor.waits()) return outcome;
  if (auto fired = outcome && !opened_within ? executor.run_deferred_triggers() : SqlResult<void>{}; !fired) return std::unexpected(fired.error());
  if (!opened_within && (outcome || executor.kept_changes())) {
    bool still_open = false;
    const auto turned = take_turn_to_commit();
    if (auto committed = turned ? executor.commit(still_open) : std::unexpected(to_sql_error(turned.error())); !committed) {
      outcome = std::unexpected(executor.unless_freed(std::move(committed.error())));
      executor.counters = before;
      executor.counters.changes = 0;
    }
  }
  return outcome;
}

Session::Session(std::unique_ptr<Impl> impl) : impl_{std::move(impl)} {}
Session::Session() = default;
Session::~Session() = default;

/// One statement after the other may fail, or be answered, without a wait for anything: the program's other work is not to wait for the last.
static constexpr auto yield_pause = std::chrono::milliseconds{10};

Result<std::unique_ptr<Session>> Session::open(env::Kv& kv, Catalog& catalog, const SessionOptions& options) {
  auto impl = std::make_unique<Impl>(kv, catalog, options);
  impl->executor.act_as(options.role);
  if (auto opened = impl->executor.open(); !opened) return std::unexpected(opened.error());
  std::unique_ptr<Session> session{new Session{std::move(impl)}};
  Impl& inside = *session->impl_;
  if (options.routines == nullptr) inside.own_routines = make_routines(*session);
  inside.executor.use_routines(options.routines != nullptr ? options.routines : inside.own_routines.get());
  return session;
}

/// An error is told to the rows. What ends the transaction is told to whoever wants to go on with it, too.
SqlResult<void> Session::Impl::go_on(bool all) {
  if (!executor.waits() || executor.is_running()) return {};  // or a function of that query asks
  auto done = executor.go_on(all);
  if (!open && !executor.waits()) executor.rollback();
  if (done || !worth_restarting(done.error().error) || as_of || !open) return {};
  close();
  done.error().error.hint = "restart the transaction";
  lost = done.error();
  return done;
}

SqlResult<void> Session::start_query(std::string_view sql, std::span<const Parameter> parameters,
                                     const std::shared_ptr<PausingRows>& rows) {
  if (auto settled = impl_->settle(); !settled) return settled;
  Executor& executor = impl_->executor;
  if (executor.is_running()) {
    rows->take_all();
    const auto done = execute(sql, parameters, *rows);
    return done ? (rows->end(nullptr), SqlResult<void>{}) : std::unexpected(done.error());
  }
  executor.let_wait(rows, parameters);
  const auto done = execute(sql, executor.kept_parameters(), *rows);
  if (done && executor.waits()) return {};
  executor.forget_waiting();
  if (!done) return std::unexpected(done.error());
  rows->end(nullptr);
  return {};
}

void Session::go_on() { (void)impl_->go_on(false); }

SqlResult<StatementResult> Session::execute(std::string_view sql, std::span<const Parameter> parameters,
                                            RowSink& sink) {
  if (auto settled = impl_->settle(); !settled) return std::unexpected(settled.error());
  if (auto known = look_for(sql); !known) return std::unexpected(to_sql_error(known.error()));
  Delivery delivery{sink};
  const bool counts = impl_->catalog.counts_statements() && !is_running();
  const auto began = std::chrono::steady_clock::now();
  if (impl_->options.yield && began - impl_->yielded > yield_pause) {
    impl_->options.yield();
    impl_->yielded = began;
  }
  const AttemptScope scope{impl_->open || is_running() ? nullptr : impl_->attempt_watcher};
  auto result = impl_->execute({sql, parameters, nullptr}, delivery);
  // Whoever has seen rows of another gateway's transaction may ask for its tables before they are known here.
  if (!result && !impl_->open && !is_running() && !delivery.started() && result.error().error.message.starts_with("no such ")) {
    const auto before = impl_->catalog.schema();
    if (impl_->catalog.newest_schema() && impl_->catalog.schema() != before && scope.undo())
      result = impl_->execute({sql, parameters, nullptr}, delivery);
  }
  if (counts)
    impl_->catalog.count_statement(*impl_->executor.present_schema(), std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now() - began),
                                   result ? nullptr : &result.error().error, sql);
  if (!result) return result;
  if (auto finished = delivery.finish(); !finished) return std::unexpected(to_sql_error(finished.error()));
  result->rows = delivery.rows();
  return result;
}

SqlResult<StatementResult> Session::execute(std::string_view sql) {
  DiscardRows discard;
  return execute(sql, {}, discard);
}

SqlResult<Session::Description> Session::describe(std::string_view sql) {
  if (auto settled = impl_->settle(); !settled) return std::unexpected(settled.error());
  if (auto known = look_for(sql); !known) return std::unexpected(to_sql_error(known.error()));
  const ParsedStatement s = parse_statement(sql);
  Description description{.kind = s.head.kind, .columns = {}, .parameters = parameter_names(s)};
  if (const auto route = find_route(s)) {
    description.columns = route_columns(route->analyze);
    return description;
  }
  const bool planned = s.head.kind >= StatementKind::select && s.head.kind <= StatementKind::erase;
  if (!planned && s.head.kind != StatementKind::explain) return description;
  Executor& executor = impl_->executor;
  const auto clause = find_as_of(s);
  if (executor.is_running()) return executor.describe_within(sql, std::move(description));
  const auto at = impl_->open ? impl_->as_of : impl_->time_of(clause ? clause->when : impl_->fixed_setting()).value_or(env::Past{});
  if (auto begun = executor.begin(at); !begun) return std::unexpected(to_sql_error(begun.error()));
  const auto plan = clause ? executor.plan(without(s, *clause)) : executor.plan(sql);
  if (!impl_->open) executor.rollback();
  if (!plan) return std::unexpected(plan.error());
  description.columns = (*plan)->columns;
  return description;
}

Result<std::shared_ptr<const Schema>> Session::schema() {
  if (!impl_->open) return impl_->executor.present_schema();
  if (auto begun = impl_->executor.begin(impl_->as_of); !begun) return std::unexpected(begun.error());
  return impl_->executor.shared_schema();
}

/// What is wrong with the time is told when the statement runs.
std::shared_ptr<const Schema> Session::past_schema(std::string_view statement) {
  if (!impl_ || impl_->open || is_running()) return nullptr;
  const bool may_have_clause = !std::ranges::search(statement, std::string_view{"system"}, {}, lower).empty();
  const auto clause = may_have_clause ? find_as_of(parse_statement(statement)) : std::nullopt;
  const auto at = impl_->time_of(clause ? clause->when : impl_->fixed_setting());
  if (!at || !at->at) return nullptr;
  const auto present = impl_->executor.present_schema();
  const auto then = impl_->executor.as_of_schema(present, *at);
  return then && *then != present ? *then : nullptr;
}

Result<void> Session::look_for(std::string_view statement) { return impl_ ? impl_->catalog.look_for(statement) : Result<void>{}; }

std::shared_ptr<const Schema> Session::present_schema() const { return impl_->executor.present_schema(); }

bool Session::in_transaction() const { return impl_->open; }
void Session::rollback() {
  impl_->close();
  impl_->pause_turn();
  impl_->lost.reset();
}
void Session::check_unique(UniqueCheck when) {
  impl_->next_unique_check = when;
  if (!impl_->open) impl_->options.unique_check = when;
}
void Session::check_unique_at_commit() {
  if (impl_->open) impl_->options.unique_check = UniqueCheck::at_commit;
}
void Session::continue_change(NextPart next) { impl_->executor.continue_change(next); }
void Session::fill_new_table(bool on) { impl_->executor.fills_new_table = on; }
bool Session::isolation(env::Isolation level) {
  const bool begun = (impl_->open || is_running()) && impl_->executor.in_transaction() && impl_->executor.transaction().begun();
  if (begun) return level == impl_->isolation;
  impl_->isolation = impl_->executor.isolation = level;
  return true;
}
void Session::only_under(LeaseId lease) { impl_->executor.only_under(lease); }
Result<void> Session::migration(const std::string& name) {
  if (auto settled = impl_->settle(); !settled) return std::unexpected(settled.error().error);
  return impl_->choose_migration(name);
}
Result<void> Session::mind(bool foreign_keys, bool triggers, uint64_t by) {
  if (auto settled = impl_->settle(); !settled) return std::unexpected(settled.error().error);
  impl_->executor.foreign_keys = foreign_keys;
  impl_->executor.keys_waived_by = foreign_keys ? everybody : by;
  auto used = impl_->executor.use_triggers(triggers);
  if (used) impl_->executor.triggers_waived_by = triggers ? everybody : by;
  return used;
}
SqlResult<void> Session::defer_constraints(bool defer) {
  if (auto settled = impl_->settle(); !settled) return settled;
  if (!impl_->open) return {};
  return impl_->executor.defer_constraints(defer);
}
SqlResult<void> Session::defer_constraint(std::string_view constraint, bool defer) {
  if (auto settled = impl_->settle(); !settled) return settled;
  if (!impl_->open) return {};
  return impl_->executor.defer_constraint(constraint, defer);
}
SqlResult<void> Session::check_deferred() {
  if (auto settled = impl_->settle(); !settled) return settled;
  return impl_->executor.check_deferred();
}
void Session::find_roles_in(Catalog& main) { impl_->options.roles = &main; }
void Session::empty_at_commit() { impl_->executor.empty_at_commit(); }
std::string Session::temporary_text(std::string_view table) const { return impl_->executor.temporary().text_of(table); }

std::vector<std::string> Session::shadowed_relations(std::string_view sql) const {
  if (!impl_->executor.temporary().used()) return {};
  const ParsedStatement s = parse_statement(sql);
  std::vector<std::string> names{s.head.dml.table};
  for (const SourceName& source : sources_of(s))
    if (source.schema == source.name) names.push_back(s.name(source.name));
  std::erase_if(names, [&](const std::string& name) { return !impl_->executor.temporary().owns("", name); });
  return names;
}
void Session::lock_reads(env::LockMode mode) {
  if (impl_->open || is_running()) impl_->executor.lock_reads(mode);
}
Result<bool> Session::lock_rows(std::span<const Bytes> keys, env::LockMode mode, bool waits) {
  if (!waits) impl_->replayable = false;  // a repetition would wait for them
  if (auto begun = impl_->executor.begin(impl_->as_of); !begun) return std::unexpected(begun.error());
  if (auto turned = impl_->take_turn(WriteTurn::Need::rows); !turned) return std::unexpected(turned.error());
  auto locked = impl_->executor.lock_rows(keys, mode, waits);
  impl_->pause_turn();
  return locked;
}
void Session::lock_timeout(std::optional<Duration> most) { impl_->executor.lock_limits.timeout = most; }
void Session::lock_all_reads() {
  if (!impl_->open) return;
  impl_->executor.lock_all_reads();
  if (impl_->isolation == env::Isolation::read_committed) impl_->replayable = false;  // what it read since then counts
}
SqlResult<void> Session::lock_definition(std::string_view ddl) {
  if (auto settled = impl_->settle(); !settled) return settled;
  const ParsedStatement s = parse_statement(ddl);
  if (impl_->as_of || !impl_->may_define(s)) return {};  // the definition itself will be refused
  const bool takes_turn = impl_->turn && impl_->open && !impl_->executor.temporary().owns(s);
  if (auto turned = takes_turn ? impl_->take_turn(WriteTurn::Need::rows) : Result<void>{}; !turned)
    return std::unexpected(to_sql_error(turned.error()));
  const auto locked = impl_->lock_definition(s);
  impl_->pause_turn();
  return locked ? SqlResult<void>{} : std::unexpected(locked.error());
}
void Session::unlock_since_savepoint() {
  if (!impl_->executor.in_transaction() || impl_->executor.waits()) return;
  impl_->replayable = false;
  impl_->executor.transaction().unlock_since_savepoint();
}
bool Session::has_locks() const { return impl_->executor.in_transaction() && impl_->executor.transaction().has_locks(); }
Result<OpenWriters::Blockers> Session::open_writers(const std::set<uint64_t>& tables) { return impl_->open_writers(tables); }
bool Session::waits_for_lock() const { return impl_->executor.lock_limits.waiting; }
uint64_t Session::rows_examined() const { return impl_ ? impl_->executor.lock_limits.counts.rows_examined : 0; }
void Session::note_effect() { impl_->has_effect = true; }
void Session::watch_attempts(AttemptWatcher& watcher) { impl_->attempt_watcher = &watcher; }
void Session::identify(uint64_t session) { impl_->executor.lock_limits.session = session; }
bool Session::has_changed(BytesView prefix) const {
  if (!impl_->executor.in_transaction()) return false;
  return impl_->executor.transaction().buffer().has_any({prefix, prefix_end(prefix)});
}
void Session::interrupt() { impl_->executor.interrupt(); }
void Session::end_waits() { impl_->executor.lock_limits.interrupted = true; }
int64_t Session::changes() const { return impl_->executor.counters.changes; }
int64_t Session::total_changes() const { return impl_->executor.counters.total_changes; }
int64_t Session::last_insert_rowid() const { return impl_->executor.counters.last_insert_rowid; }
void Session::set_last_insert_rowid(int64_t rowid) { impl_->executor.counters.last_insert_rowid = rowid; }

}  // namespace ddb::sql
