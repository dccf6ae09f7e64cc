#include "sqlite/connection.hpp"

#include <algorithm>
#include <ranges>

#include "base/cause.hpp"
#include "sql/read/list_table.hpp"
#include "sql/row/query.hpp"
#include "sqlite/answer_table.hpp"
#include "sqlite/calls.hpp"
#include "sqlite/compound_statement.hpp"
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

void hold_handles() {
  connections().hold();
  StatementTable::hold_handles();
}
void release_handles() {
  StatementTable::release_handles();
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
  made->seat_.set_unopened("the main database is not adopted");
  made->settings.attaches_read_only = own.sqlite3_db_readonly(outer, "main") == 1;
  add_raise(outer);
  has_local_connections = true;
  connections().add(outer, connection);
  return add_answer_table(outer, std::move(made)) == SQLITE_OK ? connection : nullptr;
}

Result<std::shared_ptr<const sql::Schema>> Connection::schema() {
  Result<std::shared_ptr<const sql::Schema>> now;
  const auto asked = with_inner([&](sqlite3*) {
    if (seat_.is_busy()) now = seat_.session().present_schema();
    else now = seat_.session().schema();
  });
  return asked ? now : std::unexpected(asked.error());
}

std::shared_ptr<const sql::Schema> Connection::schema_for(std::string_view sql) {
  std::shared_ptr<const sql::Schema> known;
  (void)with_inner([&](sqlite3*) {
    if (!seat_.is_busy()) (void)seat_.session().look_for(sql);  // the statement itself will meet the error
    known = seat_.session().present_schema();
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
  const auto asked = with_inner([&](sqlite3*) { version = commits_.data_version(); });
  return asked ? version : std::unexpected(asked.error());
}

bool Connection::lock_exclusively(std::optional<bool> wanted) {
  bool is_exclusive = false;
  (void)with_inner([&](sqlite3*) {
    if (wanted) locks_.write_lock().set_exclusive(*wanted);
    is_exclusive = locks_.write_lock().is_exclusive();
  });
  return is_exclusive;
}

Trouble Connection::trouble(const sql::SqlError& error) {
  Trouble found = trouble_of(error);
  if (functions.error_code != 0 && !is_passing(error)) found.code = std::exchange(functions.error_code, 0);
  const ErrorFacts& key = error.error.about();
  if (found.code != SQLITE_CONSTRAINT_UNIQUE || key.columns.empty()) return found;
  (void)with_inner([&](sqlite3* inner) {
    if (is_temporary_primary_key(inner, key) || is_primary_key(*seat_.session().present_schema(), key))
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
  made->settings.read_only = read_only || access == SQLITE_OPEN_READONLY;
  made->settings.attaches_read_only = access == SQLITE_OPEN_READONLY;
  made->watch_progress(0, nullptr, nullptr);
  made->hook_calls_.relay();
  const Trouble trouble = made->enter(stub);
  return hand_over(std::move(made), trouble);
}

int Connection::refuse(sqlite3* outer, const Trouble& trouble) {
  return hand_over(std::unique_ptr<Connection>{new Connection{"", outer}}, trouble);
}

/// A program that goes on after an error is not to work in an empty database.
int Connection::hand_over(std::unique_ptr<Connection> made, const Trouble& trouble) {
  sqlite3* const outer = made->outer_;
  made->seat_.set_unopened(trouble.message);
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
  auto client = ClusterClient::find(*oracles);
  if (!client) return no(client.error());
  seat_.set_home(*std::move(client));
  const LoopGuard loop_lock{home().loop_lock()};
  sql::SessionOptions options;
  options.foreign_keys = false;
  options.read_only = settings.read_only;
  options.watcher = &rows_;
  options.yield = [this] { ask_progress(); };
  options.triggers_run = [this](sql::TriggerPass pass) { functions.is_dry_pass = pass == sql::TriggerPass::dry; };
  options.extend = [this](sqlite3* inner) -> Result<void> {
    seat_.set_inner(inner);
    list_schema(inner, [this] { return seat_.session().present_schema(); });
    return {};
  };
  options.provide_table = [this](sqlite3* inner, const std::string& name) { modules.proxies.provide(*this, inner, name); };
  auto seat = home().open(stub.database, std::move(options));
  if (!seat) return no(seat.error());
  if (const auto admitted = admit_stub(*seat->database, home().kv(), stub, path_, seat->shared->reported_paths); !admitted)
    return seat_.set_inner(nullptr), no(admitted.error());
  seat_.take(*std::move(seat));
  file_pragmas.use(*seat_.seat().database, home().kv(), !settings.read_only);
  file_pragmas.add_tables(inner());
  add_pragma_tables(*this);
  list_statistics(inner(), seat_.catalog());
  counters_.use_catalog(seat_.catalog());
  seat_.kv().on_commit = [this](Timestamp at) { commits_.note_commit(at); };
  locks_.open();
  home().listed_sessions().control(seat_.session(), {.end = std::bind_front(&SessionEnd::ask, &end_), .cancel = [this] {
                                                       if (seat_.is_busy()) interrupt();
                                                     }});
  seat_.kv().before_commit = [this] {
    if (locks_.write_lock().is_held()) locks_.write_lock().rowids().end();
  };
  rows_.before_changes = [this] {
    if (transaction_.is_open() && locks_.write_lock().rowids().has_requests()) seat_.kv().take_timestamp();
    locks_.write_lock().rowids().wait();
  };
  BoundPointers::add_function(inner());
  sql::register_list_table(inner(), "pragma_data_version", "data_version",
                           [this]() -> Result<std::shared_ptr<const sql::ListRows>> {
                             const auto version = commits_.data_version();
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
  if (!seat_.is_at_home()) {
    locks_.abandon();
    seat_.abandon();
    return;
  }
  const LoopGuard loop_lock{home().loop_lock()};
  end_.await_rollback();
  close_session();
}

bool Connection::leave() {
  if (!seat_.is_at_home()) return true;
  const LoopGuard loop_lock{home().loop_lock()};
  end_.await_rollback();
  if (seat_.is_busy()) return false;
  seat_.while_busy([this] {  // so that nothing else rolls the session back meanwhile
    open_queries.end_all();
    close_session();
  });
  return true;
}

void Connection::close_session() {
  seat_.close_session();
  locks_.close();
  seat_.close_database();
}

sql::SqlResult<sql::Session::Description> Connection::describe(std::string_view sql) {
  if (functions.running > 0) {
    auto about = (LoopGuard{home().loop_lock()}, seat_.session().describe_within(sql));
    return modules.proxies.connect_wanted(*this, !about) ? describe(sql) : about;
  }
  const auto body = [&] {
    auto about = seat_.session().describe(sql);
    if (about || transaction_.is_whole()) return about;
    // The statement may name a table that the transaction has created.
    const auto resumed = runner_.resume();
    return resumed ? seat_.session().describe(sql) : std::unexpected(resumed.error());
  };
  auto about = use(body);
  if (modules.proxies.connect_wanted(*this, !about)) return describe(sql);
  if (!about) modules.note(&about.error(), true);
  return about;
}

Connection::Ran Connection::run(std::string_view sql, std::span<const sql::Parameter> parameters, Answer& answer) {
  const Guard guard{outer_};
  if (local) return local->run(sql, answer);
  if (auto obstacle = modules.obstacle()) return std::unexpected(*std::move(obstacle));
  open_changes.settle();
  if (!beside.adopted().empty() && transaction_.is_open() && functions.running == 0 &&
      transaction_.savepoints().commits(sql::parse_statement(sql).head)) {
    if (const auto prepared = beside.adopted().prepare_commit(); !prepared) return std::unexpected(prepared.error());
  }
  Ran result = functions.running > 0 ? (LoopGuard{home().loop_lock()}, runner_.run_within(sql, parameters, answer))
                                     : hook_calls_.run(sql, parameters, answer);
  if (!result && modules.proxies.wants_table() && functions.running == 0) transaction_.replayer().forget_last();
  if (modules.proxies.connect_wanted(*this, !result)) return run(sql, parameters, answer);
  modules.note(result ? nullptr : &result.error(), transaction_.is_open() || functions.running > 0);
  return result;
}

Connection::Ran Connection::run_as_one(bool writes, const std::function<Ran()>& body) {
  return CompoundStatement{{*this, transaction_, locks_, runner_}, writes}.run(body);
}

sql::SqlResult<void> Connection::run_unrepeatable(const std::function<Result<void>(sql::Session&)>& body) {
  const Ran ran = run_as_one(true, [&]() -> Ran {
    transaction_.replayer().give_up();
    const auto done = with_session(body);
    if (!done && transaction_.is_ended()) return std::unexpected(ended_transaction_error());
    return done ? Ran{} : std::unexpected(sql::to_sql_error(done.error()));
  });
  return ran ? sql::SqlResult<void>{} : std::unexpected(ran.error());
}

sql::SqlResult<void> Connection::run_locked(const std::function<Result<void>(sql::Session&)>& body) {
  const Guard guard{outer_};
  return use([&] { return runner_.run_locked(body); });
}

sql::SqlResult<void> Connection::prepare_commit(const std::shared_ptr<void>& commit) {
  (void)with_inner([&](sqlite3*) { end_.put_off_for(commit); });
  if (has_ended_transaction()) return std::unexpected(ended_transaction_error());
  if (transaction_.state() != SQLITE_TXN_WRITE) return {};
  const Guard guard{outer_};
  return use([&] { return runner_.prepare_commit(); });
}

bool Connection::has_ended_transaction() {
  bool ended = false;
  (void)with_inner([&](sqlite3*) { ended = transaction_.is_ended() || (transaction_.is_open() && end_.is_under_way()); });
  return ended;
}

/// Without a handler of the program SQLite is asked all the same, for the interrupts that it does not hear of.
void Connection::watch_progress(int steps, int (*hook)(void*), void* app) {
  constexpr int own_steps = 1000;
  hooks.progress = {steps > 0 ? hook : nullptr, app};
  const auto ask = [](void* data) {
    const auto& self = *static_cast<const Connection*>(data);
    if (self.open_changes.is_final()) return 0;
    if (self.open_changes.is_stepping() && self.open_changes.is_interrupted()) return 1;
    return self.hooks.progress.hook != nullptr ? self.hooks.progress.hook(self.hooks.progress.app) : 0;
  };
  own.sqlite3_progress_handler(outer_, hooks.progress.hook != nullptr ? steps : own_steps, ask, this);
}

void Connection::ask_progress() {
  if (!seat_.is_busy() || open_changes.is_final()) return;
  if (hooks.progress.hook != nullptr) {
    const LoopUnlock others{home().loop_lock()};
    if (hooks.progress.hook(hooks.progress.app) != 0) interrupts.stop();
  }
  pass_interrupt();
}

void Connection::pass_interrupt() {
  if (seat_.is_busy() && open_changes.is_interrupted()) seat_.session().interrupt();
}

void Connection::interrupt() {
  interrupts.ask();
  seat_.end_waits();
}

}  // namespace ddb::sqlite
