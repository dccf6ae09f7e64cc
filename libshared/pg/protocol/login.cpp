#include "pg/protocol/login.hpp"

#include <openssl/crypto.h>

#include <algorithm>
#include <array>
#include <utility>

#include "pg/catalog/catalog.hpp"
#include "pg/type/values.hpp"
#include "proto/strict.hpp"
#include "sql/access/scopes.hpp"
#include "sql/catalog/session_defaults.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/schema_text/object_descriptor.hpp"

namespace ddb::pg {

namespace {

constexpr std::string_view binding_suffix = "-PLUS";
constexpr std::string_view mechanism = "SCRAM-SHA-256";

/// Whether the role owns anything in the database, or was granted a right there.
bool can_work_in(const sql::Access& grants, const sql::Rights& rights) {
  const auto is_own = [&](const auto& one) { return rights.acts_as(one.role); };
  return rights.holds(sql::Right::connect, sql::the_database) &&
         (rights.sees(sql::the_database) || std::ranges::any_of(grants.owners, is_own) ||
          std::ranges::any_of(grants.grants, is_own));
}

/// Clients count on these being there.
bool is_usual_database(const std::string& name) { return name == "postgres" || name == "template1"; }

sql::UnknownName if_unknown(const std::string& database, const SessionState& state) {
  if (!is_usual_database(database) && state.settings.strictness().forbids(sql::Leniency::unknown_database))
    return sql::UnknownName::refuse;
  const auto main = state.roles();
  const sql::Role* const role = main ? main->find(state.login_role) : nullptr;
  const bool may_work = role == nullptr || (!role->inherits && !role->member_of.empty()) ||  // after SET ROLE
                        can_work_in(*main, sql::Rights::of_session(main.get(), main, role->id));
  return may_work ? sql::UnknownName::alias : sql::UnknownName::borrow;
}

/// Drivers such as pgx send the parameters of a connection string that they do not know as settings. That of ddb-setup has these.
bool is_socket_option(std::string_view name) {
  return name.starts_with("keepalives") || name == "tcp_user_timeout" || name == "connect_timeout";
}

}  // namespace

void Login::start(const Startup& message) {
  std::vector<std::string> unknown;
  std::vector<std::pair<std::string, std::string>> wanted;
  for (const auto& [name, value] : message.parameters) {
    if (auto valid = check_utf8(name + value); !valid) return output_.say_goodbye("22021", valid.error().error.message);
    if (name == "user") state_.environment.user = value;
    else if (name == "database") state_.environment.database = value;
    else if (name == "replication" && !Settings::is_off(value))
      return output_.say_goodbye("0A000", "replication is not supported");
    else if (name.starts_with("_pq_.")) unknown.push_back(name);
    else if (name != "replication" && name != "options" && !is_socket_option(name)) wanted.emplace_back(name, value);
    if (name != "options") continue;
    auto options = command_line(value);
    if (!options) return turn_away(options.error());
    wanted.insert(wanted.begin(), options->begin(), options->end());
  }
  for (auto one = wanted.begin(); one != wanted.end();) {  // what is said by name, or later, wins
    const bool again =
        std::any_of(one + 1, wanted.end(), [&](const auto& other) { return sql::equal_nocase(other.first, one->first); });
    one = again ? wanted.erase(one) : one + 1;
  }
  if (message.minor > 0 || !unknown.empty()) put_version(output_.bytes(), unknown);
  for (const auto& [name, value] : wanted) {
    if (auto set = state_.settings.begin_with(name, value); !set) return turn_away(set.error());
    asked_.insert(sql::to_lower(name));
  }
  if (state_.environment.user.empty()) return output_.say_goodbye("28000", "no PostgreSQL user name specified in startup packet");
  log_in();
}

/// SE6.
void Login::log_in() {
  state_.environment.login = state_.environment.user;
  if (state_.surroundings.log_ins == nullptr) return welcome(sql::everybody);
  state_.login = state_.surroundings.login_attempt();
  state_.login.role = state_.environment.user;
  const auto known = state_.surroundings.log_ins->recognize(state_.login);
  if (!known) return output_.say_goodbye("28000", known.error().message);
  if (*known) return welcome(**known);
  if (const auto challenge = state_.surroundings.log_ins->hash_challenge(state_.login)) {
    put_md5_challenge(output_.bytes(), challenge->drawn);
    hash_answer_ = challenge->answer;
    output_.flush();
    return;
  }
  const std::string binding = std::string{mechanism}.append(binding_suffix);
  const std::array<std::string_view, 2> mechanisms{binding, mechanism};
  put_sasl(output_.bytes(), state_.login.binding.empty() ? std::span{mechanisms}.subspan(1) : std::span{mechanisms});
  scram_.emplace(state_.surroundings.log_ins->challenge(state_.login));
  output_.flush();
}

/// First the mechanism, a length, and SCRAM's message; then its second one as it is.
void Login::prove(const PasswordMessage& message) {
  if (const auto wanted = std::exchange(hash_answer_, std::nullopt)) {
    const std::string_view said = std::string_view{message.bytes}.substr(0, message.bytes.find('\0'));
    const bool right = said.size() == wanted->size() && CRYPTO_memcmp(said.data(), wanted->data(), said.size()) == 0;
    return let_in(right ? Result<std::string>{} : ddb::fail(Code::refused, "the password is not right"));
  }
  if (!scram_) return output_.say_goodbye("08P01", "no password was asked for");
  if (!scram_begun_) {
    const size_t end = message.bytes.find('\0');
    const std::string_view name = std::string_view{message.bytes}.substr(0, end);
    const bool binds = name.ends_with(binding_suffix);
    const bool known =
        name == mechanism || (binds && name.size() == mechanism.size() + binding_suffix.size() && !state_.login.binding.empty());
    if (end == Bytes::npos || message.bytes.size() < end + 5 || !known)
      return output_.say_goodbye("08P01", "client selected an invalid SASL authentication mechanism");
    const auto answer = scram_->first(std::string_view{message.bytes}.substr(end + 5), binds);
    if (!answer) return output_.say_goodbye("08P01", answer.error().message);
    scram_begun_ = true;
    put_sasl_data(output_.bytes(), false, *answer);
    output_.flush();
    return;
  }
  const auto proof = scram_->last(message.bytes);
  if (!proof && proof.error().code == Code::bad_data) return output_.say_goodbye("08P01", proof.error().message);
  scram_.reset();
  let_in(proof);
}

/// `proof`: what SCRAM has the server say to the client in turn; empty: nothing.
void Login::let_in(const Result<std::string>& proof) {
  const auto role = state_.surroundings.log_ins->finish(state_.login, proof);
  if (!role) return output_.say_goodbye("28P01", role.error().message);
  if (!proof->empty()) put_sasl_data(output_.bytes(), true, *proof);
  welcome(*role);
}

void Login::welcome(uint64_t role) {
  if (gateway::LogIns* const log_ins = state_.surroundings.log_ins) {
    auto memory = log_ins->admit_session(state_.login, role, state_.surroundings.process);
    if (!memory) return output_.say_goodbye("53300", memory.error().message, memory.error().hint);
    memory_ = *std::move(memory);
  }
  state_.login_role = state_.environment.role = role;
  welcomed_ = true;
  if (state_.environment.database.empty()) state_.environment.database = state_.environment.user;
  std::vector<std::string> refused;
  if (const auto begun = begin_with_defaults(refused); !begun) return turn_away(begun.error());
  const auto is_new = connect_to(state_.environment.database);
  if (!is_new) return turn_away(is_new.error());
  const sql::Rights rights = sql::Rights::of_session(state_.roles().get(), state_.surroundings.schema()->access, role);
  if (const auto may = sql::check_connect(rights, state_.environment.database); !may) return turn_away(may.error());
  monitor_.open_account();
  state_.settings.initialize("ddb.client_address", state_.login.address);
  state_.settings.initialize("session_authorization", state_.environment.user);
  if (!is_superuser(state_.environment)) state_.settings.initialize("is_superuser", "off");
  put_authentication_ok(output_.bytes());
  (void)state_.settings.take_changes();
  for (const auto& [name, value] : state_.settings.reported()) put_parameter_status(output_.bytes(), name, value);
  put_key(output_.bytes(), state_.surroundings.process, state_.surroundings.secret);
  for (std::string& why : refused) output_.notice(Severity::warning, "01000", std::move(why));
  if (*is_new) {
    output_.notice(Severity::warning, "01000",
                   "database \"" + state_.environment.database +
                       "\" was never created: this is the main one, which goes by that name from now on");
  }
  ready_ = true;
}

/// What the client has asked for itself counts more. A setting that means nothing any more keeps nobody out.
SqlResult<void> Login::begin_with_defaults(std::vector<std::string>& refused) {
  constexpr std::string_view isolation = "default_transaction_isolation";
  if (!state_.surroundings.isolation.empty() && !asked_.contains(std::string{isolation})) {
    if (auto set = state_.settings.begin_with(isolation, state_.surroundings.isolation); !set) return set;
  }
  if (state_.environment.cluster == nullptr) return {};
  const auto is_strict =
      asked_.contains("ddb.strict") ? Result<bool>{false} : proto::is_strict_cluster(*state_.environment.cluster);
  if (!is_strict) return std::unexpected(sql::to_sql_error(is_strict.error()));
  if (auto set = *is_strict ? state_.settings.begin_with("ddb.strict", "on") : SqlResult<void>{}; !set) return set;
  const auto role = sql::DefaultsRole::named(state_.environment.user, state_.roles().get());
  const auto all = sql::read_defaults(*state_.environment.cluster, role);
  if (!all) return std::unexpected(sql::to_sql_error(all.error()));
  for (const auto& [name, value] : settings_of(*all, state_.environment.database, role)) {
    if (asked_.contains(sql::to_lower(name))) continue;
    if (const auto set = state_.settings.begin_with(name, value); !set) refused.push_back(set.error().error.message);
    if (sql::same_name(name, "session_replication_role") && value == "replica")
      state_.replica_by = sql::everybody;  // a superuser has said so
  }
  return {};
}

/// True: the name is a new one for the main database.
SqlResult<bool> Login::connect_to(const std::string& name) {
  if (!state_.surroundings.databases.connect) return false;
  auto connected = state_.surroundings.databases.connect(name, if_unknown(name, state_));
  if (!connected) return std::unexpected(database_error(std::move(connected.error())));
  if (connected->is_new && !is_usual_database(name)) state_.settings.strictness().note(sql::Leniency::unknown_database);
  if (connected->open_session) {
    state_.surroundings.open_session = std::move(connected->open_session);
    state_.surroundings.schema = std::move(connected->schema);
    state_.surroundings.locks = std::move(connected->locks);
    state_.locks = AdvisoryLocks{state_.surroundings.locks, state_.surroundings.process};
  }
  if (const auto schema = state_.surroundings.schema(); const auto* const locale = default_collation(*schema))
    state_.settings.initialize("lc_collate", locale->lc_collate), state_.settings.initialize("lc_ctype", locale->lc_ctype);
  return connected->is_new;
}

}  // namespace ddb::pg
