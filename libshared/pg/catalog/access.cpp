// Rights as the catalogs and information_schema show them.
#include <fmt/format.h>
#include <sqlite3.h>

#include <array>
#include <map>
#include <tuple>

#include "pg/catalog/values.hpp"
#include "sql/access/grants.hpp"
#include "sql/access/rights.hpp"
#include "sql/access/scopes.hpp"
#include "sql/access/statement.hpp"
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
  const bool plain = name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos;
  return plain ? name : "\"" + name + "\"";
}

void acl_default(sqlite3_context* context, int, sqlite3_value** arguments) {
  const auto* const environment = static_cast<const Environment*>(sqlite3_user_data(context));
  const auto* const kind = reinterpret_cast<const char*>(sqlite3_value_text(arguments[0]));
  if (kind == nullptr || sqlite3_value_type(arguments[1]) == SQLITE_NULL) return;
  for (const Access& access : accesses) {
    if (access.kind != *kind) continue;
    const std::string user = quoted_role(role_name(*environment, sqlite3_value_int64(arguments[1])));
    const std::string all = item("", access.all, user), owner = item(user, access.owner, user);
    const std::string text = fmt::format("{{{}{}{}}}", all, all.empty() || owner.empty() ? "" : ",", owner);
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

/// Of has_..._privilege(). `named`: its first argument is one.
uint64_t role_asked_about(const Environment& environment, bool named, sqlite3_value* first) {
  if (!named) return environment.role;
  const sql::Access& roles = roles_of(environment);
  const auto* const name =
      sqlite3_value_type(first) == SQLITE_TEXT ? reinterpret_cast<const char*>(sqlite3_value_text(first)) : nullptr;
  const sql::Role* const role =
      name != nullptr ? roles.find(name) : roles.find(static_cast<uint64_t>(sqlite3_value_int64(first) - role_oids));
  return role != nullptr ? role->id : environment.role;
}

/// has_function_privilege([user,] function, 'EXECUTE'). The function is a number, or "name(types)".
void has_function_privilege(sqlite3_context* context, int count, sqlite3_value** arguments) {
  const auto& environment = *static_cast<const Environment*>(sqlite3_user_data(context));
  if (count < 2 || sqlite3_value_type(arguments[count - 2]) == SQLITE_NULL) return;
  const auto schema = environment.whole_schema();
  const sql::SchemaObject* view = nullptr;
  if (sqlite3_value_type(arguments[count - 2]) == SQLITE_INTEGER) {
    const auto found = schema->routines.find(static_cast<uint64_t>(sqlite3_value_int64(arguments[count - 2]) - first_oid));
    if (found != schema->routines.end()) view = &found->second;
  } else {
    const std::string said = reinterpret_cast<const char*>(sqlite3_value_text(arguments[count - 2]));
    const auto named = Routine::read("CREATE FUNCTION " + said + " RETURNS void LANGUAGE sql AS 'none'");
    const auto found =
        named ? DropFunctionCommand::Name{named->name, named->signature()}.views_in(*schema) : std::vector<std::string>{};
    if (!found.empty()) view = schema->find_routine(found.front());
  }
  if (view == nullptr || !schema->access || !sql::is_restricted(*schema->access, view->id)) return sqlite3_result_int(context, 1);
  if (count > 2 && sql::view_of(arguments[0]) == sql::ValueView{std::string_view{"public"}})
    return sqlite3_result_int(context, 0);
  const uint64_t role = role_asked_about(environment, count > 2, arguments[0]);
  const auto rights = role == sql::everybody ? sql::Rights{} : sql::Rights::of(roles_of(environment), schema->access, role);
  sqlite3_result_int(context, rights && rights->may_execute(view->id) ? 1 : 0);
}

/// has_table_privilege([user,] table, right), and the same with a column before the right.
template <bool of_column>
void has_privilege(sqlite3_context* context, int count, sqlite3_value** arguments) {
  const auto& environment = *static_cast<const Environment*>(sqlite3_user_data(context));
  const int least = of_column ? 3 : 2;
  if (count < least) return sqlite3_result_int(context, 1);
  const auto text = [&](int at) {
    const auto* const found = reinterpret_cast<const char*>(sqlite3_value_text(arguments[at]));
    return std::string{found == nullptr ? "" : found};
  };
  const uint64_t role = role_asked_about(environment, count > least, arguments[0]);
  const auto schema = environment.whole_schema();
  const int at = count - least;
  std::string name = sqlite3_value_type(arguments[at]) == SQLITE_INTEGER
                         ? relation_name(*schema, sqlite3_value_int64(arguments[at])).value_or("")
                         : text(at);
  if (name.starts_with("public.")) name.erase(0, 7);
  const sql::Table* const table = schema->find_table(sql::unquote(name));
  const sql::SchemaObject* const view = schema->find_object(sql::unquote(name));
  if (role == sql::everybody || (table == nullptr && view == nullptr)) return sqlite3_result_int(context, 1);
  const auto rights =
      sql::Rights::of(roles_of(environment), schema->access ? schema->access : std::make_shared<const sql::Access>(), role);
  bool may = false;
  const std::string wanted = sql::to_lower(text(count - 1));
  for (const auto& [right, letter] : std::span{shown_rights}.first(table_rights + 1)) {  // and USAGE
    if (!rights || !wanted.contains(sql::to_lower(to_string(right)))) continue;
    const uint64_t id = table != nullptr ? table->id : view->id;
    const sql::Column* const column = of_column && table != nullptr ? table->find_column(text(count - 2)) : nullptr;
    may = may || (column != nullptr ? rights->may(right, id, column->id) : rights->may(right, id));
  }
  sqlite3_result_int(context, may ? 1 : 0);
}

std::string asked_text(sqlite3_value* value) { return reinterpret_cast<const char*>(sqlite3_value_text(value)); }

/// Whether the rights include one in a list such as 'CREATE, USAGE WITH GRANT OPTION'.
bool holds_listed(const sql::Rights& rights, uint64_t scope, const std::string& list) {
  const sql::ParsedStatement s = sql::parse_statement(list);
  for (size_t i = 0; i < s.tokens.size(); ++i) {
    for (const auto& [right, letter] : std::span{shown_rights}.subspan(table_rights)) {
      if (!s.is(i, to_string(right)) && (right != sql::Right::temporary || !s.is(i, "TEMP"))) continue;
      if (s.is(i + 1, "WITH") ? rights.may_grant(static_cast<sql::Rightset>(right), scope) : rights.holds(right, scope))
        return true;
    }
  }
  return false;
}

/// The schema with this name or oid; nullopt: one of PostgreSQL's own, or none.
std::optional<uint64_t> scope_asked_about(const Schema& schema, sqlite3_value* value) {
  if (sqlite3_value_type(value) != SQLITE_INTEGER) return sql::find_scope(schema, asked_text(value));
  const int64_t oid = sqlite3_value_int64(value);
  if (oid == public_namespace) return sql::public_schema;
  const auto found = std::ranges::find_if(schema.objects(), [&](const auto& entry) { return oid_of(entry.first) == oid; });
  return found == schema.objects().end() ? std::nullopt : std::optional{found->first};
}

/// The schema of the database with this name or oid; nullptr: it cannot be opened.
std::shared_ptr<const Schema> database_asked_about(const Environment& environment, sqlite3_value* value) {
  const bool is_oid = sqlite3_value_type(value) == SQLITE_INTEGER;
  std::string name = asked_text(value);
  for (const auto& [known, oid] : is_oid ? databases_of(environment) : std::map<std::string, int64_t>{})
    if (oid == sqlite3_value_int64(value)) name = known;
  return name == environment.database || !environment.committed_schema ? environment.whole_schema()
                                                                       : environment.committed_schema(name);
}

/// has_schema_privilege([user,] schema, rights) and has_database_privilege([user,] database, rights).
template <bool of_database>
void has_scope_privilege(sqlite3_context* context, int count, sqlite3_value** arguments) {
  constexpr uint64_t stranger = UINT64_MAX;  // has only the rights of PUBLIC
  const auto& environment = *static_cast<const Environment*>(sqlite3_user_data(context));
  if (count < 2 || std::ranges::count(arguments, arguments + count, SQLITE_NULL, sqlite3_value_type) > 0) return;
  const bool is_public = count > 2 && sql::view_of(arguments[0]) == sql::ValueView{std::string_view{"public"}};
  const uint64_t role = is_public ? stranger : role_asked_about(environment, count > 2, arguments[0]);
  if (role == environment.role && is_superuser(environment)) return sqlite3_result_int(context, 1);
  const auto schema = of_database ? database_asked_about(environment, arguments[count - 2]) : environment.whole_schema();
  if (schema == nullptr) return;
  const auto scope = of_database ? sql::the_database : scope_asked_about(*schema, arguments[count - 2]);
  const std::string wanted = asked_text(arguments[count - 1]);
  sqlite3_result_int(context, scope ? holds_listed(rights_in(environment, *schema, role), *scope, wanted)
                                    : sql::to_lower(wanted).contains("usage"));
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
      items.emplace_back(item(named(out.environment, one.role), letters_of(one.rights, one.grantable), maker));
    }
    std::erase(items, "");
    const int64_t space = scope == sql::the_database ? 0 : scope == sql::public_schema ? public_namespace : oid_of(scope);
    out.add({oid++, role_oid(role), space, kind == 's' ? 'S' : kind, items});
  }
}

