#include "pg/definer/cluster_definer.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/overloaded.hpp"
#include "sql/access/password.hpp"
#include "sql/access/rights.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::pg {

Tag ClusterDefiner::define_database(const DatabaseCommand& command, bool alone) {
  if (command.alters) return give_database(command);
  std::string tag = command.creates ? "CREATE DATABASE" : "DROP DATABASE";
  if (!state().surroundings.databases.connect) return refuse("0A000", tag + " is not supported here");
  if (!is_own(alone)) return refuse("25001", tag + " cannot run inside a transaction block");
  if (!command.creates && command.name == state().environment.database)
    return refuse("55006", "cannot drop the currently open database");
  const auto access = state().roles();
  const sql::Role* const role = access ? access->find(state().login_role) : nullptr;
  if (state().login_role != sql::everybody && (role == nullptr || !(role->superuser || role->creates_databases)))
    return refuse("42501", command.creates ? "permission denied to create database" : "must be owner of database " + command.name,
                  "it takes CREATEDB");
  const auto done =
      command.creates ? state().surroundings.databases.create(command.name) : state().surroundings.databases.drop(command.name);
  // Scripts name owners that there are elsewhere.
  const sql::Role* const named = access ? access->find(command.owner) : nullptr;
  const sql::Role* const owner = named == nullptr ? role : named;
  if (done && command.creates && owner != nullptr && !owner->superuser) {
    if (auto owned = own_database(command.name, owner->name); !owned) return std::unexpected(owned.error());
  }
  if (done && !command.creates) {
    const auto of_it = [&](const SessionDefaults& one) { return one.database == command.name; };
    if (auto forgotten = forget_defaults(of_it); !forgotten) return std::unexpected(forgotten.error());
  }
  if (done) return tag;
  if (!command.if_exists || done.error().code != Code::not_found) return std::unexpected(database_error(done.error()));
  notice(Severity::notice, "00000", fmt::format("database \"{}\" does not exist, skipping", command.name));
  return tag;
}

/// Who had it before may do there what he could.
Tag ClusterDefiner::give_database(const DatabaseCommand& command) {
  const auto access = state().roles();
  const sql::Role* const role = access ? access->find(state().login_role) : nullptr;
  if (state().login_role != sql::everybody && (role == nullptr || !role->superuser))
    return refuse("42501", "must be owner of database " + command.name, "a superuser can do it");
  const auto names =
      state().surroundings.databases.names ? state().surroundings.databases.names() : Result<std::vector<std::string>>{};
  if (!names) return std::unexpected(database_error(names.error()));
  if (state().surroundings.databases.names && command.name != state().environment.database &&
      std::ranges::find(*names, command.name) == names->end())
    return refuse("3D000", fmt::format("database \"{}\" does not exist", command.name));
  const sql::Role* const owner = access ? access->find(command.owner) : nullptr;
  const auto owned = owner == nullptr || owner->superuser ? SqlResult<void>{} : own_database(command.name, owner->name);
  return owned ? Tag{"ALTER DATABASE"} : std::unexpected(owned.error());
}

/// Who makes a database may do in it what he likes.
SqlResult<void> ClusterDefiner::own_database(const std::string& name, const std::string& role) {
  const auto made = state().surroundings.databases.connect(name);
  if (!made) return std::unexpected(database_error(made.error()));
  const auto here = state().surroundings.databases.connect(state().environment.database);
  if (!made->open_session && (!here || here->open_session))
    return refuse("0A000", "\"" + name + "\" is the main database", "connect to it");
  const auto session = made->open_session ? made->open_session({}) : state().surroundings.open_session({});
  if (!session) return std::unexpected(sql::to_sql_error(session.error()));
  const auto granted = (*session)->execute("GRANT ALL ON DATABASE " + sql::quote_name(name) + " TO " + sql::quote_name(role) +
                                           " WITH GRANT OPTION");
  return granted ? SqlResult<void>{} : std::unexpected(granted.error());
}

