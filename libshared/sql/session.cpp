#include "sql/session.hpp"

#include <algorithm>

#include "sql/bind/sources.hpp"
#include "sql/parse/possible_clauses.hpp"
#include "sql/read/as_of.hpp"
#include "sql/session/dispatcher.hpp"
#include "sql/session/fragment_query.hpp"
#include "sql/session/pragma_tables.hpp"
#include "sql/session/row_search.hpp"
#include "sql/statement_watcher.hpp"

namespace ddb::sql {

namespace {

class WatchedStatement {
 public:
  /// `watcher` may be nullptr.
  WatchedStatement(StatementWatcher* watcher, std::string_view sql) : watcher_{watcher} {
    if (watcher_ != nullptr) watcher_->begin_statement(sql);
  }
  ~WatchedStatement() {
    if (watcher_ != nullptr) watcher_->end_statement();
  }
  WatchedStatement(const WatchedStatement&) = delete;
  WatchedStatement& operator=(const WatchedStatement&) = delete;

 private:
  StatementWatcher* const watcher_;
};

}  // namespace

struct Session::Impl {
  Impl(env::Kv& key_space, Catalog& shared_catalog, const SessionOptions& options)
      : kv{key_space}, catalog{shared_catalog}, executor{kv, catalog, options}, dispatcher{kv, executor} {}

  SessionSettings& settings() { return executor.settings(); }
  CurrentTransaction& txn() { return executor.transaction(); }
  TransactionBlock& block() { return dispatcher.block(); }
  Temporary& temporary() { return executor.workspace().temporary(); }
  void charge_memory() { executor.workspace().charge_memory(!txn() && !executor.stack().is_running()); }
  WatchedStatement watch(std::string_view sql) { return {executor.stack().is_running() ? nullptr : watcher.get(), sql}; }

