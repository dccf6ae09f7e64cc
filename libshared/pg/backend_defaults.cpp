// How sessions begin: what ALTER DATABASE and ALTER ROLE ... SET have said.
#include "base/overloaded.hpp"
#include "pg/backend_inside.hpp"
#include "pg/catalog/session_defaults.hpp"
#include "sql/access/rights.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::pg {

/// What the client has asked for itself counts more. A setting that means nothing any more keeps nobody out.
SqlResult<void> Backend::begin_with_defaults(std::vector<std::string>& refused) {
  constexpr std::string_view isolation = "default_transaction_isolation";
  if (!surroundings_.isolation.empty() && !asked_.contains(std::string{isolation})) {
    if (auto set = settings_.begin_with(isolation, surroundings_.isolation); !set) return set;
  }
  if (environment_.cluster == nullptr) return {};
  const auto all = read_defaults(*environment_.cluster);
  if (!all) return std::unexpected(sql::to_sql_error(all.error()));
  for (const auto& [name, value] : settings_of(*all, environment_.database, environment_.user)) {
    if (asked_.contains(sql::to_lower(name))) continue;
    if (const auto set = settings_.begin_with(name, value); !set) refused.push_back(set.error().error.message);
  }
  return {};
}

Backend::Tag Backend::define_defaults(DefaultsCommand command) {
  if (command.own_role) command.role = environment_.user;
  if (environment_.cluster == nullptr) return refuse("0A000", command.tag + " ... SET is not supported here");
  if (auto may = may_define_defaults(command); !may) return std::unexpected(may.error());
  std::string name;
  std::optional<std::string> value;
  std::visit(Overloaded{[&](const SetCommand& set) { name = set.name, value = set.value; },
                        [&](const ShowCommand& current) { name = current.name, value = settings_.get(name); },
                        [&](const ResetCommand& reset) { name = reset.name; }},
             command.setting);
  const bool all = sql::equal_nocase(name, "all") && std::holds_alternative<ResetCommand>(command.setting);
  if (!all) {
    Settings tried = settings_;  // it is to be possible, and to be kept as it would be shown
    if (auto set = value ? tried.begin_with(name, *value) : tried.reset(name); !set) return std::unexpected(set.error());
    if (value) value = tried.get(name);
  }
  const auto changed = change_defaults(*environment_.cluster, [&](std::vector<SessionDefaults>& known) {
    SessionDefaults& mine = defaults_for(known, command.database, command.role);
    if (all) mine.settings.clear();
    else mine.set(name, value);
  });
  return changed ? Tag{command.tag} : std::unexpected(sql::to_sql_error(changed.error()));
}

/// Of a database or a role that is no more: another of that name begins without.
SqlResult<void> Backend::forget_defaults(const std::function<bool(const SessionDefaults&)>& gone) {
  if (environment_.cluster == nullptr) return {};
  const auto changed =
      change_defaults(*environment_.cluster, [&](std::vector<SessionDefaults>& known) { std::erase_if(known, gone); });
  return changed ? SqlResult<void>{} : std::unexpected(sql::to_sql_error(changed.error()));
}

/// As PostgreSQL 15: a database's owner is who may create databases here; everybody decides about himself.
SqlResult<void> Backend::may_define_defaults(const DefaultsCommand& command) const {
  const auto access = surroundings_.access ? surroundings_.access() : nullptr;
  const sql::Role* const self = access ? access->find(role_) : nullptr;
  if (!command.role.empty() && access && !access->roles.empty() && access->find(command.role) == nullptr)
    return refuse("42704", "role \"" + command.role + "\" does not exist");
  const auto names =
      command.database.empty() || !environment_.databases ? Result<std::vector<std::string>>{} : environment_.databases();
  if (!names) return std::unexpected(sql::to_sql_error(names.error()));
  if (!command.database.empty() && environment_.databases && std::ranges::find(*names, command.database) == names->end())
    return refuse("3D000", "database \"" + command.database + "\" does not exist");
  const bool superuser = role_ == sql::everybody || (self != nullptr && self->superuser);
  const bool own = self != nullptr && self->name == command.role;
  const auto rights = self == nullptr ? std::nullopt : sql::Rights::of(*access, surroundings_.schema()->access, role_);
  const bool owner = command.role.empty() && command.database == environment_.database && rights &&
                     rights->may_grant(static_cast<sql::Rightset>(sql::Right::create), sql::the_database);
  const bool any =
      self != nullptr && (command.role.empty() ? !command.database.empty() && self->creates_databases : self->creates_roles);
  if (superuser || own || owner || any) return {};
  return refuse("42501", command.role.empty() && !command.database.empty() ? "must be owner of database " + command.database
                                                                           : "permission denied");
}

}  // namespace ddb::pg
