// What other sessions see of this one, and what it sees of them.
#include <algorithm>

#include "pg/backend_inside.hpp"

namespace ddb::pg {

namespace {

/// The number that ends a tag such as "INSERT 0 3"; zero: there is none.
uint64_t rows_in_tag(std::string_view tag) {
  uint64_t rows = 0;
  for (uint64_t unit = 1; !tag.empty() && sql::is_digit(tag.back()); unit *= 10, tag.remove_suffix(1))
    rows += unit * static_cast<uint64_t>(tag.back() - '0');
  return rows;
}

}  // namespace

Awaits Backend::awaits() const {
  if (locks_.awaited()) return Awaits::advisory;
  if (!locks_.blockers().empty()) return Awaits::table;
  return session_ && session_->waits_for_lock() ? Awaits::row : Awaits::nothing;
}

Activity Backend::activity() const {
  const bool active = running_ || copy_;
  const char* const idle = !block_ ? "idle" : failed_ ? "idle in transaction (aborted)" : "idle in transaction";
  std::vector<uint32_t> blockers = locks_.blockers();
  std::ranges::transform(blockers, blockers.begin(), sql::shown_session);
  return {.process = surroundings_.process,
          .role = role_,
          .user = environment_.user,
          .database = environment_.database,
          .application = settings_.get("application_name").value_or(""),
          .address = newcomer_.address,
          .state = active ? "active" : idle,
          .statement = std::string{gateway::shown_part(last_statement_)},
          .connected_at = connected_at_,
          .transaction_at = block_ || implicit_ || active ? environment_.transaction_microseconds : 0,
          .statement_at = statement_at_,
          .awaits = awaits(),
          .advisory_lock = locks_.awaited() ? locks_.awaited()->name : "",
          .blocked_by = std::move(blockers)};
}

void Backend::begin_statement(const Statement& statement) {
  statement_at_ = surroundings_.unix_microseconds();
  if (!block_ && !implicit_) environment_.transaction_microseconds = statement_at_;
  last_statement_ = statement.text;
  all_clients_.reset();
  all_statements_.reset();
}

Backend::Tag Backend::measure(Statement& statement, std::span<const sql::Parameter> parameters, Rows& rows, bool alone) {
  // What EXECUTE runs comes here by itself.
  if (surroundings_.statements == nullptr || std::holds_alternative<ExecuteCommand>(statement.command))
    return perform(statement, parameters, rows, alone);
  gateway::Statements::Run measured{*surroundings_.statements, *account_};
  const auto so_far = [this] { return session_ ? session_->rows_examined() : 0; };
  const uint64_t before = so_far();
  const Duration timeout = std::chrono::milliseconds{settings_.parsed().statement_timeout};
  auto admitted = admission_.enter(*account_, last_statement_, measured.since(), timeout, block_, implicit_ || locks_.lease());
  if (!admitted) reword(admitted.error(), late_);
  auto tag = admitted ? perform(statement, parameters, rows, alone) : std::unexpected(admitted.error());
  if (admitted) admission_.leave(*account_, last_statement_, tag.has_value());
  const uint64_t examined = std::max(so_far(), before) - before;  // the statement may have replaced the session
  // Not the statement's own text: DEALLOCATE may have ended its life.
  if (tag) measured.end({.text = last_statement_, .rows = rows_in_tag(*tag), .examined = examined});
  else measured.end({.text = last_statement_, .sqlstate = tag.error().sqlstate, .examined = examined});
  return tag;
}

/// A statement asks the gateways once, however often it reads a view.
void Backend::show_gateways() {
  gateway::AllGateways& gateways = *surroundings_.gateways;
  const auto rows_of = [this](auto answers) {
    warn_of_silence(answers.asked, answers.silent);
    return std::move(answers.rows);
  };
  environment_.activity = [this, &gateways, rows_of] {
    if (!all_clients_) all_clients_ = rows_of(gateways.sessions());
    return *all_clients_;
  };
  environment_.statements = [this, &gateways, rows_of] {
    if (!all_statements_) all_statements_ = rows_of(gateways.statements());
    return *all_statements_;
  };
  environment_.reset_statements = [this, &gateways, rows_of] { all_statements_ = rows_of(gateways.reset_statements()); };
  environment_.signal = [this, &gateways](uint32_t process, bool ends) {
    const std::vector<Activity> all = environment_.activity();
    const auto session = std::ranges::find(all, process, &Activity::process);
    return session != all.end() && gateways.signal(*session, ends).has_value();
  };
}

void Backend::warn_of_silence(const Result<void>& asked, const std::vector<std::string>& silent) {
  if (!asked) notice(Severity::warning, "01000", "other gateways could not be asked: " + asked.error().message);
  for (const std::string& address : silent)
    notice(Severity::warning, "01000", "no answer from the gateway at " + address + ": what it answered last is used");
}

}  // namespace ddb::pg
