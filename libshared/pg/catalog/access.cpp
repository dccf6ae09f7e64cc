// Rights as the catalogs and information_schema show them.
#include <fmt/format.h>
#include <sqlite3.h>

#include <array>
#include <map>
#include <tuple>

#include "pg/catalog/values.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/access/grants.hpp"
#include "sql/access/rights.hpp"
#include "sql/access/scopes.hpp"
#include "sql/catalog/stored_access.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::pg {

namespace {

using namespace catalog;

/// Letters as of PostgreSQL's aclitem.
struct Access {
  char kind;  // of object, as of acldefault()
  std::string_view all;
  std::string_view owner;
};
constexpr std::array accesses{Access{'c', "", ""},   Access{'r', "", "arwdDxt"}, Access{'s', "", "rwU"}, Access{'d', "Tc", "CTc"},
                              Access{'f', "X", "X"}, Access{'l', "U", "U"},      Access{'L', "", "rw"},  Access{'n', "", "UC"},
                              Access{'p', "", "sA"}, Access{'t', "", "C"},       Access{'F', "", "U"},   Access{'S', "", "U"},
                              Access{'T', "U", "U"}};

std::string item(std::string_view who, std::string_view may, std::string_view owner) {
  return may.empty() ? std::string{} : std::string{who} + "=" + std::string{may} + "/" + std::string{owner};
}

/// In quotes where its name would be read as something else.
std::string quoted_role(const std::string& name) {
  const bool plain =
      name.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") == std::string::npos;
  return plain ? name : sql::quote_name(name);
}

void acl_default(sqlite3_context* context, int, sqlite3_value** arguments) {
  const auto* const environment = static_cast<const Environment*>(sqlite3_user_data(context));
  const auto* const kind = reinterpret_cast<const char*>(sqlite3_value_text(arguments[0]));
  if (kind == nullptr || sqlite3_value_type(arguments[1]) == SQLITE_NULL) return;
  for (const Access& access : accesses) {
    if (access.kind != *kind) continue;
    const std::string user = quoted_role(role_name(*environment, sqlite3_value_int64(arguments[1])));
    Array items{item("", access.all, user), item(user, access.owner, user)};
    std::erase(items, "");
    const std::string text = array_text(items);
    return sqlite3_result_text(context, text.c_str(), static_cast<int>(text.size()), SQLITE_TRANSIENT);
  }
  sql::set_error(context, {SqlState::internal_error, "unrecognized object type abbreviation: " + std::string{kind}});
}

constexpr int64_t role_oids = int64_t{1} << 28;

constexpr size_t table_rights = 7;  // the first ones
constexpr std::array shown_rights{
    std::pair{sql::Right::insert, 'a'},    std::pair{sql::Right::select, 'r'},   std::pair{sql::Right::update, 'w'},
    std::pair{sql::Right::erase, 'd'},     std::pair{sql::Right::truncate, 'D'}, std::pair{sql::Right::references, 'x'},
    std::pair{sql::Right::trigger, 't'},   std::pair{sql::Right::usage, 'U'},    std::pair{sql::Right::create, 'C'},
    std::pair{sql::Right::temporary, 'T'}, std::pair{sql::Right::connect, 'c'},  std::pair{sql::Right::execute, 'X'}};

std::string letters_of(sql::Rightset rights, sql::Rightset grantable) {
  std::string text;
  for (const auto& [right, letter] : shown_rights)
    if (has(rights, right)) text += std::string{letter} + (has(grantable, right) ? "*" : "");
  return text;
}

std::string named(const Environment& environment, uint64_t role) {
  return role == sql::everybody ? "" : quoted_role(role_name(environment, role_oid(role)));
}

/// A row for the whole database also has the rights that its owner and PUBLIC have anyway.
void pg_default_acl(Rows& out, const Schema& schema) {
  constexpr std::string_view letters = " rsfn";  // by sql::DefaultsOn
  std::map<std::tuple<uint64_t, uint64_t, char>, std::vector<sql::DefaultGrant>> rows;
  for (const sql::DefaultGrant& one : schema.access ? schema.access->defaults : std::vector<sql::DefaultGrant>{})
    if (one.schema == sql::the_database || !sql::scope_name(schema, one.schema).empty())
      rows[{one.maker, one.schema, letters[static_cast<size_t>(one.kind())]}].push_back(one);
  for (int64_t oid = first_oid; const auto& [key, grants] : rows) {
    const auto [role, scope, kind] = key;
    const std::string maker = quoted_role(role_name(out.environment, role_oid(role)));
    const Access& usual = *std::ranges::find(accesses, kind, &Access::kind);
    Array items;
    if (scope == sql::the_database) items = {item("", usual.all, maker), item(maker, usual.owner, maker)};
    for (const sql::DefaultGrant& one : grants) {
      if (has(one.rights, sql::Right::restricted)) items.at(0) = "";
      if (one.revoked != 0) items.at(1) = item(maker, letters_of(sql::rights_of_kind(one.kind()) & ~one.revoked, 0), maker);
      else items.emplace_back(item(named(out.environment, one.role), letters_of(one.rights, one.grantable), maker));
    }
    std::erase(items, "");
    const int64_t space = scope == sql::the_database ? 0 : scope == sql::public_schema ? public_namespace : oid_of(scope);
    out.add({oid++, role_oid(role), space, kind == 's' ? 'S' : kind, items});
  }
}

/// Rows for what the owner of a relation has given, who may do everything himself. `column`: nullptr for the whole.
/// Rights on the whole are rights on each column, too. The views whose names begin with role_ lack those of PUBLIC.
void add_grants(Rows& out, const Schema& schema, uint64_t object, std::string_view name, const sql::Column* column) {
  const std::string grantor = role_name(out.environment, owner_oid(schema, object));
  const auto add = [&](const std::string& grantee, sql::Rightset rights, sql::Rightset grantable) {
    if (grantee == "PUBLIC" && out.relation.name.starts_with("role_")) return;
    for (const auto& [right, letter] : std::span{shown_rights}.first(table_rights))
      if (has(column == nullptr ? rights : rights & sql::column_rights, right))
        out.add("grantor, grantee, table_*, column_name, privilege_type, is_grantable, with_hierarchy",
                {grantor, grantee, place_of(schema, name), column == nullptr ? "" : column->name, to_string(right),
                 has(grantable, right), right == sql::Right::select});
  };
  add(grantor, ~sql::access_of(schema)->revoked_from_owner(object), ~sql::Rightset{0});
  for (const sql::Grant& grant : schema.access ? std::span{schema.access->grants} : std::span<const sql::Grant>{})
    if (grant.object == object && (grant.column == sql::all_columns || (column != nullptr && grant.column == column->id)))
      add(grant.role == sql::everybody ? "PUBLIC" : role_name(out.environment, role_oid(grant.role)), grant.rights,
          grant.grantable);
}

void table_privileges(Rows& out, const Schema& schema) {
  for (const auto& [id, table] : schema.tables)
    if (!sql::Sequence::of(table)) add_grants(out, schema, id, table.name, nullptr);
  for (const auto& [id, view] : schema.views)
    if (is_relation(view)) add_grants(out, schema, id, view.name, nullptr);
}

void column_privileges(Rows& out, const Schema& schema) {
  for (const auto& [id, table] : schema.tables)
    if (!sql::Sequence::of(table))
      for (const sql::Column& column : table.columns) add_grants(out, schema, id, table.name, &column);
}

/// The access list of an object with these grants, in which the owner's come first. `at_first`: what it has without any.
std::string access_list(const Environment& environment, const sql::Access& access, uint64_t object, sql::Rightset at_first,
                        const std::vector<sql::Grant>& grants) {
  const bool is_public = object == sql::public_schema;
  const uint64_t role = is_public ? access.owner_of(object) : sql::effective_owner(access, object);
  const std::string grantor =
      quoted_role(role_name(environment, is_public && role == sql::everybody ? database_owner : role_oid(role)));
  Array items{""};
  for (const sql::Grant& one : grants) {
    if (one.role == role && role != sql::everybody) at_first |= one.rights;
    else items.emplace_back(item(named(environment, one.role), letters_of(one.rights, one.grantable), grantor));
  }
  items.front() = item(grantor, letters_of(at_first, 0), grantor);
  if (!grants.empty() && grants.front().role == sql::everybody && grants.front().rights == sql::routine_rights)
    std::swap(items[0], items[1]);
  std::erase(items, "");
  return array_text(items);
}

}  // namespace

