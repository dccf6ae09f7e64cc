#include "pg/session/monitor.hpp"

#include <algorithm>

#include "keeper/space.hpp"

namespace ddb::pg {

Monitor::Monitor(SessionState& state, const SqlConnection& connection, const Transaction& transaction, Notices& notices)
    : state_{state}, connection_{connection}, transaction_{transaction}, notices_{notices} {
  if (state_.surroundings.gateways != nullptr) show_gateways();
  state_.environment.query = [this] { return last_statement_; };
  state_.environment.space = std::bind_front(&Monitor::space_of, this);
}

void Monitor::open_account() {
  connected_at_ = state_.surroundings.unix_microseconds();
  account_.emplace(state_.surroundings.process, gateway::Protocol::postgresql, state_.login_role, state_.environment.user,
                   state_.environment.database, [this] { return awaits() != Awaits::nothing; });
}

Awaits Monitor::awaits() const {
  if (state_.locks.awaited()) return Awaits::advisory;
  if (!state_.locks.blockers().empty()) return Awaits::table;
  return connection_.is_open() && connection_->waits_for_lock() ? Awaits::row : Awaits::nothing;
}

Activity Monitor::activity(bool active) const {
  const char* const idle = !transaction_.in_block()    ? "idle"
                           : transaction_.has_failed() ? "idle in transaction (aborted)"
                                                       : "idle in transaction";
  std::vector<uint32_t> blockers = state_.locks.blockers();
  std::ranges::transform(blockers, blockers.begin(), sql::shown_session);
  return {.process = state_.surroundings.process,
          .role = state_.login_role,
          .user = state_.environment.user,
          .database = state_.environment.database,
          .application = state_.settings.get("application_name").value_or(""),
          .address = state_.login.address,
          .state = active ? "active" : idle,
          .statement = std::string{gateway::shown_part(last_statement_)},
          .connected_at = connected_at_,
          .transaction_at = transaction_.is_open() || active ? state_.environment.transaction_microseconds : 0,
          .statement_at = statement_at_,
          .awaits = awaits(),
          .advisory_lock = state_.locks.awaited() ? state_.locks.awaited()->name : "",
          .blocked_by = std::move(blockers)};
}

void Monitor::begin_statement(const Statement& statement) {
  state_.environment.statement_microseconds = statement_at_ = state_.surroundings.unix_microseconds();
  if (!transaction_.is_open()) state_.environment.transaction_microseconds = statement_at_;
  last_statement_ = statement.text;
  all_clients_.reset();
  all_statements_.reset();
  spaces_.clear();
}

const keeper::MeasuredSpace& Monitor::space_of(const std::string& database) {
  if (spaces_.contains(database)) return *spaces_[database];
  const auto none = std::make_shared<const keeper::MeasuredSpace>();
  const auto space = state_.surroundings.databases.space ? state_.surroundings.databases.space(database) : none;
  if (!space || !(*space)->unmeasured.empty())
    notices_.notice(Severity::warning, "01000",
                    "sizes are too low: " + (space ? "some ranges are on no node that answered" : space.error().message));
  return *(spaces_[database] = space.value_or(none));
}

/// A statement asks the gateways once, however often it reads a view.
void Monitor::show_gateways() {
  gateway::AllGateways& gateways = *state_.surroundings.gateways;
  const auto rows_of = [this](auto answers) {
    warn_of_silence(answers.asked, answers.silent);
    return std::move(answers.rows);
  };
  state_.environment.activity = [this, &gateways, rows_of] {
    if (!all_clients_) all_clients_ = rows_of(gateways.sessions());
    return *all_clients_;
  };
  state_.environment.statements = [this, &gateways, rows_of] {
    if (!all_statements_) all_statements_ = rows_of(gateways.statements());
    return *all_statements_;
  };
  state_.environment.reset_statements = [this, &gateways, rows_of] { all_statements_ = rows_of(gateways.reset_statements()); };
  state_.environment.signal = [this, &gateways](uint32_t process, bool ends) {
    const std::vector<Activity> all = state_.environment.activity();
    const auto session = std::ranges::find(all, process, &Activity::process);
    return session != all.end() && gateways.signal(*session, ends).has_value();
  };
}

void Monitor::warn_of_silence(const Result<void>& asked, const std::vector<std::string>& silent) {
  if (!asked) notices_.notice(Severity::warning, "01000", "other gateways could not be asked: " + asked.error().message);
  for (const std::string& address : silent)
    notices_.notice(Severity::warning, "01000", "no answer from the gateway at " + address + ": what it answered last is used");
}

}  // namespace ddb::pg