/// Rows for what the owner of a relation has given, who may do everything himself. `column`: nullptr for the whole.
/// Rights on the whole are rights on each column, too. The views whose names begin with role_ lack those of PUBLIC.
void add_grants(Rows& out, const Schema& schema, uint64_t object, std::string_view name, const sql::Column* column) {
  constexpr sql::Rightset of_columns = sql::Right::insert | sql::Right::select | sql::Right::update | sql::Right::references;
  const std::string grantor = role_name(out.environment, owner_oid(schema, object));
  const auto add = [&](const std::string& grantee, sql::Rightset rights, sql::Rightset grantable) {
    if (grantee == "PUBLIC" && out.relation.name.starts_with("role_")) return;
    for (const auto& [right, letter] : std::span{shown_rights}.first(table_rights))
      if (has(column == nullptr ? rights : rights & of_columns, right))
        out.add("grantor, grantee, table_*, column_name, privilege_type, is_grantable, with_hierarchy",
                {grantor, grantee, place_of(schema, name), column == nullptr ? "" : column->name, to_string(right),
                 has(grantable, right), right == sql::Right::select});
  };
  add(grantor, ~sql::Rightset{0}, ~sql::Rightset{0});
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
  return roles_of(environment).roles.empty() ? environment.user : "ddb";
}

