#include "jobs/pg_deleter.hpp"

#include "net/entropy.hpp"
#include "pg/dispatcher.hpp"
#include "pg/execute/statement_traits.hpp"
#include "sql/catalog/deadlock_detector.hpp"
#include "sql/row/sql_clock.hpp"

namespace ddb::jobs {

PgDeleter::PgDeleter(gateway::Gateway& gateway, gateway::OpenDatabase& database, const Login& login,
                     std::function<bool()> is_stopping)
    : is_stopping_{std::move(is_stopping)}, backend_{surroundings(gateway, database)} {
  pg::SessionState& state = backend_.dispatcher().state;
  state.login_role = state.environment.role = login.role;
  state.environment.login = state.environment.user = login.user;
  state.environment.database = login.database;
  for (const auto& [name, value] : login.settings) {
    // These would change whose rights count, whether triggers and foreign keys act, or which rows and schema are read.
    const std::string key = sql::to_lower(name);
    if (key != "role" && key != "session_replication_role" && !key.starts_with("ddb."))
      (void)state.settings.begin_with(name, value);
  }
  (void)state.settings.begin_with("lock_timeout", std::to_string(sql::expiry_lock_timeout.count()));
  state.settings.initialize("session_authorization", login.user);
  backend_.dispatcher().monitor.open_account();
}

PgDeleter::~PgDeleter() { backend_.end(); }

pg::Surroundings PgDeleter::surroundings(gateway::Gateway& gateway, gateway::OpenDatabase& database) {
  const auto obey_stop = [this] {
    if (is_stopping_()) backend_.interrupt();
  };
  pg::Surroundings given;
  given.open_session = [&gateway, &database, obey_stop](sql::SessionOptions options) {
    options.yield = obey_stop;
    return gateway.session_in(database, std::move(options));
  };
  given.schema = [&database] { return database.catalog().schema(); };
  given.access = [&gateway] { return gateway.schema()->access; };
  given.unix_microseconds = [] { return sql::time_of_day().count(); };
  given.send = [](BytesView) { return true; };
  given.alarm = [](int64_t) {};
  given.process = sql::first_unlisted_session | static_cast<uint32_t>(net::entropy());
  given.locks.meta = &database.meta();
  given.locks.gateway = [&database] { return database.catalog().gateway_name(); };
  given.locks.sleep = [&gateway, obey_stop](Duration time) {
    gateway.sleep(time);
    obey_stop();
  };
  return given;
}

sql::SqlResult<void> PgDeleter::execute(std::string_view text) {
  pg::Dispatcher& parts = backend_.dispatcher();
  const auto statement = parts.planner.read(text);
  if (!statement) return std::unexpected(statement.error());
  pg::NoRows none;
  const auto tag = parts.runner.run(**statement, {}, none, true);
  parts.output.flush();  // discards the notices of triggers
  return tag ? sql::SqlResult<void>{} : std::unexpected(tag.error());
}

sql::SqlResult<sql::Session*> PgDeleter::begin() {
  if (auto begun = execute("BEGIN ISOLATION LEVEL SERIALIZABLE READ WRITE"); !begun) return std::unexpected(begun.error());
  return &backend_.dispatcher().connection.session();
}

sql::SqlResult<uint64_t> PgDeleter::erase(std::string_view statement, std::span<const sql::Parameter> parameters) {
  pg::NoRows none;
  const auto tag = backend_.dispatcher().runner.run(*pg::Statement::of_sql(statement), parameters, none, false);
  if (!tag) return std::unexpected(tag.error());
  return pg::rows_in_tag(*tag);
}

sql::SqlResult<void> PgDeleter::commit() { return execute("COMMIT"); }

void PgDeleter::rollback() {
  pg::Transaction& transaction = backend_.dispatcher().transaction;
  if (!transaction.is_open()) return;
  transaction.fail();
  (void)execute("ROLLBACK");
}

}  // namespace ddb::jobs