const sql::Access& roles_of(const Environment& environment) {
  static const sql::Access none;
  const auto access = environment.access ? environment.access() : nullptr;
  if (!access) return none;
  thread_local std::shared_ptr<const sql::Access> kept;  // until the next call: all run on the gateway's thread
  kept = access;
  return *kept;
}

int64_t role_oid(uint64_t role) { return role == sql::everybody ? catalog::owner : role_oids + static_cast<int64_t>(role); }
int64_t owner_oid(const sql::Schema& schema, uint64_t object) {
  return role_oid(schema.access ? schema.access->owner_of(object) : sql::everybody);
}

std::string role_name(const Environment& environment, int64_t oid) {
  if (oid == database_owner || oid == public_owner(environment)) return "pg_database_owner";
  const sql::Role* const role = oid < role_oids ? nullptr : roles_of(environment).find(static_cast<uint64_t>(oid - role_oids));
  if (role != nullptr) return role->name;
  return oid == catalog::owner || roles_of(environment).roles.empty() ? environment.user : "ddb";
}

codec::Value shown_access(const Environment& environment, const sql::Schema& schema, uint64_t object, uint32_t column) {
  const sql::Access& access = *sql::access_of(schema);
  std::vector<sql::Grant> grants;
  for (const sql::Grant& one : access.grants)
    if (one.object == object && one.column == column && object != sql::the_database) grants.push_back(one);
  const bool is_whole = column == sql::all_columns;
  const sql::Rightset revoked = is_whole ? access.revoked_from_owner(object) : 0;
  if (grants.empty() && revoked == 0) return {};
  const bool is_sequence =
      column == sql::key_sequence_column || (schema.tables.contains(object) && sql::Sequence::of(schema.tables.at(object)));
  const sql::Rightset all = is_sequence ? sql::sequence_rights : is_whole ? sql::relation_rights : 0;
  return access_list(environment, access, object, all & ~revoked, grants);
}

