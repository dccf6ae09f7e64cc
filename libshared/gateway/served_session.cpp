#include "gateway/served_session.hpp"

#include <algorithm>
#include <utility>

#include "cli/text.hpp"
#include "codec/database_keys.hpp"
#include "gateway/default_limits.hpp"
#include "sql/access/scopes.hpp"
#include "sql/parse/schema.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::gateway {

sql::SqlError interrupted_statement() { return {interruption().error(), {}, {}}; }

void ServedSession::log_in(uint64_t role, const LoginAttempt& who, std::string database, SessionOpener opener) {
  who_ = who;
  opener_ = std::move(opener);
  account_.emplace(id_, protocol_, role, cli::valid_utf8(who.role), std::move(database), [this] { return waits_for_lock(); });
}

void ServedSession::set_timeout(Duration timeout) {
  timeout_ = timeout > Duration{} ? timeout : default_timeout_;
  alarm_.cancel();
}

sql::SqlResult<sql::Session*> ServedSession::open() {
  if (session_) return session_.get();
  auto memory = context_.log_ins != nullptr ? context_.log_ins->admit_session(who_, account_->role, id_)
                                            : MemoryReservation{MemoryUse::session};
  if (!memory) return std::unexpected(sql::SqlError{memory.error(), "53300", {}});
  sql::SessionOptions with;
  with.role = account_->role;
  if (context_.log_ins != nullptr) with.audit = context_.log_ins->audit_of(who_, account_->database);
  auto session = opener_(std::move(with));
  if (!session) return std::unexpected(sql::SqlError{session.error(), {}, {}});
  const auto rights = (*session)->rights();
  if (!rights) return std::unexpected(sql::to_sql_error(rights.error()));
  if (auto may = sql::check_connect(**rights, account_->database); !may) return std::unexpected(may.error());
  if (auto limited = apply_limits(**session); !limited) return std::unexpected(limited.error());
  session_ = *std::move(session);
  memory_ = *std::move(memory);
  session_->identify(id_);
  session_->screen_comments();
  return session_.get();
}

sql::SqlResult<void> ServedSession::apply_limits(sql::Session& session) {
  if (context_.log_ins == nullptr || context_.log_ins->limits() == nullptr) return {};
  const bool is_main = session.present_schema()->next_id >> codec::database_id_bits == 0;  // whatever the account calls it
  const sql::DefaultsRole role{who_.role, account_->role};
  const auto limits = context_.log_ins->limits()->of(is_main ? "" : account_->database, role, net::Loop::now());
  if (!limits) return std::unexpected(sql::to_sql_error(limits.error()));
  sql::SqlResult<sql::StatementResult> done;
  if (limits->read_only) done = session.execute("PRAGMA query_only = ON");
  if (done && !limits->role.empty()) done = session.execute("SET ROLE " + sql::quote_name(limits->role));
  if (!done) return std::unexpected(done.error());
  if (limits->lock_timeout > Duration{}) session.lock_timeout(limits->lock_timeout);
  default_timeout_ = limits->statement_timeout;
  if (timeout_ == Duration{}) timeout_ = default_timeout_;
  watch_deadline();
  return {};
}

sql::SqlResult<sql::StatementResult> ServedSession::execute(std::string_view text, std::span<const sql::Parameter> parameters,
                                                            sql::RowSink& rows, Instant arrived) {
  if (abandoned_) return std::unexpected(interrupted_statement());
  const auto scope = statement_crash_scope(text, protocol_);
  arrived_ = arrived;
  statement_ = shown_part(text.substr(std::min(text.find_first_not_of(" \t\r\n"), text.size())));
  statement_at_ = unix_microseconds();
  if (!in_transaction()) transaction_at_ = statement_at_;
  Statements::Run measured{context_.statements, *account_};
  const uint64_t before = rows_examined();
  executing_ = true;
  watch_deadline();
  auto result = admit_and_execute(text, parameters, rows);
  if (!result && is_late() && is_interruption(result.error().error))
    result.error() = {{Code::failed, "the statement has timed out", "allow more time, or try again later", {}}, "57014", {}};
  executing_ = false;
  const uint64_t examined = rows_examined() - before;
  if (result) {
    measured.end({.text = text, .rows = std::max<uint64_t>(result->rows, result->changes), .examined = examined});
  } else {
    measured.end({.text = text, .sqlstate = result.error().sqlstate, .examined = examined});
    context_.statements.add_error(result.error().sqlstate);
    // Rows that cannot be sent to a client that has gone are no fault of the cluster.
    if (!abandoned_) context_.statements.add_if_fault(result.error().error);
  }
  return result;
}

/// A session costs more than a short statement. It is opened after admission, or clients that time out and connect again would
/// keep the gateway busy.
sql::SqlResult<sql::StatementResult> ServedSession::admit_and_execute(std::string_view text,
                                                                      std::span<const sql::Parameter> parameters,
                                                                      sql::RowSink& rows) {
  if (!session_ && timeout_ > Duration{}) {
    context_.sleep(std::chrono::milliseconds{1});  // so that a close behind the request is seen
    if (abandoned_) arrived_ -= timeout_;          // its time has passed in the listener's backlog
  }
  if (auto admitted = pass_.enter(*account_, text, arrived_, timeout_, in_transaction()); !admitted)
    return std::unexpected(admitted.error());
  auto session = open();
  if (abandoned_) session = std::unexpected(interrupted_statement());
  auto result = session ? (*session)->execute(text, parameters, rows) : std::unexpected(session.error());
  pass_.leave(*account_, text, result.has_value());
  return result;
}

void ServedSession::interrupt() {
  pass_.interrupt();
  if (session_) session_->interrupt();
}

void ServedSession::abandon() {
  abandoned_ = true;
  interrupt();
}

void ServedSession::close() {
  session_.reset();
  memory_.resize(0);
  opener_ = nullptr;
}

/// The timer is not reset for each statement: deadlines only rise while the timeout is the same.
void ServedSession::watch_deadline() {
  if (alarm_.pending() || !executing_ || timeout_ == Duration{}) return;
  constexpr Duration again = std::chrono::milliseconds{10};  // an attempt forgets an interrupt that came before it began
  const Duration left = arrived_ + timeout_ - net::Loop::now();
  alarm_.after(left > Duration{} ? left : std::min(again, timeout_), [this] {
    if (is_late()) interrupt();
    watch_deadline();
  });
}

bool ServedSession::is_late() const { return executing_ && timeout_ > Duration{} && net::Loop::now() >= arrived_ + timeout_; }

std::optional<Activity> ServedSession::activity() const {
  if (!account_) return std::nullopt;
  const char* const idle = in_transaction() ? "idle in transaction" : "idle";
  return Activity{.process = id_,
                  .role = account_->role,
                  .user = account_->user,
                  .database = account_->database,
                  .address = who_.address,
                  .state = executing_ ? "active" : idle,
                  .statement = cli::valid_utf8(statement_),
                  .connected_at = connected_at_,
                  .transaction_at = executing_ || in_transaction() ? transaction_at_ : 0,
                  .statement_at = statement_at_,
                  .awaits = waits_for_lock() ? Awaits::row : Awaits::nothing,
                  .protocol = protocol_};
}

}  // namespace ddb::gateway
