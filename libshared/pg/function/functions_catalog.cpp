// Functions with which tools read the catalogs, and that information_schema is built on.
#include <fmt/format.h>

#include <algorithm>
#include <cstdint>
#include <optional>

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/information_types.hpp"
#include "pg/define/materialized.hpp"
#include "pg/define/partition.hpp"
#include "pg/define/shown_expression.hpp"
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

void partition_condition_words(const Call& call) {
  const auto schema = call.schema();
  for (const auto& [id, table] : schema->tables)
    if (const auto partition = oid_of(id) == call.integer(0) ? Partition::find(*schema, table.name) : std::nullopt)
      call.give(shown_expression(fmt::format("({})", fmt::join(sql::bounds_in(partition->condition), " AND ")), table));
}

void partition_root(const Call& call) {
  const auto schema = call.schema();
  for (const auto& [id, table] : schema->tables)
    if (oid_of(id) == call.integer(0) && (PartitionKey::of(table) || Partition::find(*schema, table.name)))
      if (const sql::Table* const root = schema->find_table(root_of(*schema, table.name))) call.give(oid_of(root->id));
}

/// The relation comes first, and its root last. One that is neither a partition nor partitioned has none.
Array partition_ancestors(const Call& call, int64_t relation) {
  const auto schema = call.schema();
  const sql::Table* const table = table_of_oid(*schema, relation);
  if (table == nullptr || oid_of(table->id) != relation) return {};
  const auto partition = Partition::find(*schema, table->name);
  if (!partition && !PartitionKey::of(*table)) return {};
  Array out{std::to_string(relation)};
  if (!partition) return out;
  for (const Partition& above : ancestors_of(*schema, *partition)) out.emplace_back(std::to_string(oid_of(above.id)));
  if (const sql::Table* const root = schema->find_table(partition->root)) out.emplace_back(std::to_string(oid_of(root->id)));
  return out;
}

/// True for the permanent tables of users.
std::optional<bool> is_publishable(const Call& call, int64_t relation) {
  const auto schema = call.schema();
  if (!relation_name(*schema, relation)) return std::nullopt;
  const sql::Table* const table = table_of_oid(*schema, relation);
  return table != nullptr && oid_of(table->id) == relation && table->id < temporary_ids &&
         table->identity.kind != sql::ObjectKind::sequence && find_query(*schema, table->name) == nullptr;
}

/// Only the built-in tablespaces exist, and they have no location of their own. Zero means the database's.
SqlResult<std::string> tablespace_location(int64_t number) {
  constexpr int64_t pg_default = 1663, pg_global = 1664;
  if (number == 0 || number == pg_default || number == pg_global) return "";
  return refuse(SqlState::undefined_object, fmt::format("tablespace with OID {} does not exist", number));
}

/// pg_regrole(name) is its number, and the other way round.
void regrole(const Call& call) {
  if (const int64_t given = call.integer(0); call.type(0) == SQLITE_INTEGER) {
    const std::string found = role_name(call.environment(), given);
    const bool exists =
        found.starts_with("pg_") || given == role_oid(sql::everybody) || role_number(call.environment(), found) == given;
    return call.give(exists ? shown_identifier(found) : given == 0 ? "-" : call.text(0));
  }
  const std::string said = call.text(0), name = said.starts_with('"') ? sql::unquote(said) : sql::to_lower(said);
  const auto number = role_number(call.environment(), name);
  number ? call.give(*number) : call.fail(SqlState::undefined_object, "role \"" + name + "\" does not exist");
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

/// Monitoring names these in queries of views that have no rows here.
void log_position(const Call& call) {
  call.fail(SqlState::feature_not_supported,
            "positions in the write-ahead log are not supported: each range has a log of its own");
}

}  // namespace

constinit const FunctionList catalog_functions{
    // These kinds of objects lie only in pg_catalog here.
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
    Function{"pg_get_partition_constraintdef", strict<partition_condition_words>},
    Function{"pg_partition_root", strict<partition_root>},
    Function{"pg_partition_ancestors", strict<partition_ancestors>},
    Function{"pg_relation_is_publishable", strict<is_publishable>},
    Function{"pg_tablespace_location", strict<tablespace_location>},
    Function{"pg_current_wal_lsn", entry<log_position>},
    Function{"pg_lsn", 1, strict<log_position>},
    Function{"pg_wal_lsn_diff", strict<log_position>},
    Function{"pg_last_wal_receive_lsn", entry<always_null>},
    Function{"pg_last_wal_replay_lsn", entry<always_null>},
    Function{"pg_last_xact_replay_timestamp", entry<always_null>},
};

}  // namespace ddb::pg
