#include "move/roles.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "sql/parse/access.hpp"

namespace ddb::move {

namespace {

struct RoleFacts {
  std::string options{};                    // of CREATE ROLE, without the password
  std::string password{};                   // its hash; empty: none, or hidden
  std::map<std::string, bool> member_of{};  // true: WITH ADMIN OPTION
};
using RolesByName = std::map<std::string, RoleFacts>;

/// Since version 16, CREATEROLE reaches only roles that its holder administers, and each membership has its own INHERIT and SET.
bool has_finer_roles(const Connection& side) { return !side.is_ddb() && side.version() >= 160000; }

RolesByName read_roles(Connection& side) {
  RolesByName roles;
  for (const auto& row : side.query(fmt::format(R"(
      SELECT rolname, concat_ws(' ', CASE WHEN rolsuper THEN 'SUPERUSER' END, CASE WHEN NOT rolinherit THEN 'NOINHERIT' END,
        CASE WHEN rolcreaterole AND (rolsuper OR {}) THEN 'CREATEROLE' END, CASE WHEN rolcreatedb THEN 'CREATEDB' END,
        CASE WHEN rolcanlogin THEN 'LOGIN' ELSE 'NOLOGIN' END, CASE WHEN rolbypassrls THEN 'BYPASSRLS' END,
        'CONNECTION LIMIT ' || nullif(rolconnlimit, -1), 'VALID UNTIL ' || quote_literal(nullif(rolvaliduntil, 'infinity')))
      FROM pg_roles WHERE rolname !~ '^pg_')",
                                                !has_finer_roles(side))))
    roles[row[0]].options = row[1];
  // read_findings() says if they are hidden.
  (void)refusal_of([&] {
    for (const auto& row : side.query("SELECT rolname, rolpassword FROM pg_authid WHERE rolpassword <> '********'"))
      roles[row[0]].password = row[1];
  });
  return roles;
}

std::string grant_of(const std::string& role, const std::string& member, bool is_admin) {
  return fmt::format("GRANT {} TO {}{}", quote_name(role), quote_name(member), is_admin ? " WITH ADMIN OPTION" : "");
}

/// What a member has by all its grants of one role.
struct Membership {
  std::string member{}, group{};
  bool is_admin = false;
  bool may_set = false;          // it may SET ROLE to the group
  bool inherits = false;         // it has the group's rights without that
  bool member_inherits = false;  // the attribute of the role, which in ddb decides that for all its memberships
  bool is_restricted = false;    // a restrictive policy applies to the group
};

std::vector<Membership> read_memberships(Connection& side) {
  constexpr const char* is_restricted =
      "EXISTS (SELECT FROM pg_policy, unnest(polroles) named WHERE NOT polpermissive AND pg_has_role(r.oid, nullif(named, 0), "
      "'USAGE'))";
  std::vector<Membership> memberships;
  for (const auto& row :
       side.query(fmt::format(R"(
      SELECT m.rolname, r.rolname, bool_or(admin_option), {}, m.rolinherit, {}
      FROM pg_auth_members JOIN pg_roles m ON m.oid = member JOIN pg_roles r ON r.oid = roleid
      WHERE m.rolname <> 'pg_monitor' OR r.rolname NOT IN ('pg_read_all_settings', 'pg_read_all_stats', 'pg_stat_scan_tables')
      GROUP BY m.rolname, m.rolinherit, r.rolname, r.oid ORDER BY 1, 2)",
                              has_finer_roles(side) ? "bool_or(set_option), bool_or(inherit_option)" : "true, m.rolinherit",
                              side.is_ddb() ? "false" : is_restricted)))
    memberships.push_back({row[0], row[1], row[2] == "t", row[3] == "t", row[4] == "t", row[5] == "t", row[6] == "t"});
  return memberships;
}

