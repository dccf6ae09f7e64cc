#include "pg/session/sql_connection.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "pg/catalog/catalog.hpp"
#include "pg/query/parts.hpp"
#include "pg/type/defaults.hpp"
#include "sql/access/binder.hpp"
#include "sql/access/grants.hpp"
#include "sql/catalog/stored_access.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::pg {

namespace {

/// Settings that the session keeps, as it begins: SET ddb.NAME is its PRAGMA NAME.
struct Kept {
  std::string_view name;
  std::string_view at_first;
};
constexpr std::string_view setting_prefix = "ddb.";
constexpr std::string_view seen_name = "ddb.seen";
constexpr std::array kept_by_session{Kept{"ddb.as_of_system_time", "off"}, Kept{"ddb.migration", ""}, Kept{seen_name, "0"}};

}  // namespace

SqlConnection::SqlConnection(SessionState& state)
    : state_{state}, policies_{state.environment, [this](std::string_view sql) { table_functions_->add_for(sql); }} {}

SqlResult<void> SqlConnection::open() {
  if (session_) return {};
  sql::SessionOptions options;
  options.role = state_.login_role;
  options.policies = &policies_;
  options.fragment_context = &fragment_context_;
  options.batch_mode = [this] { return state_.settings.parsed().batches; };
  if (state_.surroundings.log_ins != nullptr)
    options.audit = state_.surroundings.log_ins->audit_of(state_.login, state_.environment.database);
  options.extend_for = [](sqlite3* db, std::string_view sql) { TableFunctions{db}.add_for(sql); };
  options.table_text = with_typed_defaults;
  options.assign_cascaded = queries::assigned_column;
  options.routines = routines_;
  options.in_read_only_transaction = [this] { return state_.settings.parsed().read_only; };
  options.is_strict = [this] { return state_.settings.strictness().is_on(); };
  options.identities = &state_.identities;
  options.tells_decimals = true;
  options.converts_values = true;
  options.temporary_keys = true;
  options.tells_deadlocks = true;
  options.statement_snapshots = true;
  options.awaits_writers = false;
  options.extend = [this, begun = std::make_shared<bool>()](sqlite3* db) {
    std::function<bool()> has_present_schema;
    if (!std::exchange(*begun, true)) {  // the session's own connection is the first
      table_functions_.emplace(db);
      has_present_schema = [this] { return session_->has_present_schema(); };
    }
    auto added = add_functions(db, &state_.environment);
    if (added) added = wanted_rows_.add_to(db);
    for (const Extension& extension : extensions_)
      if (added) added = extension.add_to(db);
    return added ? add_catalogs(db, &state_.environment, std::move(has_present_schema)) : added;
  };
  options.triggers_run = [this](sql::TriggerPass pass) {
    state_.environment.is_dry_pass = pass == sql::TriggerPass::dry;
    for (const Extension& extension : extensions_) extension.begin_pass(pass);
  };
  auto opened = state_.surroundings.open_session(std::move(options));
  if (!opened) return std::unexpected(sql::to_sql_error(opened.error()));
  session_ = *std::move(opened);
  session_->identify(state_.surroundings.process);
  if (attempt_watcher_ != nullptr) session_->watch_attempts(*attempt_watcher_);
  return {};
}

SqlResult<void> SqlConnection::follow_role(bool in_transaction) {
  if (std::exchange(role_version_, state_.settings.version()) == state_.settings.version()) return {};
  const std::string role = *state_.settings.get("role"), user = *state_.settings.get("session_authorization");
  const bool is_same_user = user == state_.environment.login;
  if (role == role_setting_ && is_same_user) return {};
  auto done = owners_ == 0 ? become(user, role)
                           : refuse("42501", fmt::format("cannot set parameter \"{}\" within security-definer function",
                                                         is_same_user ? "role" : "session_authorization"));
  if (done) return done;
  const bool is_local = in_transaction && owners_ == 0;
  if (!is_same_user) (void)state_.settings.set("session_authorization", state_.environment.login, is_local);
  (void)state_.settings.set("role", role_setting_, is_local);
  return done;
}