  env::Kv& kv;
  Catalog& catalog;
  std::unique_ptr<Routines> own_routines;  // if the options name none
  Executor executor;
  Dispatcher dispatcher;
  std::unique_ptr<StatementWatcher> watcher;
};

Session::Session(std::unique_ptr<Impl> impl) : impl_{std::move(impl)} {}
Session::Session() = default;
Session::~Session() = default;

Result<std::unique_ptr<Session>> Session::open(env::Kv& kv, Catalog& catalog, const SessionOptions& options) {
  std::unique_ptr<Session> session{new Session{std::make_unique<Impl>(kv, catalog, options)}};
  Impl& parts = *session->impl_;
  auto opened = parts.executor.workspace().open();
  if (opened) opened = add_pragma_tables(parts.executor);
  if (opened && options.extend) opened = options.extend(parts.executor.workspace().db());
  if (!opened) return std::unexpected(opened.error());
  parts.executor.progress().install();
  if (options.routines == nullptr) parts.own_routines = make_routines(*session);
  parts.executor.calls().use(options.routines != nullptr ? options.routines : parts.own_routines.get());
  return session;
}

// Statements.

SqlResult<StatementResult> Session::execute(std::string_view sql, std::span<const Parameter> parameters, RowSink& sink,
                                            StatementOptions options, const ParsedStatement* parsed) {
  const auto watched = impl_->watch(sql);
  Delivery delivery{sink};
  auto result = impl_->dispatcher.execute({sql, parameters, parsed, options}, delivery);
  impl_->charge_memory();
  return result;
}

SqlResult<StatementResult> Session::execute(std::string_view sql, std::span<const Parameter> parameters, RowSink& sink) {
  return execute(sql, parameters, sink, {});
}

SqlResult<StatementResult> Session::execute(std::string_view sql) {
  Delivery none;
  return execute(sql, {}, none);
}

SqlResult<void> Session::start_query(std::string_view sql, std::span<const Parameter> parameters,
                                     const std::shared_ptr<PausingRows>& rows, StatementOptions options,
                                     const ParsedStatement* parsed) {
  const auto watched = impl_->watch(sql);
  impl_->charge_memory();
  return impl_->dispatcher.start_query({sql, parameters, parsed, options}, rows);
}

Result<FragmentSummary> Session::run_fragment(const QueryFragment& fragment, Timestamp read_ts, FragmentSink& sink) {
  impl_->charge_memory();
  return run_query_fragment(impl_->executor, fragment, read_ts, sink);
}

Prefetcher* Session::prefetcher() { return impl_ ? &impl_->executor.prefetcher() : nullptr; }

void Session::go_on() {
  const auto watched = impl_->watch({});
  (void)impl_->dispatcher.resume_query(false);
}

SqlResult<Session::Description> Session::describe(std::string_view sql) { return describe_through(sql, nullptr); }

SqlResult<Session::Description> Session::describe_through(std::string_view sql, const ViewPaths* paths, const ParsedStatement* parsed) {
  std::optional<ParsedStatement> own;
  const ParsedStatement& s = parsed != nullptr ? *parsed : own.emplace(parse_statement(sql));
  auto columns = impl_->dispatcher.describe(s, paths);
  impl_->charge_memory();
  if (!columns) return std::unexpected(columns.error());
  return Description{s.head.kind, *std::move(columns), parameter_names(s)};
}

bool Session::is_running() const { return impl_ && impl_->executor.stack().is_running(); }

SqlResult<Session::Description> Session::describe_within(std::string_view sql) {
  const ParsedStatement s = parse_statement(sql);
  if (is_running() && (s.head.kind == StatementKind::select || impl_->executor.preparer().changes_shadow_table(s)))
    return describe(sql);
  return std::unexpected(to_sql_error({Code::refused,
                                       "a function can only run queries on the connection that calls it",
                                       "run other statements after the call, or on another connection",
                                       {}}));
}

SqlResult<StatementResult> Session::query_within(std::string_view sql, std::span<const Parameter> parameters, RowSink& sink) {
  const auto may = describe_within(sql);
  if (!may) return std::unexpected(may.error());
  if (may->kind == StatementKind::select) return execute(sql, parameters, sink);
  return impl_->executor.stage_writer().change_shadow_table(sql, parameters);
}

void Session::screen_comments() {
  if (impl_) impl_->dispatcher.screen_comments();
}

void Session::interrupt() { impl_->executor.progress().interrupt(); }
void Session::end_waits() { impl_->settings().lock_limits.interrupted = true; }
int64_t Session::changes() const { return impl_->executor.counters().changes; }
int64_t Session::total_changes() const { return impl_->executor.counters().total_changes; }
int64_t Session::last_insert_rowid() const { return impl_->executor.counters().last_insert_rowid; }
void Session::set_last_insert_rowid(int64_t rowid) { impl_->executor.counters().last_insert_rowid = rowid; }
uint64_t Session::rows_examined() const { return impl_ ? impl_->settings().lock_limits.counts.rows_examined : 0; }

// The schema.

Result<std::shared_ptr<const Schema>> Session::schema() {
  if (auto begun = impl_->block().is_open() ? impl_->block().begin_statement() : SqlResult<void>{}; !begun)
    return std::unexpected(begun.error().error);
  return Session::present_schema();
}

/// What is wrong with the time is told when the statement runs.
std::shared_ptr<const Schema> Session::past_schema(std::string_view statement) {
  if (!impl_ || impl_->block().is_open() || is_running()) return nullptr;
  const auto clause = may_have_as_of(statement) ? find_as_of(parse_statement(statement)) : std::nullopt;
  ReadTime& time = impl_->dispatcher.time();
  const auto at = time.resolve(clause ? clause->when : time.fixed_setting());
  if (!at || !at->at) return nullptr;
  const auto present = impl_->txn().present_schema();
  const auto then = impl_->executor.privileges().with_dropped_tables(present, *at);
  return then && *then != present ? *then : nullptr;
}

/// A transaction in doubt may have changed the roles, too (SC23).
Result<void> Session::look_for(std::string_view statement) {
  if (!impl_) return {};
  if (Catalog* const main = impl_->settings().options.roles)
    if (auto known = main->look_for(statement); !known) return known;
  return impl_->catalog.look_for(statement);
}

std::shared_ptr<const Schema> Session::present_schema() const {
  AccessDraft& access = impl_->executor.privileges().draft();
  return access.empty() ? impl_->txn().present_schema() : access.shown(impl_->txn().present_schema());
}

bool Session::has_present_schema() const { return impl_->executor.workspace().schema() == impl_->txn().present_schema(); }

Result<void> Session::migration(const std::string& name) {
  if (auto settled = impl_->dispatcher.settle(); !settled) return std::unexpected(settled.error().error);
  return impl_->dispatcher.pragmas().set_migration(name);
}

SqlResult<void> Session::lock_definition(std::string_view ddl) {
  if (auto settled = impl_->dispatcher.settle(); !settled) return settled;
  return impl_->dispatcher.definitions().lock_ahead(parse_statement(ddl));
}

SqlResult<void> Session::define(const SchemaObject& object) {
  if (auto settled = impl_->dispatcher.settle(); !settled) return settled;
  const auto slices = impl_->executor.progress().time_slices();
  return impl_->dispatcher.records().define(object);
}

SqlResult<void> Session::define(const Policy& policy) {
  if (auto settled = impl_->dispatcher.settle(); !settled) return settled;
  const auto slices = impl_->executor.progress().time_slices();
  return impl_->dispatcher.records().define(policy);
}

SqlResult<void> Session::restate(std::span<const Restatement> restatements) {
  if (auto settled = impl_->dispatcher.settle(); !settled) return settled;
  const auto slices = impl_->executor.progress().time_slices();
  return impl_->dispatcher.records().restate(restatements);
}

void Session::forget_drawn_numbers() { impl_->executor.workspace().sequences().drawn().forget(); }
bool Session::has_cluster_level(uint32_t level) { return impl_->catalog.has_cluster_level(level, true); }
void Session::empty_at_commit() { impl_->temporary().empty_at_commit(); }
std::string Session::temporary_text(std::string_view table) const { return impl_->temporary().text_of(table); }

std::string Session::temporary_view_text(std::string_view view) const { return impl_->temporary().text_of_view(view); }

std::vector<std::string> Session::shadowed_relations(std::string_view sql) const {
  if (!impl_->temporary().used()) return {};
  const ParsedStatement s = parse_statement(sql);
  std::vector<std::string> names{s.head.dml.table};
  for (const SourceName& source : sources_of(s))
    if (source.schema == source.name) names.push_back(s.name(source.name));
  std::erase_if(names, [&](const std::string& name) { return !impl_->temporary().owns("", name); });
  return names;
}

// Transactions.

bool Session::in_transaction() const { return impl_->block().is_open(); }
void Session::rollback() { impl_->dispatcher.rollback(); }
void Session::only_under(LeaseId lease) { impl_->txn().only_under(lease); }
void Session::note_effect() { impl_->block().log().note_effect(); }
void Session::watch_attempts(AttemptWatcher& watcher) { impl_->dispatcher.runner().watch_attempts(watcher); }

bool Session::isolation(env::Isolation level) {
  const bool begun = (impl_->block().is_open() || is_running()) && impl_->txn() && impl_->txn()->begun();
  if (!begun) impl_->block().set_isolation(level);
  return level == impl_->block().isolation();
}

Result<Timestamp> Session::snapshot() {
  if (!impl_->txn()) return impl_->kv.now();
  note_effect();
  const auto at = impl_->txn()->fix_snapshot();
  return !at || *at ? at : impl_->kv.now();
}

// Constraints and triggers.

void Session::check_unique(UniqueCheck when) { impl_->block().set_unique_check(when); }

void Session::check_unique_at_commit() {
  if (impl_->block().is_open()) impl_->settings().options.unique_check = UniqueCheck::at_commit;
}

Result<void> Session::mind(bool foreign_keys, bool triggers, uint64_t by, bool as_replica) {
  if (auto settled = impl_->dispatcher.settle(); !settled) return std::unexpected(settled.error().error);
  impl_->settings().foreign_keys = foreign_keys;
  impl_->settings().keys_waived_by = foreign_keys ? everybody : by;
  auto used = impl_->executor.use_triggers(triggers, as_replica);
  if (used) impl_->settings().triggers_waived_by = triggers ? everybody : by;
  return used;
}

SqlResult<void> Session::defer_constraints(bool defer) {
  if (auto settled = impl_->dispatcher.settle(); !settled || !impl_->block().is_open()) return settled;
  impl_->executor.constraints().defer_all(defer);
  if (!impl_->txn()) return {};
  if (auto checked = defer ? SqlResult<void>{} : impl_->executor.constraints().check_immediate(); !checked) return checked;
  // K13: a replay would run these triggers at another point, and not compare their notices.
  if (!defer && !impl_->executor.workspace().triggers().deferred().empty()) note_effect();
  return impl_->executor.control().fire_deferred_triggers(false);
}

SqlResult<void> Session::defer_constraint(std::string_view constraint, bool defer) {
  if (auto settled = impl_->dispatcher.settle(); !settled || !impl_->block().is_open()) return settled;
  impl_->executor.constraints().defer(constraint, defer);
  return impl_->txn() ? impl_->executor.constraints().check_named() : SqlResult<void>{};
}

SqlResult<void> Session::check_deferred() {
  if (auto settled = impl_->dispatcher.settle(); !settled || !impl_->txn()) return settled;
  const auto checked = impl_->executor.constraints().check_deferred();
  return checked ? SqlResult<void>{} : impl_->executor.errors().of_check(checked.error());
}

// Locks.

Result<bool> Session::lock_rows(std::span<const Bytes> keys, env::LockMode mode, bool waits) {
  if (!waits) impl_->block().log().give_up();  // a repetition would wait for them
  if (auto begun = impl_->block().begin_statement(); !begun) return std::unexpected(begun.error().error);
  if (auto turned = impl_->dispatcher.turns().take(WriteTurn::Need::rows); !turned) return std::unexpected(turned.error());
  if (is_running() ? impl_->executor.stack().renews_snapshot() : impl_->settings().is_read_committed())
    impl_->txn()->next_statement(false);  // or a wait would have the last one's reads validated
  auto locked = impl_->executor.control().lock_rows(keys, mode, waits);
  impl_->dispatcher.turns().pause();
  return locked;
}

RowSearch Session::row_search() { return {impl_->kv, impl_->executor, impl_->dispatcher}; }

void Session::lock_all_reads() {
  if (!impl_->block().is_open()) return;
  impl_->txn().validate_all_reads();
  if (impl_->settings().is_read_committed()) impl_->block().log().give_up();  // what it read since then counts
}

void Session::unlock_since_savepoint() {
  if (!impl_->txn() || impl_->executor.queries().is_suspended()) return;
  impl_->block().log().give_up();
  impl_->txn()->unlock_since_savepoint();
}

void Session::lock_timeout(std::optional<Duration> most) { impl_->settings().lock_limits.timeout = most; }
bool Session::has_locks() const { return impl_->txn() && impl_->txn()->has_locks(); }
bool Session::waits_for_lock() const { return impl_->settings().lock_limits.waiting; }
void Session::identify(uint64_t session) { impl_->settings().lock_limits.session = session; }
uint64_t Session::identity() const { return impl_->settings().lock_limits.session; }
void Session::watch_statements(std::unique_ptr<StatementWatcher> watcher) { impl_->watcher = std::move(watcher); }
void Session::take_turns(std::unique_ptr<WriteTurn> turn) { impl_->dispatcher.turns().use(std::move(turn)); }

Result<OpenWriters::Blockers> Session::open_writers(const std::set<uint64_t>& tables) {
  return impl_->dispatcher.truncations().open_writers(tables);
}

// Roles.

void Session::act_as(uint64_t role) { impl_->executor.privileges().set_role(role); }
Result<const Rights*> Session::rights() { return impl_->executor.privileges().rights(); }
std::shared_ptr<const std::set<std::string>> Session::hidden() const { return impl_->executor.privileges().hidden(); }
void Session::find_roles_in(Catalog& main) { impl_->settings().options.roles = &main; }

SqlResult<void> Session::may_define(std::string_view ddl) {
  return impl_->dispatcher.definitions().check_privileges(parse_statement(ddl));
}

SqlResult<void> Session::as_owner(uint64_t object, const std::function<void(uint64_t)>& body) {
  if (auto settled = impl_->dispatcher.settle(); !settled) return settled;
  return impl_->executor.privileges().as_owner(object, body);
}

SqlResult<void> Session::may_lock_rows(std::span<const std::string> relations, uint64_t view) {
  const auto own = rights();
  if (!own) return std::unexpected(to_sql_error(own.error()));
  if (view != 0) return impl_->executor.privileges().check_row_locks_of_view(view, relations);
  for (const std::string& relation : relations)
    if (auto may = impl_->executor.privileges().check_row_locks(relation, **own); !may) return may;
  return {};
}

Result<void> Session::give_database(uint64_t role, const std::string& name) { return impl_->dispatcher.access().give_database(role, name); }
void Session::without_force(const std::function<void()>& body) { impl_->executor.privileges().without_force(body); }
Result<void> Session::inherit_rights(uint64_t dropped, uint64_t created, size_t columns) {
  Successor next{.of = dropped, .id = created, .leaves_copy = true};
  for (uint32_t column = 1; column <= columns; ++column) next.columns.emplace(column, column);
  return impl_->executor.privileges().inherit({std::move(next)});
}
Result<void> Session::edit_defaults(const DefaultsEdit& edit) { return impl_->dispatcher.access().edit_defaults(edit); }
std::vector<DefaultsEdit> Session::defaults_edits() const {
  const auto roles = changed_roles();
  return roles ? impl_->executor.privileges().draft().defaults_edits(*roles) : std::vector<DefaultsEdit>{};
}
std::shared_ptr<const Access> Session::changed_roles() const { return impl_->executor.privileges().draft().changed_roles(); }

}  // namespace ddb::sql