codec::Value shown_access(const Environment& environment, const sql::Schema& schema, uint64_t object, uint32_t column) {
  if (!schema.access) return {};
  const std::string owner = quoted_role(role_name(environment, owner_oid(schema, object)));
  std::string text;
  for (const sql::Grant& grant : schema.access->grants)
    if (grant.object == object && grant.column == column && object != sql::the_database)
      text += (text.empty() ? "" : ",") + named(environment, grant.role) + "=" + letters_of(grant.rights, grant.grantable) + "/" +
              owner;
  if (text.empty()) return {};
  const bool whole = column == sql::all_columns;
  const bool is_sequence = schema.tables.contains(object) && sql::Sequence::of(schema.tables.at(object));
  return "{" + (whole ? item(owner, is_sequence ? "rwU" : "arwdDxt", owner) + "," : "") + text + "}";
}

codec::Value shown_function_access(const Environment& environment, const sql::Schema& schema, uint64_t function) {
  if (!schema.access) return {};
  const std::string owner = quoted_role(role_name(environment, owner_oid(schema, function)));
  std::string others;
  for (const sql::Grant& grant : schema.access->grants)
    if (grant.object == function && has(grant.rights, sql::Right::execute))
      others += "," + item(named(environment, grant.role), has(grant.grantable, sql::Right::execute) ? "X*" : "X", owner);
  const bool restricted = sql::is_restricted(*schema.access, function);
  if (others.empty() && !restricted) return {};
  return fmt::format("{{{}{}{}}}", restricted ? "" : item("", "X", owner) + ",", item(owner, "X", owner), others);
}

codec::Value shown_scope_access(const Environment& environment, const sql::Schema& schema, uint64_t scope) {
  static const sql::Access none;
  const sql::Access& access = schema.access ? *schema.access : none;
  const bool is_public = scope == sql::public_schema;
  const sql::Rightset implicit = sql::implicit_rights(access, scope);
  std::vector<sql::Grant> grants = sql::grants_on_scope(access, scope);
  if (!is_public && grants.empty() && implicit == sql::implicit_rights(none, scope)) return {};
  if (std::ranges::count(grants, sql::everybody, &sql::Grant::role) == 0) grants.emplace(grants.begin());
  const uint64_t role = is_public ? access.owner_of(scope) : sql::effective_owner(access, scope);
  const std::string grantor =
      quoted_role(role_name(environment, is_public && role == sql::everybody ? database_owner : role_oid(role)));
  Array items{item(grantor, scope == sql::the_database ? "CTc" : "UC", grantor)};
  for (const sql::Grant& one : grants) {
    const sql::Rightset rights = one.role == sql::everybody ? one.rights | implicit : one.role == role ? 0 : one.rights;
    if (rights != 0) items.emplace_back(item(named(environment, one.role), letters_of(rights, one.grantable), grantor));
  }
  return array_text(items);
}

sql::Rights rights_in(const Environment& environment, const sql::Schema& schema, uint64_t role) {
  sql::Rights rights = sql::Rights::of_session(&roles_of(environment), schema.access, role);
  const auto committed = rights.everything() || role != environment.role || !environment.committed_schema
                             ? nullptr
                             : environment.committed_schema({});
  if (committed == nullptr || committed.get() == &schema) return rights;
  std::set<uint64_t> own;
  for (const auto& [id, view] : schema.namespaces)
    if (!namespace_of(view).empty() && !committed->namespaces.contains(id)) own.insert(id);
  rights.add_own(std::move(own));
  return rights;
}

std::vector<std::string> usable_part(std::vector<std::string> path, const Environment& environment, const sql::Schema& schema) {
  const bool strict = environment.settings->parsed().strict;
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
  const auto add = [&](const char* name, int arguments, auto* function) {
    return sqlite3_create_function(db, name, arguments, SQLITE_UTF8, environment, function, nullptr, nullptr);
  };
  int rc = add("acldefault", 2, acl_default) | add("has_column_privilege", -1, has_privilege<true>) |
           add("has_function_privilege", -1, has_function_privilege) |
           add("has_schema_privilege", -1, has_scope_privilege<false>) |
           add("has_database_privilege", -1, has_scope_privilege<true>);
  for (const char* const name : {"has_table_privilege", "has_sequence_privilege", "has_any_column_privilege"})
    rc |= add(name, -1, has_privilege<false>);
  return rc == SQLITE_OK ? Result<void>{} : std::unexpected(sql::sqlite_error(db));
}

}  // namespace ddb::pg
