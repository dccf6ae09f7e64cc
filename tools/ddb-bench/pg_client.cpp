#include "pg_client.hpp"

#include <fcntl.h>
#include <fmt/core.h>
#if __has_include(<postgresql/libpq-fe.h>)
#include <postgresql/libpq-fe.h>
#else
#include <libpq-fe.h>
#endif

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <charconv>
#include <functional>
#include <map>
#include <optional>

#include "cli/text.hpp"

namespace ddb::bench {

namespace {

using PgSocket = boost::asio::posix::stream_descriptor;

uint64_t leading_number(std::string_view text) {
  uint64_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

/// libpq adds lines of advice to its messages.
std::string first_line(std::string_view message) { return cli::one_line(message.substr(0, message.find('\n'))); }

Code code_of_state(std::string_view state) {
  constexpr std::pair<std::string_view, Code> codes[] = {
      {"40001", Code::conflict}, {"40P01", Code::deadlock},  {"40003", Code::unknown_outcome}, {"23505", Code::exists},
      {"55P03", Code::busy},     {"42P01", Code::not_found}, {"42501", Code::refused},         {"08007", Code::unknown_outcome},
      {"08", Code::unavailable}, {"53", Code::try_again},    {"57", Code::unavailable}};
  for (const auto& [prefix, code] : codes)
    if (state.starts_with(prefix)) return code;
  return Code::failed;
}

}  // namespace

PgRows::PgRows(pg_result* result) : result_{result, PQclear} {}

int PgRows::size() const { return PQntuples(result_.get()); }

std::string_view PgRows::text(int row, int column) const {
  return row >= 0 && row < size() && column < PQnfields(result_.get()) ? PQgetvalue(result_.get(), row, column) : "";
}

uint64_t PgRows::number(int row, int column) const { return leading_number(text(row, column)); }

uint64_t PgRows::count() const { return leading_number(PQcmdTuples(result_.get())); }

struct PgClient::Impl {
  Impl(net::Loop& loop, client::Fibers& the_fibers, std::string the_server)
      : fibers{the_fibers}, server{std::move(the_server)}, socket{loop.io()}, timer{loop} {}

  void close() {
    if (socket.is_open()) socket.close();
    connection.reset();
    prepared.clear();
  }

  /// Fails and closes, with libpq's reason. Always false.
  bool broken(Code code) {
    if (!error) error = Error{code, expired() ? "no answer in time" : first_line(PQerrorMessage(connection.get())), {}, {}};
    close();
    return false;
  }

  bool expired() const { return deadline && net::Loop::now() >= *deadline; }

  /// Deadlines mostly move later, so the timer is not set anew for each.
  void watch() {
    if (!deadline) return;
    if (!expired()) return timer.after(*deadline - net::Loop::now(), [this] { watch(); });
    if (socket.is_open()) socket.cancel();
  }

  /// False: the time is over.
  bool wait(PgSocket::wait_type what) {
    if (expired()) return false;
    if (!timer.pending()) watch();
    const auto parking = std::make_shared<client::Scheduler::Parking>();
    socket.async_wait(what, [parking](const boost::system::error_code&) { parking->wake(); });
    return fibers.park(parking) && !expired();
  }

  /// A copy of the descriptor, because libpq closes its own at will.
  bool follow_socket() {
    if (socket.is_open()) socket.close();
    const int copy = fcntl(PQsocket(connection.get()), F_DUPFD_CLOEXEC, 0);
    if (copy >= 0) socket.assign(copy);
    else if (PQstatus(connection.get()) != CONNECTION_BAD) error = Error{Code::io, "too many open files", "raise ulimit -n", {}};
    return copy >= 0;
  }

  bool connect() {
    if (error) return false;
    if (connection) return true;
    // Loads have no deadline, so TCP has to notice a lost machine. What `server` says comes later, and wins.
    const char* const keywords[]{"keepalives_idle", "keepalives_interval", "tcp_user_timeout", "dbname", nullptr};
    const char* const values[]{"10", "2", "30000", server.c_str(), nullptr};
    connection.reset(PQconnectStartParams(keywords, values, 1));
    for (auto state = PGRES_POLLING_WRITING; state != PGRES_POLLING_OK; state = PQconnectPoll(connection.get())) {
      const auto what = state == PGRES_POLLING_READING ? PgSocket::wait_read : PgSocket::wait_write;
      if (state == PGRES_POLLING_FAILED || !follow_socket() || !wait(what)) return broken(Code::unavailable);
    }
    PQsetnonblocking(connection.get(), 1);
    PQsetNoticeProcessor(connection.get(), [](void*, const char*) {}, nullptr);
    return true;
  }

  bool flush() {
    for (;;) {
      const int left = PQflush(connection.get());
      if (left == 0) return true;
      if (left < 0 || !wait(PgSocket::wait_write)) return broken(Code::unknown_outcome);
    }
  }

