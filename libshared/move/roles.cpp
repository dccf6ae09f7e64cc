#include "move/roles.hpp"

#include <fmt/format.h>

namespace ddb::move {

namespace {

struct RoleFacts {
  std::string options{};                    // of CREATE ROLE, without the password
  std::string password{};                   // its hash; empty: none, or hidden
  std::map<std::string, bool> member_of{};  // true: WITH ADMIN OPTION
};
using RolesByName = std::map<std::string, RoleFacts>;

RolesByName read_roles(Connection& side) {
  RolesByName roles;
  for (const auto& row : side.query(R"(
      SELECT rolname, concat_ws(' ', CASE WHEN rolsuper THEN 'SUPERUSER' END, CASE WHEN NOT rolinherit THEN 'NOINHERIT' END,
        CASE WHEN rolcreaterole THEN 'CREATEROLE' END, CASE WHEN rolcreatedb THEN 'CREATEDB' END,
        CASE WHEN rolcanlogin THEN 'LOGIN' ELSE 'NOLOGIN' END, CASE WHEN rolbypassrls THEN 'BYPASSRLS' END,
        'CONNECTION LIMIT ' || nullif(rolconnlimit, -1), 'VALID UNTIL ' || quote_literal(nullif(rolvaliduntil, 'infinity')))
      FROM pg_roles WHERE rolname !~ '^pg_')"))
    roles[row[0]].options = row[1];
  for (const auto& row : side.query(R"(
      SELECT m.rolname, r.rolname, admin_option FROM pg_auth_members JOIN pg_roles m ON m.oid = member JOIN pg_roles r ON r.oid = roleid
      WHERE m.rolname !~ '^pg_')"))
    roles[row[0]].member_of[row[1]] |= row[2] == "t";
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

/// Grants come first, so that the move's own role keeps its access.
void add_database_rights(Connection& postgres, const std::string& database, std::vector<Step>& steps) {
  for (const auto& row : postgres.query(fmt::format(R"(
      WITH here AS (SELECT *, quote_ident({}) AS name FROM pg_database WHERE datname = current_database())
      SELECT format('ALTER DATABASE %s OWNER TO %s', name, datdba::regrole) FROM here
      UNION ALL SELECT format('ALTER DATABASE %s CONNECTION LIMIT %s', name, datconnlimit) FROM here WHERE datconnlimit >= 0
      UNION ALL SELECT format('GRANT %s ON DATABASE %s TO %s%s', privilege_type, name, coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC'),
        CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END) FROM here, aclexplode(datacl) WHERE grantee <> datdba
      UNION ALL SELECT format('REVOKE %s ON DATABASE %s FROM PUBLIC', usual, name) FROM here, unnest(ARRAY['CONNECT', 'TEMPORARY']) usual
      WHERE NOT has_database_privilege('public', oid, usual)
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
  RolesByName present = read_roles(ddb);
  std::vector<Step> steps;
  for (const auto& [name, role] : read_roles(postgres)) {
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
