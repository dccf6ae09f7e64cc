// Roles, as PostgreSQL's catalogs and views have them.
#include <fmt/format.h>

#include <algorithm>

#include "pg/catalog/values.hpp"
#include "sql/catalog/session_defaults.hpp"
#include "sql/parse/password_expiry.hpp"

namespace ddb::pg {

namespace {

using namespace catalog;
using sql::read_defaults, sql::SessionDefaults;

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
  if (!access.roles.empty())  // else they could have no members
    for (const sql::Role& role : sql::predefined_roles()) out.push_back({role_oid(role.id), role});
  if (public_owner(environment) == database_owner) out.push_back({database_owner, {.name = "pg_database_owner"}});
  return out;
}

Datum valid_until(const sql::Role& role) {
  const auto text = sql::password_expiry_text(role.valid_until);
  if (!text) return null;
  return *text;
}

/// Only superusers see verifiers. The views that everybody reads in PostgreSQL have stars.
Datum shown_password(const Rows& out, const sql::Role& role) {
  if (out.relation.name == "pg_roles" || out.relation.name == "pg_user") return "********";
  return only_if(is_superuser(out.environment) && !role.verifier.empty(), role.verifier);
}

/// And pg_authid.
void pg_roles(Rows& out, const Schema&) {
  for (const auto& [oid, role] : shown_roles(out.environment)) {
    out.add("oid, rolname, rolsuper, rolinherit, rolcanlogin", {oid, role.name, role.superuser, role.inherits, role.login});
    out.set("rolcreaterole, rolcreatedb", {role.creates_roles || role.superuser, role.creates_databases || role.superuser});
    out.set("rolreplication, rolbypassrls", {false, role.superuser || role.bypasses_policies});
    out.set("rolconnlimit, rolpassword, rolvaliduntil", {role.connections_max, shown_password(out, role), valid_until(role)});
  }
}

/// And pg_shadow: of those who may log in.
void pg_user(Rows& out, const Schema&) {
  for (const auto& [oid, role] : shown_roles(out.environment))
    if (role.login)
      out.add({role.name, oid, role.creates_databases || role.superuser, role.superuser, false,
               role.superuser || role.bypasses_policies, shown_password(out, role), valid_until(role)});
}

/// Of those who may not.
void pg_group(Rows& out, const Schema&) {
  const std::vector<ShownRole> all = shown_roles(out.environment);
  for (const auto& [oid, role] : all) {
    if (role.login) continue;
    Array members;
    for (const ShownRole& other : all)
      if (std::ranges::any_of(other.role.member_of, [&](const sql::Membership& one) { return role_oid(one.role) == oid; }))
        members.emplace_back(std::to_string(other.oid));
    out.add({role.name, oid, members});
  }
}

void pg_auth_members(Rows& out, const Schema&) {
  for (const sql::Role& role : roles_of(out.environment).roles)
    for (const sql::Membership& one : role.member_of) out.add({role_oid(one.role), role_oid(role.id), owner, one.admin});
}

/// Whether the first has the rights of the second.
bool has_role(const sql::Access& access, uint64_t of, uint64_t role, int depth = 0) {
  const sql::Role* const known = access.find(of);
  if (of == sql::everybody || of == role || (known != nullptr && known->superuser)) return true;
  return known != nullptr && depth < 50 &&
         std::ranges::any_of(
             known->member_of, [&](const sql::Membership& one) { return has_role(access, one.role, role, depth + 1); });
}

void enabled_roles(Rows& out, const Schema&) {
  const sql::Access access = roles_of(out.environment);
  for (const auto& [oid, role] : shown_roles(out.environment))
    if (oid == owner || has_role(access, out.environment.role, role.id)) out.add({role.name});
}

void applicable_roles(Rows& out, const Schema&) {
  const sql::Access access = roles_of(out.environment);
  for (const sql::Role& role : access.roles)
    for (const sql::Membership& one : role.member_of)
      if (const sql::Role* const known = access.find(one.role);
          known != nullptr && has_role(access, out.environment.role, role.id))
        out.add({role.name, known->name, one.admin});
}

void pg_db_role_setting(Rows& out, const Schema&) {
  const Environment& environment = out.environment;
  auto all = environment.cluster == nullptr ? Result<std::vector<SessionDefaults>>{} : read_defaults(*environment.cluster);
  if (all && environment.edit_defaults) environment.edit_defaults(*all);
  auto databases = databases_of(environment);
  databases[""] = 0;
  const sql::Access& access = roles_of(environment);
  for (const SessionDefaults& one : all ? *all : std::vector<SessionDefaults>{}) {
    const sql::Role* const bound = access.find(one.role_id);
    if (one.settings.empty() || (bound == nullptr && one.role_id != sql::everybody)) continue;
    const auto role = one.role.empty() ? 0 : role_number(environment, bound != nullptr ? bound->name : one.role);
    Array settings;
    for (const auto& [name, value] : one.settings) settings.emplace_back(std::string{name}.append("=").append(value));
    if (role && databases.contains(one.database)) out.add({databases.at(one.database), role, settings});
  }
}

}  // namespace

int64_t public_owner(const Environment& environment) {
  return roles_of(environment).find(environment.user) == nullptr ? database_owner : owner;
}

const Catalogs role_catalogs{
    {"pg_roles", pg_roles},
    {"pg_authid", pg_roles},
    {"pg_user", pg_user},
    {"pg_shadow", pg_user},
    {"pg_group", pg_group},
    {"pg_auth_members", pg_auth_members},
    {"pg_db_role_setting", pg_db_role_setting, Catalog::per_statement},
    {"enabled_roles", enabled_roles},
    {"applicable_roles", applicable_roles},
};

std::optional<int64_t> role_number(const Environment& environment, std::string_view name) {
  for (const auto& [oid, role] : shown_roles(environment))
    if (role.name == name) return oid;
  return std::nullopt;
}

}  // namespace ddb::pg