  /// The answer to what a call of libpq has `sent`, or its request for the rows of COPY.
  PgRows answer(int sent, std::string_view sql) {
    PgRows rows;
    if (sent != 1) broken(Code::unknown_outcome);
    while (connection && flush()) {
      if (PQisBusy(connection.get()) == 1) {
        if (!wait(PgSocket::wait_read) || PQconsumeInput(connection.get()) == 0) broken(Code::unknown_outcome);
        continue;
      }
      PgRows next{PQgetResult(connection.get())};
      if (!next.result_ || PQresultStatus(next.result_.get()) == PGRES_COPY_IN) break;
      if (PQresultStatus(next.result_.get()) == PGRES_FATAL_ERROR) refused(next.result_.get());
      rows = std::move(next);
    }
    if (!error) return rows;
    error->message += fmt::format(", in: {}", sql);
    return PgRows{};
  }

  void refused(const PGresult* result) {
    const char* const state = PQresultErrorField(result, PG_DIAG_SQLSTATE);
    const char* const message = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
    if (state == nullptr || message == nullptr) broken(Code::unknown_outcome);  // libpq's own
    else if (!error) error = Error{code_of_state(state), fmt::format("{} ({})", first_line(message), first_line(state)), {}, {}};
  }

  /// Its name; null: failed.
  const char* prepare(std::string_view sql) {
    if (!connect()) return nullptr;
    if (const auto found = prepared.find(sql); found != prepared.end()) return found->second.c_str();
    const std::string text{sql}, name = "s" + std::to_string(prepared.size());
    answer(PQsendPrepare(connection.get(), name.c_str(), text.c_str(), 0, nullptr), sql);
    return error ? nullptr : prepared.emplace(text, name).first->second.c_str();
  }

  client::Fibers& fibers;
  std::string server;
  std::unique_ptr<PGconn, void (*)(PGconn*)> connection{nullptr, PQfinish};
  PgSocket socket;
  net::Timer timer;
  std::optional<Instant> deadline;
  std::map<std::string, std::string, std::less<>> prepared;  // names, by text
  std::optional<Error> error;
};

PgClient::PgClient(net::Loop& loop, client::Fibers& fibers, std::string server)
    : impl_{std::make_unique<Impl>(loop, fibers, std::move(server))} {}
PgClient::~PgClient() = default;

void PgClient::limit(Duration time) {
  impl_->deadline = time == Duration{} ? std::nullopt : std::optional{net::Loop::now() + time};
}

void PgClient::connect() {
  // libpq's reason is left out, because it may quote a password.
  PQconninfoOption* const options = PQconninfoParse(impl_->server.c_str(), nullptr);
  if (options == nullptr)
    fail(Code::usage, "the server is not given as postgresql://USER@HOST:PORT/DATABASE or as host=HOST port=PORT");
  PQconninfoFree(options);
  impl_->connect();
}

PgRows PgClient::query(std::string_view sql, std::span<const Parameter> parameters) {
  const char* const name = impl_->prepare(sql);
  if (name == nullptr) return PgRows{};
  std::vector<const char*> values;
  values.reserve(parameters.size());
  for (const Parameter& parameter : parameters) values.push_back(parameter.text.c_str());
  const int count = static_cast<int>(values.size());
  return impl_->answer(PQsendQueryPrepared(impl_->connection.get(), name, count, values.data(), nullptr, nullptr, 0), sql);
}

PgRows PgClient::one(std::string_view sql, std::initializer_list<Parameter> parameters) {
  PgRows rows = query(sql, parameters);
  if (!failed() && rows.count() != 1) fail(Code::failed, fmt::format("{} rows instead of one, in: {}", rows.count(), sql));
  return rows;
}

uint64_t PgClient::copy(const TableSource& table, uint64_t first, uint64_t end) {
  if (!impl_->connect()) return 0;
  PGconn* const connection = impl_->connection.get();
  const std::string sql = "COPY " + table.name + " FROM STDIN";
  impl_->answer(PQsendQuery(connection, sql.c_str()), sql);
  for (uint64_t part = first; part < end && !failed(); ++part) {
    const std::string rows = table.rows(part);
    if (PQputCopyData(connection, rows.data(), static_cast<int>(rows.size())) == 1) impl_->flush();
    else impl_->broken(Code::unknown_outcome);
  }
  return failed() ? 0 : impl_->answer(PQputCopyEnd(connection, nullptr), sql).count();
}

void PgClient::fail(Code code, std::string message) {
  if (!failed()) impl_->error = Error{code, std::move(message), {}, {}};
}

bool PgClient::failed() const { return impl_->error.has_value(); }

Result<void> PgClient::finish() {
  std::optional<Error> error = std::exchange(impl_->error, std::nullopt);
  if (impl_->connection && PQtransactionStatus(impl_->connection.get()) != PQTRANS_IDLE) {
    impl_->answer(PQsendQuery(impl_->connection.get(), "ROLLBACK"), "ROLLBACK");
    if (std::exchange(impl_->error, std::nullopt)) impl_->close();  // which rolls back as well
  }
  if (error) return std::unexpected(std::move(*error));
  return {};
}

}  // namespace ddb::bench
