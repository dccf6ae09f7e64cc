// Functions with which tools read the catalogs, and that information_schema is built on.
#include <algorithm>
#include <cstdint>
#include <optional>

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/information_types.hpp"
#include "pg/define/partition.hpp"
#include "pg/function/call.hpp"
#include "pg/type/array.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/types.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

/// Of a type's number and a modifier.
template <std::optional<int64_t> TypeSizes::* size>
std::optional<int64_t> size_of_type(uint32_t type, int32_t modifier) {
  return pg::sizes_of(DeclaredType{type, modifier}).*size;
}

void partition_key_words(const Call& call) {
  const auto schema = call.schema();
  for (const auto& [id, table] : schema->tables)
    if (const auto key = oid_of(id) == call.integer(0) ? PartitionKey::of(table) : std::nullopt) call.give(key->words());
}

/// pg_regrole(name) is its number, and the other way round.
void regrole(const Call& call) {
  if (call.type(0) == SQLITE_INTEGER) return call.give(shown_identifier(role_name(call.environment(), call.integer(0))));
  const std::string said = call.text(0), name = said.starts_with('"') ? sql::unquote(said) : sql::to_lower(said);
  const auto number = role_number(call.environment(), name);
  number ? call.give(*number) : call.fail(SqlState::undefined_object, "role \"" + name + "\" does not exist");
}

/// Memberships have no circles.
bool is_member(const sql::Access& all, const sql::Role* role, const sql::Role* group, bool with_rights) {
  if (role == nullptr || role == group) return role != nullptr;
  return (role->inherits || !with_rights) && std::ranges::any_of(role->member_of, [&](const sql::Membership& one) {
           return is_member(all, all.find(one.role), group, with_rights);
         });
}

/// pg_has_role([user,] role, 'USAGE' or 'MEMBER').
void give_has_role(const Call& call) {
  const Environment& environment = call.environment();
  const auto name = [&](int i) {
    return call.type(i) == SQLITE_INTEGER ? role_name(environment, call.integer(i)) : call.text(i);
  };
  const std::string user = call.count() > 2 ? name(0) : environment.user, group = name(call.count() - 2);
  const std::string right = sql::to_lower(call.text(call.count() - 1));
  for (const std::string& one : {user, group})
    if (!one.starts_with("pg_") && !role_number(environment, one))
      return call.fail(SqlState::undefined_object, "role \"" + one + "\" does not exist");
  if (right.contains("option"))
    return call.fail(SqlState::feature_not_supported, "pg_has_role() is not supported with ADMIN OPTION");
  const bool has_all = user == environment.user && is_superuser(environment);
  const sql::Access& all = roles_of(environment);
  const sql::Role* const role = all.find(user);
  call.give(has_all || (role != nullptr && role->superuser) || is_member(all, role, all.find(group), !right.contains("member")));
}

/// pg_acl_parts(items, n): the n-th column of aclexplode(), as an array. An item is grantee=letters/grantor.
void acl_parts(const Call& call, const std::string& items, int64_t column) {
  constexpr std::string_view letters = "arwdDxtXUCTc";
  static constexpr std::array privileges{"INSERT",  "SELECT",  "UPDATE", "DELETE", "TRUNCATE",  "REFERENCES",
                                         "TRIGGER", "EXECUTE", "USAGE",  "CREATE", "TEMPORARY", "CONNECT"};
  const auto number = [&](const std::string& role) {
    return std::to_string(role.empty() ? 0
                                       : role_number(call.environment(), sql::unquote(role)).value_or(role_oid(sql::everybody)));
  };
  Array out;
  for (const auto& element : array_of(items)) {
    const std::string item = element.value_or("");
    const size_t equals = item.find('=', quoted_size(item)), slash = item.find('/', equals);
    if (slash == std::string::npos)
      return call.fail(SqlState::invalid_text_representation, "invalid input syntax for type aclitem: \"" + item + "\"");
    for (size_t i = equals + 1; i < slash; ++i) {
      if (!letters.contains(item[i])) continue;
      if (column < 2) out.emplace_back(number(column == 0 ? item.substr(slash + 1) : item.substr(0, equals)));
      else out.emplace_back(column == 2 ? privileges.at(letters.find(item[i])) : item[i + 1] == '*' ? "t" : "f");
    }
  }
  call.give(array_text(out));
}

/// The bits of UPDATE, INSERT and DELETE: views are not updatable by themselves.
void relation_changes(const Call& call) {
  const auto schema = call.schema();
  const auto is_it = [&](const auto& entry) { return oid_of(entry.first) == call.integer(0); };
  call.give(std::ranges::any_of(schema->tables, is_it) ? 4 + 8 + 16 : 0);
}

/// Monitoring names these in queries of views that have no rows here.
void log_position(const Call& call) {
  call.fail(SqlState::feature_not_supported,
            "positions in the write-ahead log are not supported: each range has a log of its own");
}

}  // namespace

constinit const FunctionList catalog_functions{
    // These kinds of objects lie only in pg_catalog here.
    Function{"pg_collation_is_visible", strict<always<1>>},
    Function{"pg_conversion_is_visible", strict<always<1>>},
    Function{"pg_opclass_is_visible", strict<always<1>>},
    Function{"pg_operator_is_visible", strict<always<1>>},
    Function{"pg_opfamily_is_visible", strict<always<1>>},
    Function{"pg_ts_config_is_visible", strict<always<1>>},
    Function{"_pg_char_max_length", strict<size_of_type<&TypeSizes::characters>>},
    Function{"_pg_char_octet_length", strict<size_of_type<&TypeSizes::octets>>},
    Function{"_pg_numeric_precision", strict<size_of_type<&TypeSizes::precision>>},
    Function{"_pg_numeric_precision_radix", strict<size_of_type<&TypeSizes::radix>>},
    Function{"_pg_numeric_scale", strict<size_of_type<&TypeSizes::scale>>},
    Function{"_pg_datetime_precision", strict<size_of_type<&TypeSizes::second_digits>>},
    Function{"pg_regrole", 1, strict<regrole>}.steadily(),
    Function{"pg_acl_parts", 2, strict<acl_parts>},
    Function{"pg_has_role", strict<give_has_role>},
    Function{"pg_relation_is_updatable", strict<relation_changes>},
    Function{"pg_get_partkeydef", strict<partition_key_words>},
    Function{"pg_current_wal_lsn", entry<log_position>},
    Function{"pg_lsn", 1, strict<log_position>},
    Function{"pg_wal_lsn_diff", strict<log_position>},
    Function{"pg_last_wal_receive_lsn", entry<always_null>},
    Function{"pg_last_wal_replay_lsn", entry<always_null>},
    Function{"pg_last_xact_replay_timestamp", entry<always_null>},
};

}  // namespace ddb::pg