/// The session itself checks the role against the one that has logged in.
SqlResult<void> SqlConnection::become(const std::string& session_user, const std::string& role) {
  if (authenticated_.empty()) authenticated_ = state_.environment.login;
  const auto access = state_.roles() ? state_.roles() : std::make_shared<const sql::Access>();
  std::string acting = session_user;
  // Dumps name pg_database_owner for what has no owner. Its place is taken by the role that OWNER TO would give the objects to.
  if (session_user == "pg_database_owner") {
    const auto schema = session_->schema();
    if (!schema) return std::unexpected(sql::to_sql_error(schema.error()));
    const sql::Role* const heir = access->find(sql::database_owner(*sql::access_of(**schema)));
    if (const sql::Role* const own = access->find(state_.login_role); own != nullptr && !own->superuser && own != heir)
      return refuse("42501", "permission denied to set session authorization");
    acting = heir != nullptr && state_.settings.strictness().forbids(sql::Leniency::unknown_owner) ? heir->name : authenticated_;
  }
  const std::string wanted = sql::equal_nocase(role, "none") ? acting : role;
  if (acting != authenticated_) {
    const sql::Role* const own = access->find(state_.login_role);
    if (own != nullptr && !own->superuser && !state_.settings.strictness().allows(sql::Leniency::session_authorization))
      return refuse("42501", "permission denied to set session authorization");
    const auto user = sql::bind_role({acting}, *access, state_.login_role);
    if (const auto may = user ? sql::bind_role({wanted}, *access, *user) : user; !may)
      return std::unexpected(sql::to_sql_error(may.error()));
  }
  const sql::Role* const found = access->find(wanted);
  // Whoever was let in without a role, because nobody has to log in, may name that user all the same.
  const bool self = wanted == authenticated_ && (found == nullptr || wanted != role);
  if (const auto done = session_->execute(self ? "RESET ROLE" : "SET ROLE " + sql::quote_name(wanted)); !done)
    return std::unexpected(done.error());
  state_.environment.login = session_user;
  state_.environment.user = wanted;
  state_.environment.role = found == nullptr || self ? state_.login_role : found->id;
  state_.settings.initialize("is_superuser", is_superuser(state_.environment) ? "on" : "off");
  role_setting_ = role;
  return {};
}

SqlResult<void> SqlConnection::as_owner(uint64_t object, bool was_replica, const std::function<void()>& body) {
  return session_->as_owner(object, [&](uint64_t role) {
    Environment& environment = state_.environment;
    const auto roles = state_.roles();
    const sql::Role* const owner = roles ? roles->find(role) : nullptr;
    const std::string user = std::exchange(environment.user, owner != nullptr ? owner->name : environment.user);
    const uint64_t caller = std::exchange(environment.role, role);
    const auto replica_by = state_.replica_by;
    if (was_replica && !replica_by) state_.replica_by = caller;
    ++owners_;
    body();
    --owners_;
    state_.replica_by = replica_by;
    environment.user = user;
    environment.role = caller;
  });
}

SqlResult<void> SqlConnection::follow_settings() {
  if (told_version_ == state_.settings.version()) return {};
  for (const auto& [name, at_first] : kept_by_session) {
    if (state_.settings.get(name) == told_.try_emplace(name, at_first).first->second) continue;
    if (auto told = tell_session(name); !told) return told;
  }
  told_version_ = state_.settings.version();
  return {};
}

SqlResult<void> SqlConnection::isolate() {
  if (state_.settings.isolation() == isolation_) return {};
  if (!session_->isolation(state_.settings.isolation()))
    return refuse("25001", "SET TRANSACTION ISOLATION LEVEL must be called before any query");
  isolation_ = state_.settings.isolation();
  return {};
}

SqlResult<void> SqlConnection::tell_session(std::string_view name) {
  const std::string wanted = *state_.settings.get(name);
  auto done = session_->execute(fmt::format("PRAGMA {} = {}", name.substr(setting_prefix.size()), sql::quote_text(wanted)));
  if (done) {
    told_[name] = wanted;
    return {};
  }
  done.error().position.reset();
  if (done.error().sqlstate == "HY000") done.error().sqlstate = "22023";
  return std::unexpected(done.error());
}

SqlResult<void> SqlConnection::change_setting(const SetCommand& command, bool in_transaction) {
  const std::string key = sql::to_lower(command.name);
  const auto before = state_.settings.get(key);
  if (auto done = command.value ? state_.settings.set(key, *command.value, command.local) : state_.settings.reset(key); !done)
    return done;
  const auto kept = std::ranges::find(kept_by_session, key, &Kept::name);
  if (in_transaction || kept == kept_by_session.end()) return {};  // an open transaction stays what it is
  auto told = tell_session(kept->name);
  if (!told) (void)state_.settings.set(key, *before);
  return told;
}

SqlResult<void> SqlConnection::learn_seen() {
  FirstColumn seen;
  if (auto done = session_->execute("PRAGMA seen", {}, seen); !done) return std::unexpected(done.error());
  const std::string value = std::to_string(std::get<int64_t>(seen.values.at(0)));
  if (state_.settings.get(seen_name) == value) return {};
  state_.settings.initialize(seen_name, value);
  told_[seen_name] = value;
  return {};
}

}  // namespace ddb::pg