/// Why ddb cannot have this membership, or would give more by it; nullptr: it moves.
const char* obstacle_to(const Membership& one) {
  if (one.member.starts_with("pg_")) return "since a predefined role cannot be a member in ddb";
  if (one.group.starts_with("pg_") && std::ranges::count(sql::predefined_roles(), one.group, &sql::Role::name) == 0)
    return "which ddb lacks";
  if (!one.may_set) return "since ddb lacks WITH SET FALSE";
  return !one.inherits && one.member_inherits ? "since ddb lacks WITH INHERIT FALSE for a role that has INHERIT" : nullptr;
}

/// A role that loses a group's rights also escapes the group's restrictive policies, so it might see more rows.
void add_memberships(Connection& postgres, RolesByName& roles, std::vector<Finding>& findings) {
  for (const Membership& one : read_memberships(postgres)) {
    const char* const obstacle = obstacle_to(one);
    const std::string object = "role " + one.member;
    if (obstacle == nullptr) roles[one.member].member_of[one.group] = one.is_admin;
    if (one.inherits && one.is_restricted && (obstacle != nullptr || !one.member_inherits))
      findings.push_back({"fails", object,
                          fmt::format("cannot inherit from {} in ddb, and would escape its restrictive policies", one.group),
                          "give the role INHERIT and that membership SET TRUE, or revoke it"});
    else if (obstacle != nullptr)
      findings.push_back({"differs", object, fmt::format("loses its membership in {}, {}", one.group, obstacle),
                          "grant it the rights that it needs in ddb"});
    else if (one.inherits != one.member_inherits)
      findings.push_back({"differs", object,
                          fmt::format("has NOINHERIT, so in ddb it gets the rights of {} only by SET ROLE", one.group),
                          "give it INHERIT there, if that suits all its memberships"});
  }
}

/// The other attributes and grants of which ddb keeps less.
void add_lost_rights(Connection& postgres, std::vector<Finding>& findings) {
  constexpr const char* of_parameters = R"(
      UNION ALL SELECT 'parameter ' || parname, 'loses its grants', 'have a superuser store its value by ALTER ROLE' FROM pg_parameter_acl)";
  for (const auto& row :
       postgres.query(fmt::format(R"(
      WITH granted AS (
        SELECT object, owner, grantor, grantee, privilege_type FROM (
          SELECT 'relation ' || oid::regclass, relowner, relacl FROM pg_class
          UNION ALL SELECT 'relation ' || c.oid::regclass, relowner, attacl FROM pg_class c JOIN pg_attribute ON attrelid = c.oid
          UNION ALL SELECT 'function ' || oid::regprocedure, proowner, proacl FROM pg_proc
          UNION ALL SELECT 'schema ' || oid::regnamespace, nspowner, nspacl FROM pg_namespace
          UNION ALL SELECT 'the database', datdba, datacl FROM pg_database WHERE datname = current_database()
        ) listed (object, owner, acl), aclexplode(acl))
      SELECT 'role ' || rolname, 'loses CREATEROLE, which in ddb reaches all roles but superusers', 'give it there, if that is safe'
      FROM pg_roles WHERE rolcreaterole AND NOT rolsuper AND {}
      UNION ALL SELECT 'role ' || rolname, 'loses REPLICATION', 'ddb-changes and ddb-backup need keys of the cluster instead'
      FROM pg_roles WHERE rolreplication AND NOT rolsuper
      UNION ALL SELECT DISTINCT 'role ' || coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC'), 'loses the right MAINTAIN',
        'run REFRESH and REINDEX as the owner' FROM granted WHERE privilege_type = 'MAINTAIN' AND grantee <> owner
      UNION ALL SELECT DISTINCT object, format('has rights that %s has passed on, and its owner becomes their grantor', grantor::regrole),
        'revoke them from each role, since CASCADE will not reach them' FROM granted WHERE grantor <> owner {}
      ORDER BY 1, 2)",
                                  has_finer_roles(postgres), postgres.version() >= 150000 ? of_parameters : "")))
    findings.push_back({"differs", row[0], row[1], row[2]});
}

