#include "pg/definer/cluster_definer.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/overloaded.hpp"
#include "pg/define/names.hpp"
#include "sql/access/password.hpp"
#include "sql/access/rights.hpp"

namespace ddb::pg {

namespace {

template <class Value>
Value of_database(Result<Value> result) {
  if (!result) stop(database_error(result.error()));
  return *std::move(result);
}

}  // namespace

std::string ClusterDefiner::define_database(const DatabaseCommand& command, bool alone) {
  if (command.alters) return give_database(command);
  std::string tag = command.creates ? "CREATE DATABASE" : "DROP DATABASE";
  if (!state().surroundings.databases.connect) stop("0A000", tag + " is not supported here");
  if (!is_own(alone)) stop("25001", tag + " cannot run inside a transaction block");
  if (!command.creates && command.name == state().environment.database) stop("55006", "cannot drop the currently open database");
  const auto access = state().roles();
  const sql::Role* const role = login_role(access);
  if (!is_superuser() && (role == nullptr || !role->creates_databases))
    stop("42501", command.creates ? "permission denied to create database" : "must be owner of database " + command.name,
         "it takes CREATEDB");
  const DatabaseRoom& databases = state().surroundings.databases;
  if (const auto done = command.creates ? databases.create(command.name) : databases.drop(command.name); !done) {
    if (!command.if_exists || done.error().code != Code::not_found) stop(database_error(done.error()));
    return skip(true, "3D000", is_missing("database", command.name)), tag;
  }
  // Scripts name owners that there are elsewhere.
  const sql::Role* const named = access ? access->find(command.owner) : nullptr;
  const sql::Role* const owner = named == nullptr ? role : named;
  if (!command.creates) forget_defaults([&](const SessionDefaults& one) { return one.database == command.name; });
  else if (owner != nullptr && !owner->superuser) own_database(command.name, owner->name);
  return tag;
}

void ClusterDefiner::check_exists(const std::string& database) const {
  const auto& names = state().surroundings.databases.names;
  if (names && std::ranges::count(of_database(names()), database) == 0) stop("3D000", is_missing("database", database));
}

/// Who had it before may do there what he could.
std::string ClusterDefiner::give_database(const DatabaseCommand& command) {
  if (!is_superuser()) stop("42501", "must be owner of database " + command.name, "a superuser can do it");
  if (command.name != state().environment.database) check_exists(command.name);
  const auto access = state().roles();
  const sql::Role* const owner = access ? access->find(command.owner) : nullptr;
  if (owner != nullptr && !owner->superuser) own_database(command.name, owner->name);
  return "ALTER DATABASE";
}

/// Who makes a database may do in it what he likes.
void ClusterDefiner::own_database(const std::string& name, const std::string& role) {
  const Connected made = of_database(state().surroundings.databases.connect(name));
  const auto here = state().surroundings.databases.connect(state().environment.database);
  if (!made.open_session && (!here || here->open_session))
    stop("0A000", "\"" + name + "\" is the main database", "connect to it");
  const auto session = must(made.open_session ? made.open_session({}) : state().surroundings.open_session({}));
  must(session->execute(
      fmt::format("GRANT ALL ON DATABASE {} TO {} WITH GRANT OPTION", sql::quote_name(name), sql::quote_name(role))));
}

std::string ClusterDefiner::change_access(const AccessCommand& command) {
  const auto access = state().roles();
  // Dumps name the owners that there were elsewhere; where there are none of them it is whoever loads it.
  if (!command.owner.empty() && (!access || access->find(command.owner) == nullptr)) return command.tag;
  must(session().execute(command.sql));
  const sql::Role* const renamed = access ? access->find(command.renamed) : nullptr;
  if (renamed != nullptr && sql::is_md5_verifier(renamed->verifier)) notice("MD5 password cleared because of role rename");
  if (command.hashed)
    notice(Severity::warning, "01P01",
           "setting an MD5-encrypted password: whoever has read it can log in by it, so set the password itself soon");
  if (command.dropped.empty()) return command.tag;
  const auto forget = [this, dropped = command.dropped] {
    const auto left = state().roles();
    forget_defaults([&](const SessionDefaults& one) {
      return !one.role.empty() && std::ranges::count(dropped, one.role) > 0 && (!left || left->find(one.role) == nullptr);
    });
  };
  forget();
  if (transaction().is_open()) after_commit([forget] { (void)define::caught(forget); });  // a role may go only then
  return command.tag;
}

std::string ClusterDefiner::define_defaults(DefaultsCommand command) {
  if (command.own_role) command.role = state().environment.user;
  if (state().environment.cluster == nullptr) stop("0A000", command.tag + " ... SET is not supported here");
  may_define_defaults(command);
  std::string name;
  std::optional<std::string> value;
  std::visit(Overloaded{[&](const SetCommand& set) { name = set.name, value = set.value; },
                        [&](const ShowCommand& current) { name = current.name, value = state().settings.get(name); },
                        [&](const ResetCommand& reset) { name = reset.name; }},
             command.setting);
  const bool all = sql::equal_nocase(name, "all") && std::holds_alternative<ResetCommand>(command.setting);
  if (!all) {
    Settings tried = state().settings;  // it is to be possible, and to be kept as it would be shown
    must(value ? tried.begin_with(name, *value) : tried.reset(name));
    if (value) value = tried.get(name);
  }
  edit_defaults([&](std::vector<SessionDefaults>& known) {
    SessionDefaults& mine = defaults_for(known, command.database, command.role);
    if (all) mine.settings.clear();
    else mine.set(name, value);
  });
  return command.tag;
}

void ClusterDefiner::edit_defaults(const std::function<void(std::vector<SessionDefaults>&)>& change) {
  must(change_defaults(*state().environment.cluster, change));
}

/// Of a database or a role that is no more: another of that name begins without.
void ClusterDefiner::forget_defaults(const std::function<bool(const SessionDefaults&)>& gone) {
  if (state().environment.cluster != nullptr)
    edit_defaults([&](std::vector<SessionDefaults>& known) { std::erase_if(known, gone); });
}

/// As PostgreSQL 15: a database's owner is who may create databases here; everybody decides about himself.
void ClusterDefiner::may_define_defaults(const DefaultsCommand& command) const {
  const auto access = state().roles();
  const sql::Role* const self = login_role(access);
  if (!command.role.empty() && access && !access->roles.empty() && access->find(command.role) == nullptr)
    stop("42704", is_missing("role", command.role));
  if (!command.database.empty()) check_exists(command.database);
  const bool own = self != nullptr && self->name == command.role;
  const auto rights =
      self == nullptr ? std::nullopt : sql::Rights::of(*access, state().surroundings.schema()->access, state().login_role);
  const bool owner = command.role.empty() && command.database == state().environment.database && rights &&
                     rights->may_grant(static_cast<sql::Rightset>(sql::Right::create), sql::the_database);
  const bool any =
      self != nullptr && (command.role.empty() ? !command.database.empty() && self->creates_databases : self->creates_roles);
  if (is_superuser() || own || owner || any) return;
  stop("42501",
       command.role.empty() && !command.database.empty() ? "must be owner of database " + command.database : "permission denied");
}

}  // namespace ddb::pg
