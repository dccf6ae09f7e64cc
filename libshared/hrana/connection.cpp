#include "hrana/connection.hpp"

#include <algorithm>
#include <utility>

#include "sql/numbering/database_numbers.hpp"
#include "sql/parse/access_statement.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/row/query.hpp"
#include "sql/schema_text/mark_seals.hpp"
#include "sql/session/pragma.hpp"
#include "sql/session/pragma_columns.hpp"

namespace ddb::hrana {

namespace {

/// Longer than an abandoned stream keeps the lock by default.
constexpr Duration lock_patience = std::chrono::seconds{30};

/// A session describes only what it plans, so it would not notice these. ALTER and BEGIN have forms that SQLite lacks.
std::optional<sql::SqlError> unplanned_syntax_error(const sql::ParsedStatement& statement) {
  using enum sql::StatementKind;
  const sql::StatementKind kind = statement.head.kind;
  if ((kind != other && kind != create && kind != drop) || sql::access_statement(statement) || statement.is(0, "TRUNCATE"))
    return sql::pragma_syntax_error(statement);
  const sql::PrivateDb db;
  const auto tried = sql::Query::prepare(db.get(), statement.text);
  if (tried || sql::sqlstate(tried.error()) != SqlState::syntax_error) return std::nullopt;
  return sql::to_sql_error(tried.error());
}

struct Switch final : sql::RowSink {
  Result<void> columns(std::span<const sql::ColumnInfo> /*columns*/) override { return {}; }
  Result<void> row(std::span<const sql::ValueView> values) override {
    is_on = values.front() == sql::ValueView{int64_t{1}};
    return {};
  }
  bool is_on = false;
};

/// SQLite ends a transaction after such an error too: ON CONFLICT ROLLBACK, RAISE(ROLLBACK), or a COMMIT that fails.
bool ends_as_in_sqlite(std::string_view text, const sql::SqlError& error) {
  return error.sqlstate.starts_with("23") || sql::parse_statement(text).head.kind == sql::StatementKind::commit;
}

bool may_set_state(sql::StatementKind kind) {
  using enum sql::StatementKind;
  return kind != select && kind != insert && kind != update && kind != erase && kind != begin && kind != commit;
}

bool is_write(std::string_view text) {
  using enum sql::StatementKind;
  const sql::Head head = sql::parse_statement(text).head;
  if (head.kind == pragma) return head.pragma.assigns && sql::DatabaseNumbers::has(head.pragma);
  return head.kind == insert || head.kind == update || head.kind == erase || head.kind == create || head.kind == drop ||
         head.kind == alter;
}

}  // namespace

void Connection::log_in(uint64_t role, const gateway::LoginAttempt& who, const std::string& name, Database database) {
  locker_ = std::move(database.lock);
  database_ = database.open;
  pragmas_.use(*database.open, *database.kv);
  session_.log_in(role, who, name, std::bind_front(&Connection::open_session, this, std::move(database.open_session)));
}

Result<std::unique_ptr<sql::Session>> Connection::open_session(const gateway::SessionOpener& open, sql::SessionOptions options) {
  options.extend = [this](sqlite3* db) { return pragmas_.add_tables(db), Result<void>{}; };
  auto session = open(std::move(options));
  if (!session) return session;
  (*session)->set_last_insert_rowid(last_insert_rowid_);
  for (const auto& [name, text] : switches_)
    if (const auto set = (*session)->execute(text); !set) return std::unexpected(set.error().error);
  return session;
}

bool Connection::suspend() {
  if (in_transaction() || has_other_state_) return false;
  if (session_.is_open()) last_insert_rowid_ = (*session_.open())->last_insert_rowid();
  close();
  return true;
}

void Connection::note_state(const sql::ParsedStatement& statement) {
  constexpr std::string_view switches[] = {"foreign_keys", "query_only", "recursive_triggers", "case_sensitive_like"};
  constexpr std::string_view of_ddb[] = {"as_of_system_time",   "seen",    "transaction_isolation", "migration", "transaction_id",
                                         "disabled_mechanisms", "batches", "unsealed_marks"};
  const sql::Head& head = statement.head;
  if (statement.is(0, "SET") || head.temporary || (head.object.size() == 2 && sql::same_name(head.object.front(), "temp")))
    has_other_state_ = true;
  if (!head.pragma.assigns || (head.pragma.name == "foreign_keys" && session_.in_transaction())) return;
  if (std::ranges::count(switches, head.pragma.name) > 0) switches_[head.pragma.name] = statement.text;
  if (std::ranges::count(of_ddb, head.pragma.name) > 0) has_other_state_ = true;
}

void Connection::set_timeout(Duration timeout) { session_.set_timeout(timeout_ = timeout); }

sql::SqlResult<sql::StatementResult> Connection::execute(std::string_view text, std::span<const sql::Parameter> parameters,
                                                         sql::RowSink& rows, Instant arrived) {
  if (lost_) return execute_in_lost(text, *lost_);
  const bool was_open = session_.in_transaction();
  interrupted_ = false;
  if (auto locked = lock_for(text); !locked) return std::unexpected(locked.error());
  auto result = session_.execute(text, parameters, rows, arrived);
  if (!session_.in_transaction()) lock_.reset();
  // Only a client that has sent nothing else since this PRAGMA may resume with the head of a dump.
  if (const auto keys = switches_.find("foreign_keys"); keys != switches_.end() && result &&
                                                        result->kind != sql::StatementKind::pragma &&
                                                        keys->second.contains("=OFF") && sql::is_dump_pragma(keys->second))
    keys->second = "PRAGMA foreign_keys = OFF";
  if (result && may_set_state(result->kind)) {
    const sql::ParsedStatement statement = sql::parse_statement(text);
    note_state(statement);
    if (const auto given = pragmas_.run(statement, rows); !given) return std::unexpected(sql::to_sql_error(given.error()));
  }
  if (result && result->kind == sql::StatementKind::begin) {
    if (auto ready = begun(text); !ready) {
      (*session_.open())->rollback();
      return std::unexpected(ready.error());
    }
  }
  if (!was_open || session_.in_transaction()) return result;
  if (!result && !ends_as_in_sqlite(text, result.error())) lost_ = result.error();
  transaction_ended();
  return result;
}

sql::SqlResult<void> Connection::begun(std::string_view text) {
  const sql::ParsedStatement statement = sql::parse_statement(text);
  if (statement.is(statement.tokens.size() - 1, "READONLY")) return forbid_changes();
  if (statement.is(1, "IMMEDIATE") || statement.is(1, "EXCLUSIVE")) return lock_database();
  return {};
}

sql::SqlResult<void> Connection::lock_for(std::string_view text) {
  return takes_turns() && !lock_ && !forbids_changes_ && is_write(text) ? lock_database() : sql::SqlResult<void>{};
}

/// A session that has read nothing yet will see what the last holder has committed.
sql::SqlResult<void> Connection::lock_database() {
  awaits_lock_ = true;
  auto locked = locker_({timeout_ > Duration{} ? timeout_ : lock_patience, interrupted_});
  awaits_lock_ = false;
  if (locked) {
    lock_ = *std::move(locked);
    if (takes_turns()) database_->catalog().row_ids().begin_turn();  // WL2
    return {};
  }
  if (locked.error().code == Code::busy)
    locked.error() = {Code::busy, "database is locked", "ddb-route sessions shows who has begun an immediate transaction", {}};
  return std::unexpected(sql::to_sql_error(locked.error()));
}

sql::SqlResult<void> Connection::forbid_changes() {
  sql::Session& session = **session_.open();
  Switch query_only;
  auto done = session.execute("PRAGMA query_only", {}, query_only);
  if (done && !query_only.is_on) done = session.execute("PRAGMA query_only = ON");
  if (!done) return std::unexpected(done.error());
  forbids_changes_ = !query_only.is_on;
  return {};
}

void Connection::transaction_ended() {
  lock_.reset();
  if (std::exchange(forbids_changes_, false)) (void)(*session_.open())->execute("PRAGMA query_only = OFF");
}

sql::SqlResult<sql::StatementResult> Connection::execute_in_lost(std::string_view text, const sql::SqlError& cause) {
  const sql::Head head = sql::parse_statement(text).head;
  sql::SqlError error = cause;
  error.error.message.insert(0, "the transaction was rolled back: ");
  error.error.hint = "say ROLLBACK, and run it again";
  if (head.kind == sql::StatementKind::rollback || head.kind == sql::StatementKind::commit) lost_.reset();
  if (head.kind == sql::StatementKind::rollback) return sql::StatementResult{.kind = head.kind, .tag = head.tag};
  return std::unexpected(std::move(error));
}

sql::SqlResult<sql::Session::Description> Connection::describe(std::string_view text) {
  const auto session = session_.open();
  auto description = session ? (*session)->describe(text) : std::unexpected(session.error());
  if (!description) return description;
  const sql::ParsedStatement statement = sql::parse_statement(text);
  if (auto wrong = unplanned_syntax_error(statement)) return std::unexpected(*std::move(wrong));
  if (Pragmas::answers(statement.head.pragma)) description->columns = sql::sqlite_pragma_columns(statement);
  return description;
}

sql::Prefetcher* Connection::prefetcher() {
  return session_.in_transaction() && (lock_ || !takes_turns()) ? (*session_.open())->prefetcher() : nullptr;
}

void Connection::interrupt() {
  interrupted_ = true;
  if (session_.is_executing()) session_.interrupt();
}

void Connection::abandon() {
  interrupted_ = true;
  session_.abandon();
}

void Connection::close() {
  session_.close();
  database_ = nullptr;
  lock_.reset();
  lost_.reset();
}

std::optional<gateway::Activity> Connection::activity() const {
  if (is_suspended()) return std::nullopt;
  auto activity = session_.activity();
  if (activity && lost_) activity->state = "idle in transaction (aborted)";
  if (activity && awaits_lock_) activity->state = "active", activity->awaits = gateway::Awaits::row;
  return activity;
}

}  // namespace ddb::hrana