void compare_role(const std::string& name, const RoleFacts& wanted, const RoleFacts& present, std::vector<Finding>& findings) {
  const auto differs = [&](const std::string& how, const std::string& remedy) {
    findings.push_back({"differs", "role " + name, "exists in ddb, " + how, remedy});
  };
  if (wanted.options != present.options)
    differs(fmt::format("with {} instead of {}", present.options, wanted.options), "alter it there");
  if (!wanted.password.empty() && wanted.password != present.password) differs("and may have another password", "set it there");
  for (const auto& [role, is_admin] : wanted.member_of) {
    const auto found = present.member_of.find(role);
    if (found == present.member_of.end() || found->second != is_admin)
      differs("without this membership in " + role, grant_of(role, name, is_admin));
  }
  for (const auto& [role, is_admin] : present.member_of)
    if (!wanted.member_of.contains(role)) differs("and is a member of " + role, "revoke that, unless another database needs it");
}

/// Grants come first, so that the move's own role keeps its access. A session without ddb.strict has USAGE on schemas, and by CREATE on
/// the database also CREATE on public, until these are revoked.
void add_database_rights(Connection& postgres, const std::string& database, std::vector<Step>& steps) {
  for (const auto& row : postgres.query(fmt::format(R"(
      WITH here AS (SELECT *, quote_ident({}) AS name FROM pg_database WHERE datname = current_database())
      SELECT format('ALTER DATABASE %s OWNER TO %s', name, datdba::regrole) FROM here
      UNION ALL SELECT format('ALTER DATABASE %s CONNECTION LIMIT %s', name, datconnlimit) FROM here WHERE datconnlimit >= 0
      UNION ALL SELECT format('GRANT %s ON DATABASE %s TO %s%s', privilege_type, name, coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC'),
        CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END) FROM here, aclexplode(datacl) WHERE grantee <> datdba
      UNION ALL SELECT format('REVOKE %s ON DATABASE %s FROM PUBLIC', usual, name) FROM here, unnest(ARRAY['CONNECT', 'TEMPORARY']) usual
      WHERE NOT has_database_privilege('public', oid, usual)
      UNION ALL SELECT format('REVOKE %s ON SCHEMA %I FROM PUBLIC', usual, nspname)
      FROM pg_namespace, (SELECT 'USAGE' UNION ALL SELECT 'CREATE') rights (usual)
      WHERE nspname !~ '^pg_' AND nspname NOT IN ('information_schema', 'ddb_move') AND (usual = 'USAGE' OR nspname = 'public')
        AND NOT has_schema_privilege('public', oid, usual)
      ORDER BY 1)",
                                                    quote_text(database))))
    steps.push_back({Stage::settings, row[0]});
}

}  // namespace

std::set<std::string> present_roles(Connection& ddb) {
  std::set<std::string> names;
  for (const auto& row : ddb.query("SELECT rolname FROM pg_roles UNION SELECT current_user")) names.insert(row[0]);
  return names;
}

std::vector<Step> role_steps(Connection& postgres, Connection& ddb, std::vector<Finding>& findings) {
  const std::set<std::string> names = present_roles(ddb);
  RolesByName present = read_roles(ddb), wanted = read_roles(postgres);
  for (const Membership& one : read_memberships(ddb)) present[one.member].member_of[one.group] = one.is_admin;
  add_memberships(postgres, wanted, findings);
  add_lost_rights(postgres, findings);
  std::vector<Step> steps;
  for (const auto& [name, role] : wanted) {
    if (names.contains(name)) {
      compare_role(name, role, present[name], findings);
      continue;
    }
    steps.push_back({Stage::tables, fmt::format("CREATE ROLE {} {}{}", quote_name(name), role.options,
                                                role.password.empty() ? "" : " PASSWORD " + quote_text(role.password))});
    for (const auto& [group, is_admin] : role.member_of) steps.push_back({Stage::settings, grant_of(group, name, is_admin)});
  }
  add_database_rights(postgres, ddb.value("SELECT current_database()"), steps);
  return steps;
}

}  // namespace ddb::move
