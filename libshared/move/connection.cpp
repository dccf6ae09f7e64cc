#include "move/connection.hpp"

#include <poll.h>
#if __has_include(<postgresql/libpq-fe.h>)
#include <postgresql/libpq-fe.h>
#else
#include <libpq-fe.h>
#endif

#include <algorithm>
#include <array>
#include <charconv>

namespace ddb::move {

namespace {

using CopyBuffer = std::unique_ptr<char, void (*)(void*)>;

std::string first_line(const char* text) {
  const std::string_view all = text != nullptr ? text : "";
  return std::string{all.substr(0, all.find('\n'))};
}

/// Connections, conflicts and unknown outcomes, overload, locks and slots in use, ddb's timeouts, shutdowns.
bool is_transient_state(std::string_view sqlstate) {
  static constexpr std::array prefixes{"080", "40", "53000", "53100", "53300", "55006", "55P03", "57014", "57P"};
  return std::ranges::any_of(prefixes, [&](const char* prefix) { return sqlstate.starts_with(prefix); });
}

PGconn* open_connection(const std::string& server, const char* keyword, const char* value) {
  const std::string parameters = with_tcp_timeouts(server);
  const char* const keywords[]{"dbname", "application_name", keyword, nullptr};
  const char* const values[]{parameters.c_str(), "ddb-move", value, nullptr};
  return PQconnectdbParams(keywords, values, 1);
}

}  // namespace

std::string with_tcp_timeouts(const std::string& server) {
  // libpq's reason is left out, because it may quote a password.
  const std::unique_ptr<PQconninfoOption, void (*)(PQconninfoOption*)> parsed{PQconninfoParse(server.c_str(), nullptr),
                                                                              PQconninfoFree};
  if (!parsed || server.empty())
    stop(Code::usage, "FROM and TO must be connection strings", "write postgresql://user@host:port/database");
  std::string text = "connect_timeout=10 keepalives_idle=10 keepalives_interval=2 tcp_user_timeout=30000";  // later ones win
  for (const PQconninfoOption* option = parsed.get(); option->keyword != nullptr; ++option) {
    if (option->val == nullptr) continue;
    text.append(" ").append(option->keyword).append("='");
    for (const char c : std::string_view{option->val}) text.append(c == '\'' || c == '\\' ? "\\" : "").push_back(c);
    text += '\'';
  }
  return text;
}

uint64_t to_number(std::string_view digits) {
  uint64_t number = 0;
  if (std::from_chars(digits.data(), digits.data() + digits.size(), number).ec != std::errc{})
    stop(Code::bad_data, "a server has answered " + quote_text(digits) + " instead of a number");
  return number;
}

Connection::Connection(const std::string& server, const char* keyword, const char* value)
    : connection_{open_connection(server, keyword, value), PQfinish} {
  if (PQstatus(connection_.get()) != CONNECTION_OK) stop(Code::unavailable, first_line(PQerrorMessage(connection_.get())));
  PQsetNoticeProcessor(connection_.get(), [](void*, const char*) {}, nullptr);
  is_ddb_ = first_line(PQparameterStatus(connection_.get(), "server_version")).contains("(ddb");
  run("SET client_encoding = 'UTF8'; SET standard_conforming_strings = on; SET DateStyle = 'ISO'; SET TimeZone = 'UTC';"
      "SET IntervalStyle = 'postgres'; SET extra_float_digits = 3; SET bytea_output = 'hex'; SET lc_monetary = 'C';"
      "SET row_security = off; SET default_transaction_read_only = off;"
      "SET statement_timeout = 0; SET lock_timeout = 0; SET idle_in_transaction_session_timeout = 0");
  if (is_ddb_) return;
  // Keepalives free the locks of a lost machine. A commit must be durable before it is acknowledged (MV1).
  run("SET tcp_keepalives_idle = 30; SET tcp_keepalives_interval = 5;"
      "SELECT pg_catalog.set_config(name, CASE vartype WHEN 'enum' THEN 'local' ELSE '0' END, false) FROM pg_catalog.pg_settings"
      " WHERE name IN ('idle_session_timeout', 'transaction_timeout') OR (name = 'synchronous_commit' AND setting = 'off')");
}

int Connection::version() const { return PQserverVersion(connection_.get()); }

uint64_t Connection::run(const std::string& sql) {
  const std::string count = PQcmdTuples(checked(PQexec(connection_.get(), sql.c_str())).get());
  return count.empty() ? 0 : to_number(count);
}

Answer Connection::query(const std::string& sql) {
  const Reply reply = checked(PQexec(connection_.get(), sql.c_str()));
  Answer rows(PQntuples(reply.get()));
  for (int row = 0; row < PQntuples(reply.get()); ++row)
    for (int column = 0; column < PQnfields(reply.get()); ++column) rows[row].emplace_back(PQgetvalue(reply.get(), row, column));
  return rows;
}

std::string Connection::value(const std::string& sql) {
  const Answer rows = query(sql);
  return rows.empty() ? "" : rows[0].at(0);
}

std::vector<uint32_t> Connection::describe(const std::string& sql) {
  checked(PQprepare(connection_.get(), "", sql.c_str(), 0, nullptr));
  const Reply reply = checked(PQdescribePrepared(connection_.get(), ""));
  std::vector<uint32_t> types;
  for (int column = 0; column < PQnfields(reply.get()); ++column) types.push_back(PQftype(reply.get(), column));
  return types;
}

uint64_t Connection::copy_in(const std::string& sql, std::string_view lines) {
  constexpr size_t message_bytes = 256 << 10;
  run(sql);
  for (size_t from = 0; from < lines.size(); from += message_bytes) send(lines.substr(from, message_bytes));
  if (PQputCopyEnd(connection_.get(), nullptr) != 1) lost();
  return to_number(PQcmdTuples(end_copy().get()));
}

void Connection::copy_out(const std::string& sql, const std::function<void(std::string_view)>& take) {
  run(sql);
  char* line = nullptr;
  int size = 0;
  while ((size = PQgetCopyData(connection_.get(), &line, 0)) > 0)
    take({CopyBuffer{line, PQfreemem}.get(), static_cast<size_t>(size)});
  if (size != -1) lost();
  end_copy();
}

std::optional<std::string> Connection::receive(std::chrono::milliseconds wait) {
  char* message = nullptr;
  int size = PQgetCopyData(connection_.get(), &message, 1);
  if (size == 0) {
    pollfd input{PQsocket(connection_.get()), POLLIN, 0};
    if (::poll(&input, 1, wait.count()) > 0 && PQconsumeInput(connection_.get()) != 1) lost();
    size = PQgetCopyData(connection_.get(), &message, 1);
  }
  if (size == 0) return std::nullopt;
  if (size > 0) return std::string(CopyBuffer{message, PQfreemem}.get(), size);
  if (size == -1) checked(PQgetResult(connection_.get()));
  lost();
}

void Connection::send(std::string_view message) {
  if (PQputCopyData(connection_.get(), message.data(), message.size()) != 1 || PQflush(connection_.get()) != 0) lost();
}

Connection::Reply Connection::checked(pg_result* result) {
  Reply reply{result, PQclear};
  if (PQresultStatus(result) != PGRES_FATAL_ERROR && PQresultStatus(result) != PGRES_BAD_RESPONSE) return reply;
  const auto field = [&](int code) { return first_line(PQresultErrorField(result, code)); };
  const std::string sqlstate = field(PG_DIAG_SQLSTATE), detail = field(PG_DIAG_MESSAGE_DETAIL);
  if (sqlstate.empty()) lost();
  stop(is_transient_state(sqlstate) ? Code::try_again : Code::failed,
       kind() + ": " + field(PG_DIAG_MESSAGE_PRIMARY) + (detail.empty() ? "" : " (" + detail + ')'), field(PG_DIAG_MESSAGE_HINT),
       sqlstate);
}

Connection::Reply Connection::end_copy() {
  Reply reply = checked(PQgetResult(connection_.get()));
  if (pg_result* const late = PQgetResult(connection_.get())) checked(late);
  return reply;
}

void Connection::lost() {
  const std::string why = first_line(PQerrorMessage(connection_.get()));
  stop(Code::unavailable, kind() + ": " + (why.empty() ? "the server has ended the connection" : why));
}

}  // namespace ddb::move
