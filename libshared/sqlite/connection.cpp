#include "sqlite/connection.hpp"

#include <algorithm>
#include <ranges>

#include "base/cause.hpp"
#include "sql/numbering/database_numbers.hpp"
#include "sql/read/list_table.hpp"
#include "sql/row/query.hpp"
#include "sqlite/answer_table.hpp"
#include "sqlite/calls.hpp"
#include "sqlite/directory_server.hpp"
#include "sqlite/enrolment.hpp"
#include "sqlite/listed_schema.hpp"
#include "sqlite/listed_statistics.hpp"
#include "sqlite/pragmas.hpp"

namespace ddb::sqlite {

namespace {

/// Never destroyed: programs close databases while they end.
Handles<sqlite3, Connection>& connections() {
  static auto* const all = new Handles<sqlite3, Connection>;
  return *all;
}
Handles<sqlite3_stmt, Statement>& statements() {
  static auto* const all = new Handles<sqlite3_stmt, Statement>;
  return *all;
}

bool is_primary_key(const sql::Schema& schema, const ErrorFacts& key) {
  const sql::Table* const table = schema.find_table(key.table);
  return table != nullptr &&
         std::ranges::equal(table->primary_key, key.columns, [&](const sql::KeyColumn& part, const std::string& name) {
           const sql::Column* const column = table->column(part.column);
           return column != nullptr && column->name == name;
         });
}

bool is_temporary_primary_key(sqlite3* inner, const ErrorFacts& key) {
  const auto query = sql::Query::prepare(inner, "PRAGMA temp.table_info(" + sql::quote_name(key.table) + ")");
  std::map<int64_t, std::string> columns;  // by position
  while (query && query->step() == SQLITE_ROW)
    if (query->integer(5) > 0) columns[query->integer(5)] = query->text(1);
  return std::ranges::equal(std::views::values(columns), key.columns);
}

}  // namespace

bool changes_rows(sql::StatementKind kind) {
  using enum sql::StatementKind;
  return kind == insert || kind == update || kind == erase;
}

bool may_write(sql::StatementKind kind) {
  using enum sql::StatementKind;
  return changes_rows(kind) || kind == create || kind == drop || kind == alter;
}

bool may_write(const sql::Head& head) {
  return may_write(head.kind) ||
         (head.kind == sql::StatementKind::pragma && head.pragma.assigns && sql::DatabaseNumbers::has(head.pragma));
}

void hold_handles() {
  connections().hold();
  statements().hold();
}
void release_handles() {
  statements().release();
  connections().release();
}

static std::atomic<bool> ending = false;
bool is_ending() { return ending; }

bool leave_connections() {
  ending = true;
  bool all = true;
  connections().each([&](Connection& one) { all = one.leave() && all; });
  return all;
}

Connection* Connection::find_any(sqlite3* outer) { return ReentrancyGuard::now ? nullptr : connections().find(outer); }

Connection* Connection::find(sqlite3* outer) {
  Connection* const found = find_any(outer);
  return found != nullptr && !found->local ? found : nullptr;
}

static std::atomic<bool> has_local_connections = false;  // spares other programs a second look-up in each call

Connection* Connection::find_local(sqlite3* outer) {
  Connection* const found = has_local_connections ? find_any(outer) : nullptr;
  return found != nullptr && found->local ? found : nullptr;
}

Connection* Connection::make_local(sqlite3* outer) {
  std::unique_ptr<Connection> made{new Connection{"", outer}};
  Connection* const connection = made.get();
  made->local.emplace(*made);
  made->unopened_ = "the main database is not adopted";
  made->attaches_read_only = own.sqlite3_db_readonly(outer, "main") == 1;
  add_raise(outer);
  has_local_connections = true;
  connections().add(outer, connection);
  return add_answer_table(outer, std::move(made)) == SQLITE_OK ? connection : nullptr;
}

Statement* Connection::find(sqlite3_stmt* stmt) { return ReentrancyGuard::now ? nullptr : statements().find(stmt); }

Statement* Connection::find(int64_t number) const {
  const std::lock_guard lock{mutex_};
  const auto found = statements_.find(number);
  return found == statements_.end() ? nullptr : found->second.get();
}

void Connection::add(sqlite3_stmt* stmt, std::unique_ptr<Statement> statement) {
  statements().add(stmt, statement.get());
  const std::lock_guard lock{mutex_};
  statements_[statement->number] = std::move(statement);
}

std::unique_ptr<Statement> Connection::remove(sqlite3_stmt* stmt) {
  const Statement* const statement = statements().find(stmt);
  if (statement == nullptr) return nullptr;
  statements().remove(stmt);
  const std::lock_guard lock{mutex_};
  const auto found = statements_.find(statement->number);
  auto forgotten = std::move(found->second);
  statements_.erase(found);
  return forgotten;
}

Result<std::shared_ptr<const sql::Schema>> Connection::schema() {
  Result<std::shared_ptr<const sql::Schema>> now;
  const auto asked = with_inner([&](sqlite3*) {
    if (busy_) now = seat_.session->present_schema();
    else now = seat_.session->schema();
  });
  return asked ? now : std::unexpected(asked.error());
}

std::shared_ptr<const sql::Schema> Connection::schema_for(std::string_view sql) {
  std::shared_ptr<const sql::Schema> known;
  (void)with_inner([&](sqlite3*) {
    if (!busy_) (void)seat_.session->look_for(sql);  // the statement itself will meet the error
    known = seat_.session->present_schema();
  });
  return known;
}

bool Connection::is_temporary(const std::string& name) {
  bool found = false;
  (void)with_inner([&](sqlite3* inner) {
    const auto query = sql::Query::prepare(inner, "SELECT 1 FROM sqlite_temp_schema WHERE name = ?1 COLLATE NOCASE OR ?1 = ''");
    if (query) query->bind(1, std::string_view{name});
    found = query && query->step() == SQLITE_ROW;
  });
  return found;
}

Mirror& Connection::fitted_mirror() {
  if (const auto now = schema()) (void)with_inner([&](sqlite3* inner) { mirror_.fit(*now, inner); });
  if (hooks.authorizer.authorize != nullptr) {
    expire_verdicts();
    mirror_.keep_foreign_keys(judged_under_.second);
  }
  return mirror_;
}

void Connection::expire_verdicts() {
  if (hooks.authorizer.authorize == nullptr) return;
  (void)with_session([&](sql::Session& session) -> Result<void> {
    Answer keys;
    if (!session.execute("PRAGMA foreign_keys", {}, keys)) return {};
    const std::pair now{session.present_schema(), std::get<int64_t>(keys.at(0, 0)) != 0};
    if (std::exchange(judged_under_, now) != now) ++hooks.authorizers;
    return {};
  });
}

Result<int64_t> Connection::data_version() {
  Result<int64_t> version;
  const auto asked = with_inner([&](sqlite3*) { version = look_at_data(); });
  return asked ? version : std::unexpected(asked.error());
}

bool Connection::lock_exclusively(std::optional<bool> wanted) {
  bool is_exclusive = false;
  (void)with_inner([&](sqlite3*) {
    if (wanted) write_lock_->set_exclusive(*wanted);
    is_exclusive = write_lock_->is_exclusive();
  });
  return is_exclusive;
}

/// As in a file, a transaction that has read does not see later commits.
Result<int64_t> Connection::look_at_data() {
  const Timestamp snapshot = seat_.kv->snapshot();
  const auto at = snapshot ? Result<Timestamp>{snapshot} : seat_.kv->now();
  if (!at) return std::unexpected(at.error());
  return data_version_.look(*seat_.kv, *at, seat_.database->catalog().schema());
}

Trouble Connection::trouble(const sql::SqlError& error) {
  Trouble found = trouble_of(error);
  if (function_code != 0 && !is_passing(error)) found.code = std::exchange(function_code, 0);
  const ErrorFacts& key = error.error.about();
  if (found.code != SQLITE_CONSTRAINT_UNIQUE || key.columns.empty()) return found;
  (void)with_inner([&](sqlite3* inner) {
    if (is_temporary_primary_key(inner, key) || is_primary_key(*seat_.session->present_schema(), key))
      found.code = SQLITE_CONSTRAINT_PRIMARYKEY;
  });
  return found;
}

/// SQLite opens attached databases with the connection's flags, while mode=memory keeps its own database writable, for the shown tables.
int Connection::open(const std::string& path, const Stub& stub, int flags, bool read_only, sqlite3** outer) {
  constexpr int kept = SQLITE_OPEN_FULLMUTEX | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE;
  const int access = (flags & SQLITE_OPEN_READONLY) != 0 ? SQLITE_OPEN_READONLY : SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE;
  Registrations built_in;
  const int code =
      own.sqlite3_open_v2("file:outer?mode=memory&cache=private", outer, SQLITE_OPEN_URI | access | (flags & kept), nullptr);
  if (code != SQLITE_OK) return code;
  std::unique_ptr<Connection> made{new Connection{path, *outer}};
  built_in.give_to(made->modules, *outer);
  made->read_only = read_only || access == SQLITE_OPEN_READONLY;
  made->attaches_read_only = access == SQLITE_OPEN_READONLY;
  made->watch_progress(0, nullptr, nullptr);
  made->relay_hooks();
  const Trouble trouble = made->enter(stub);
  return hand_over(std::move(made), trouble);
}

int Connection::refuse(sqlite3* outer, const Trouble& trouble) {
  return hand_over(std::unique_ptr<Connection>{new Connection{"", outer}}, trouble);
}

/// A program that goes on after an error is not to work in an empty database.
int Connection::hand_over(std::unique_ptr<Connection> made, const Trouble& trouble) {
  sqlite3* const outer = made->outer_;
  made->unopened_ = trouble.message;
  add_raise(outer);
  forbid_tables(outer);
  connections().add(outer, made.get());
  const int added = add_answer_table(outer, std::move(made));
  return trouble.code != SQLITE_OK ? set_error(outer, trouble) : added;
}

Trouble Connection::enter(const Stub& stub) {
  const auto no = [](const Error& error) {
    return Trouble{SQLITE_CANTOPEN, "unable to open database file: " + to_string(error)};
  };
  if (!stub.returning.empty())
    return no(
        {Code::refused, "it is on its way back from the cluster", "repeat \"ddb-sqlite return\" if that was interrupted", {}});
  const auto oracles = stub.data.empty() ? Result<std::string>{stub.oracles} : serve_directory(stub.data);
  if (!oracles) return no(oracles.error());
  auto home = ClusterClient::find(*oracles);
  if (!home) return no(home.error());
  home_ = *std::move(home);
  const LoopGuard loop_lock{home_->loop_lock()};
  sql::SessionOptions options;
  options.foreign_keys = false;
  options.read_only = read_only;
  options.watcher = &rows_;
  options.yield = [this] { ask_progress(); };
  options.triggers_run = [this](sql::TriggerPass pass) { is_dry_pass = pass == sql::TriggerPass::dry; };
  options.extend = [this](sqlite3* inner) -> Result<void> {
    inner_ = inner;
    list_schema(inner, [this] { return seat_.session->present_schema(); });
    return {};
  };
  options.provide_table = [this](sqlite3* inner, const std::string& name) { modules.proxies.provide(*this, inner, name); };
  auto seat = home_->open(stub.database, std::move(options));
  if (!seat) return no(seat.error());
  if (const auto admitted = admit_stub(*seat->database, home_->kv(), stub, path_, seat->shared->reported_paths); !admitted)
    return inner_ = nullptr, no(admitted.error());
  seat_ = *std::move(seat);
  file_pragmas.use(*seat_.database, home_->kv(), !read_only);
  file_pragmas.add_tables(inner_);
  add_pragma_tables(*this);
  list_statistics(inner_, seat_.database->catalog());
  counters_.use_catalog(seat_.database->catalog());
  seat_.kv->on_commit = [this](Timestamp at) {
    has_committed_ = true;
    ++own_commits_;
    data_version_.note_own_commit(at);
  };
  write_lock_ = std::make_unique<WriteLock>(*home_, seat_, interrupts.asked());
  home_->listed_sessions().control(*seat_.session, {.end = std::bind_front(&Connection::ask_to_end, this), .cancel = [this] {
                                                      if (busy_) interrupt();
                                                    }});
  seat_.kv->before_commit = [this] {
    if (write_lock_->is_held()) write_lock_->rowids().end();
  };
  rows_.before_changes = [this] {
    if (in_transaction_ && write_lock_->rowids().has_requests()) seat_.kv->take_timestamp();
    write_lock_->rowids().wait();
  };
  BoundPointers::add_function(inner_);
  sql::register_list_table(inner_, "pragma_data_version", "data_version",
                           [this]() -> Result<std::shared_ptr<const sql::ListRows>> {
                             const auto version = look_at_data();
                             if (!version) return std::unexpected(version.error());
                             return sql::list_of({{*version}});
                           });
  return {};
}

Connection::Connection(std::string path, sqlite3* outer)
    : interrupts{outer},
      path_{std::move(path)},
      file_name_{const_cast<char*>(sqlite3_create_filename(path_.c_str(), "", "", 0, nullptr))},
      outer_{outer} {}

Connection::~Connection() {
  connections().remove(outer_);
  sqlite3_free_filename(file_name_);
  if (!home_ || home_->is_inherited()) {  // other threads of the parent may have been in it
    (void)write_lock_.release();
    (void)seat_.session.release();
    (void)std::make_unique<Seat>(std::move(seat_)).release();
    return;
  }
  const LoopGuard loop_lock{home_->loop_lock()};
  await_rollback();
  seat_.session.reset();
  write_lock_.reset();
  seat_.database.reset();
}

bool Connection::leave() {
  if (!home_ || home_->is_inherited()) return true;
  const LoopGuard loop_lock{home_->loop_lock()};
  await_rollback();
  if (busy_) return false;
  busy_ = true;  // so that nothing else rolls the session back meanwhile
  open_queries.end_all();
  seat_.session.reset();
  write_lock_.reset();
  seat_.database.reset();
  busy_ = false;
  return true;
}

sql::SqlResult<sql::Session::Description> Connection::describe(std::string_view sql) {
  if (functions_running > 0) {
    auto about = (LoopGuard{home_->loop_lock()}, seat_.session->describe_within(sql));
    return modules.proxies.connect_wanted(*this, !about) ? describe(sql) : about;
  }
  const auto body = [&] {
    auto about = seat_.session->describe(sql);
    if (about || health_ == Health::whole) return about;
    // The statement may name a table that the transaction has created.
    const auto resumed = resume();
    return resumed ? seat_.session->describe(sql) : std::unexpected(resumed.error());
  };
  auto about = use(body, [](sql::SqlError error) { return error; });
  if (modules.proxies.connect_wanted(*this, !about)) return describe(sql);
  if (!about) modules.note(&about.error(), true);
  return about;
}

Connection::Ran Connection::run(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer) {
  const Guard guard{outer_};
  if (local) return local->run(sql, answer);
  if (auto obstacle = modules.obstacle()) return std::unexpected(*std::move(obstacle));
  open_changes.settle();
  if (!beside.adopted().empty() && in_transaction_ && functions_running == 0 &&
      savepoints_.commits(sql::parse_statement(sql).head)) {
    if (const auto prepared = beside.adopted().prepare_commit(); !prepared) return std::unexpected(prepared.error());
  }
  Ran result = functions_running > 0 ? run_within(sql, parameters, answer) : run_hooked(sql, parameters, answer);
  if (!result && modules.proxies.wants_table() && functions_running == 0) replayer_.forget_last();
  if (modules.proxies.connect_wanted(*this, !result)) return run(sql, parameters, answer);
  modules.note(result ? nullptr : &result.error(), in_transaction_ || functions_running > 0);
  return result;
}

void Connection::uncount_last_change() {
  const int64_t changes = changes_.exchange(0);
  total_changes_ -= changes;
  uncounted_changes_ += changes;
}

void Connection::count_attached(int64_t changes, int64_t total_changes) {
  changes_ = changes;
  total_changes_ += total_changes;
  uncounted_changes_ -= total_changes;
}

/// Without a handler of the program SQLite is asked all the same, for the interrupts that it does not hear of.
void Connection::watch_progress(int steps, int (*hook)(void*), void* app) {
  constexpr int own_steps = 1000;
  hooks.progress = {steps > 0 ? hook : nullptr, app};
  const auto ask = [](void* data) {
    const auto& self = *static_cast<const Connection*>(data);
    if (self.open_changes.is_final()) return 0;
    if (self.open_changes.is_stepping() && self.is_interrupted()) return 1;
    return self.hooks.progress.hook != nullptr ? self.hooks.progress.hook(self.hooks.progress.app) : 0;
  };
  own.sqlite3_progress_handler(outer_, hooks.progress.hook != nullptr ? steps : own_steps, ask, this);
}

void Connection::ask_progress() {
  if (!busy_ || open_changes.is_final()) return;
  if (hooks.progress.hook != nullptr) {
    const LoopUnlock others{home_->loop_lock()};
    if (hooks.progress.hook(hooks.progress.app) != 0) interrupts.stop();
  }
  pass_interrupt();
}

bool Connection::is_interrupted() const { return interrupts.asked() && !open_changes.is_final(); }

void Connection::pass_interrupt() {
  if (busy_ && is_interrupted()) seat_.session->interrupt();
}

void Connection::interrupt() {
  interrupts.ask();
  if (!home_ || home_->is_inherited()) return;
  if (auto* const session = seat_.session.get()) session->end_waits();
}

}  // namespace ddb::sqlite
