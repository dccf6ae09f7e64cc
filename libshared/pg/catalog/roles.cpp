// Roles, as PostgreSQL's catalogs and views have them.
#include <fmt/chrono.h>

#include <algorithm>
#include <array>
#include <string>

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/named_rows.hpp"
#include "pg/catalog/session_defaults.hpp"
#include "pg/catalog/values.hpp"
#include "pg/type/array.hpp"

namespace ddb::pg {

namespace {

using codec::Value;
using namespace catalog;
using Rows = std::vector<CatalogRow>;

struct ShownRole {
  int64_t oid;
  sql::Role role;
};

/// Whoever is let in without a role may do everything, and is one to the catalogs. Else what has no owner is shown as the database
/// owner's: pg_dump needs a role for every owner, and leaves those of PostgreSQL itself out of a dump.
std::vector<ShownRole> shown_roles(const Environment& environment) {
  std::vector<ShownRole> out;
  const sql::Access& access = roles_of(environment);
  if (public_owner(environment) == database_owner)
    out.push_back({owner, {.name = environment.user, .login = true, .superuser = true}});
  else out.push_back({owner, {.name = "pg_database_owner"}});
  for (const sql::Role& role : access.roles) out.push_back({role_oid(role.id), role});
  if (public_owner(environment) == database_owner) out.push_back({database_owner, {.name = "pg_database_owner"}});
  return out;
}

Value valid_until(const sql::Role& role) {
  if (role.valid_until == 0) return null();
  return text(fmt::format("{:%Y-%m-%d %H:%M:%S}+00", fmt::gmtime(static_cast<std::time_t>(role.valid_until))));
}

constexpr std::string_view hidden_password = "********";

/// pg_roles and pg_authid, where a password is nothing that anybody may see.
Rows rows_of_roles(const Environment& environment, std::string_view relation, const Value& password) {
  NamedRows out{relation};
  for (const auto& [oid, role] : shown_roles(environment)) {
    out.add({{"oid", number(oid)},
             {"rolname", text(role.name)},
             {"rolsuper", boolean(role.superuser)},
             {"rolinherit", boolean(role.inherits)},
             {"rolcreaterole", boolean(role.creates_roles || role.superuser)},
             {"rolcreatedb", boolean(role.creates_databases || role.superuser)},
             {"rolcanlogin", boolean(role.login)},
             {"rolreplication", boolean(false)},
             {"rolbypassrls", boolean(role.superuser || role.bypasses_policies)},
             {"rolconnlimit", number(role.connections_max)},
             {"rolpassword", password},
             {"rolvaliduntil", valid_until(role)}});
  }
  return out.take();
}
Rows pg_roles(const Environment& environment, const sql::Schema&, sqlite3*) {
  return rows_of_roles(environment, "pg_roles", text(hidden_password));
}
Rows pg_authid(const Environment& environment, const sql::Schema&, sqlite3*) {
  return rows_of_roles(environment, "pg_authid", null());
}

/// pg_user and pg_shadow: of those who may log in.
Rows rows_of_users(const Environment& environment, const Value& password) {
  Rows out;
  for (const auto& [oid, role] : shown_roles(environment))
    if (role.login)
      out.push_back({text(role.name), number(oid), boolean(role.creates_databases || role.superuser), boolean(role.superuser),
                     boolean(false), boolean(role.superuser || role.bypasses_policies), password, valid_until(role), null()});
  return out;
}
Rows pg_user(const Environment& environment, const sql::Schema&, sqlite3*) {
  return rows_of_users(environment, text(hidden_password));
}
Rows pg_shadow(const Environment& environment, const sql::Schema&, sqlite3*) { return rows_of_users(environment, null()); }

/// Of those who may not.
Rows pg_group(const Environment& environment, const sql::Schema&, sqlite3*) {
  Rows out;
  const std::vector<ShownRole> all = shown_roles(environment);
  for (const auto& [oid, role] : all) {
    if (role.login) continue;
    Array members;
    for (const ShownRole& other : all)
      if (std::ranges::any_of(other.role.member_of, [&](const sql::Membership& one) { return role_oid(one.role) == oid; }))
        members.emplace_back(std::to_string(other.oid));
    out.push_back({text(role.name), number(oid), text(array_text(members))});
  }
  return out;
}

Rows pg_auth_members(const Environment& environment, const sql::Schema&, sqlite3*) {
  Rows out;
  for (const sql::Role& role : roles_of(environment).roles)
    for (const sql::Membership& one : role.member_of)
      out.push_back({number(role_oid(one.role)), number(role_oid(role.id)), number(owner), boolean(one.admin)});
  return out;
}

/// Whether the first has the rights of the second.
bool has_role(const sql::Access& access, uint64_t of, uint64_t role, int depth = 0) {
  const sql::Role* const known = access.find(of);
  if (of == sql::everybody || of == role || (known != nullptr && known->superuser)) return true;
  return known != nullptr && depth < 50 &&
         std::ranges::any_of(
             known->member_of, [&](const sql::Membership& one) { return has_role(access, one.role, role, depth + 1); });
}

Rows enabled_roles(const Environment& environment, const sql::Schema&, sqlite3*) {
  Rows out;
  const sql::Access access = roles_of(environment);
  for (const auto& [oid, role] : shown_roles(environment))
    if (oid == owner || has_role(access, environment.role, role.id)) out.push_back({text(role.name)});
  return out;
}

Rows applicable_roles(const Environment& environment, const sql::Schema&, sqlite3*) {
  Rows out;
  const sql::Access access = roles_of(environment);
  for (const sql::Role& role : access.roles)
    for (const sql::Membership& one : role.member_of)
      if (const sql::Role* const known = access.find(one.role); known != nullptr && has_role(access, environment.role, role.id))
        out.push_back({text(role.name), text(known->name), text(one.admin ? "YES" : "NO")});
  return out;
}

Rows pg_db_role_setting(const Environment& environment, const sql::Schema&, sqlite3*) {
  Rows out;
  const auto all = environment.cluster == nullptr ? Result<std::vector<SessionDefaults>>{} : read_defaults(*environment.cluster);
  const auto databases = databases_of(environment);
  const std::vector<ShownRole> roles = shown_roles(environment);
  for (const SessionDefaults& one : all ? *all : std::vector<SessionDefaults>{}) {
    const auto database = databases.find(one.database);
    const auto role = std::ranges::find(roles, one.role, [](const ShownRole& shown) { return shown.role.name; });
    if ((database == databases.end() && !one.database.empty()) || (role == roles.end() && !one.role.empty())) continue;
    Array settings;
    for (const auto& [name, value] : one.settings) settings.emplace_back(std::string{name}.append("=").append(value));
    out.push_back({number(one.database.empty() ? 0 : database->second), number(one.role.empty() ? 0 : role->oid),
                   text(array_text(settings))});
  }
  return out;
}

}  // namespace

int64_t public_owner(const Environment& environment) {
  return roles_of(environment).find(environment.user) == nullptr ? database_owner : owner;
}

std::span<const CatalogTable> role_catalogs() {
  static constexpr std::array tables{
      CatalogTable{"pg_roles", pg_roles},
      CatalogTable{"pg_authid", pg_authid},
      CatalogTable{"pg_user", pg_user},
      CatalogTable{"pg_shadow", pg_shadow},
      CatalogTable{"pg_group", pg_group},
      CatalogTable{"pg_auth_members", pg_auth_members},
      CatalogTable{"pg_default_acl", pg_default_acl},
      CatalogTable{"pg_db_role_setting", pg_db_role_setting},
      CatalogTable{"information_schema.enabled_roles", enabled_roles},
      CatalogTable{"information_schema.applicable_roles", applicable_roles},
  };
  return tables;
}

std::optional<int64_t> role_number(const Environment& environment, std::string_view name) {
  for (const auto& [oid, role] : shown_roles(environment))
    if (role.name == name) return oid;
  return std::nullopt;
}

}  // namespace ddb::pg