Tag ClusterDefiner::change_access(const AccessCommand& command) {
  const auto access = state().roles();
  // Dumps name the owners that there were elsewhere; where there are none of them it is whoever loads it.
  if (!command.owner.empty() && (!access || access->find(command.owner) == nullptr)) return command.tag;
  const auto done = session().execute(command.sql);
  if (!done) return std::unexpected(done.error());
  const sql::Role* const renamed = access ? access->find(command.renamed) : nullptr;
  if (renamed != nullptr && sql::is_md5_verifier(renamed->verifier))
    notice(Severity::notice, "00000", "MD5 password cleared because of role rename");
  if (command.hashed)
    notice(Severity::warning, "01P01",
           "setting an MD5-encrypted password: whoever has read it can log in by it, so set the password itself soon");
  const auto gone = [&](const SessionDefaults& one) {
    return !one.role.empty() && std::ranges::count(command.dropped, one.role) > 0;
  };
  const auto forgotten = command.dropped.empty() ? SqlResult<void>{} : forget_defaults(gone);
  return forgotten ? Tag{command.tag} : std::unexpected(forgotten.error());
}

Tag ClusterDefiner::define_defaults(DefaultsCommand command) {
  if (command.own_role) command.role = state().environment.user;
  if (state().environment.cluster == nullptr) return refuse("0A000", command.tag + " ... SET is not supported here");
  if (auto may = may_define_defaults(command); !may) return std::unexpected(may.error());
  std::string name;
  std::optional<std::string> value;
  std::visit(Overloaded{[&](const SetCommand& set) { name = set.name, value = set.value; },
                        [&](const ShowCommand& current) { name = current.name, value = state().settings.get(name); },
                        [&](const ResetCommand& reset) { name = reset.name; }},
             command.setting);
  const bool all = sql::equal_nocase(name, "all") && std::holds_alternative<ResetCommand>(command.setting);
  if (!all) {
    Settings tried = state().settings;  // it is to be possible, and to be kept as it would be shown
    if (auto set = value ? tried.begin_with(name, *value) : tried.reset(name); !set) return std::unexpected(set.error());
    if (value) value = tried.get(name);
  }
  const auto changed = change_defaults(*state().environment.cluster, [&](std::vector<SessionDefaults>& known) {
    SessionDefaults& mine = defaults_for(known, command.database, command.role);
    if (all) mine.settings.clear();
    else mine.set(name, value);
  });
  return changed ? Tag{command.tag} : std::unexpected(sql::to_sql_error(changed.error()));
}

/// Of a database or a role that is no more: another of that name begins without.
SqlResult<void> ClusterDefiner::forget_defaults(const std::function<bool(const SessionDefaults&)>& gone) {
  if (state().environment.cluster == nullptr) return {};
  const auto changed =
      change_defaults(*state().environment.cluster, [&](std::vector<SessionDefaults>& known) { std::erase_if(known, gone); });
  return changed ? SqlResult<void>{} : std::unexpected(sql::to_sql_error(changed.error()));
}

/// As PostgreSQL 15: a database's owner is who may create databases here; everybody decides about himself.
SqlResult<void> ClusterDefiner::may_define_defaults(const DefaultsCommand& command) const {
  const auto access = state().roles();
  const sql::Role* const self = access ? access->find(state().login_role) : nullptr;
  if (!command.role.empty() && access && !access->roles.empty() && access->find(command.role) == nullptr)
    return refuse("42704", "role \"" + command.role + "\" does not exist");
  const auto names = command.database.empty() || !state().environment.databases ? Result<std::vector<std::string>>{}
                                                                                : state().environment.databases();
  if (!names) return std::unexpected(sql::to_sql_error(names.error()));
  if (!command.database.empty() && state().environment.databases && std::ranges::find(*names, command.database) == names->end())
    return refuse("3D000", "database \"" + command.database + "\" does not exist");
  const bool superuser = state().login_role == sql::everybody || (self != nullptr && self->superuser);
  const bool own = self != nullptr && self->name == command.role;
  const auto rights =
      self == nullptr ? std::nullopt : sql::Rights::of(*access, state().surroundings.schema()->access, state().login_role);
  const bool owner = command.role.empty() && command.database == state().environment.database && rights &&
                     rights->may_grant(static_cast<sql::Rightset>(sql::Right::create), sql::the_database);
  const bool any =
      self != nullptr && (command.role.empty() ? !command.database.empty() && self->creates_databases : self->creates_roles);
  if (superuser || own || owner || any) return {};
  return refuse("42501", command.role.empty() && !command.database.empty() ? "must be owner of database " + command.database
                                                                           : "permission denied");
}

}  // namespace ddb::pg