codec::Value shown_function_access(const Environment& environment, const sql::Schema& schema, uint64_t function) {
  const sql::Access& access = *sql::access_of(schema);
  const sql::Rightset own = sql::routine_rights & ~access.revoked_from_owner(function);
  std::vector<sql::Grant> grants{{.rights = sql::is_restricted(access, function) ? 0 : sql::routine_rights}};
  for (const sql::Grant& one : access.grants)
    if (one.object == function && has(one.rights, sql::Right::execute))
      grants.push_back({.role = one.role, .rights = sql::routine_rights, .grantable = one.grantable});
  if (grants.size() == 1 && grants.front().rights != 0 && own != 0) return {};
  return access_list(environment, access, function, own, grants);
}

codec::Value shown_scope_access(const Environment& environment, const sql::Schema& schema, uint64_t scope) {
  const sql::Access& access = *sql::access_of(schema);
  const sql::Rightset implicit = sql::implicit_rights(access, scope), revoked = access.revoked_from_owner(scope);
  std::vector<sql::Grant> grants = sql::grants_on_scope(access, scope);
  if (scope != sql::public_schema && grants.empty() && revoked == 0 && implicit == sql::implicit_rights({}, scope)) return {};
  if (std::ranges::count(grants, sql::everybody, &sql::Grant::role) == 0) grants.emplace(grants.begin());
  std::ranges::find(grants, sql::everybody, &sql::Grant::role)->rights |= implicit;
  return access_list(environment, access, scope,
                     (scope == sql::the_database ? sql::database_rights : sql::schema_rights) & ~revoked, grants);
}

sql::Rights rights_in(const Environment& environment, const sql::Schema& schema, uint64_t role) {
  return sql::Rights::of_session(&roles_of(environment), schema.access, role);
}

std::vector<std::string> usable_part(std::vector<std::string> path, const Environment& environment, const sql::Schema& schema) {
  const bool strict = environment.settings->strictness().forbids(sql::Leniency::schema_privilege);
  if (!strict && (!schema.access || schema.access->revocations.empty())) return path;
  const sql::Rights rights = rights_in(environment, schema, environment.role);
  std::erase_if(path, [&](const std::string& name) {
    const auto scope = sql::find_scope(schema, name);
    return scope && !(strict ? rights.holds(sql::Right::usage, *scope) : rights.may_in(sql::Right::usage, *scope));
  });
  return path;
}

const Catalogs access_catalogs{
    {"pg_default_acl", pg_default_acl},       {"table_privileges", table_privileges},    {"role_table_grants", table_privileges},
    {"column_privileges", column_privileges}, {"role_column_grants", column_privileges},
};

Result<void> add_access_functions(sqlite3* db, Environment* environment) {
  const int rc = sqlite3_create_function(db, "acldefault", 2, SQLITE_UTF8, environment, acl_default, nullptr, nullptr);
  return rc == SQLITE_OK ? Result<void>{} : std::unexpected(sql::sqlite_error(db));
}

}  // namespace ddb::pg
