// Partitions and policies as PostgreSQL's catalogs show them. The schema has a table for each partition (define/partition_table.hpp).
#include <algorithm>
#include <array>
#include <string>

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/operator_classes.hpp"
#include "pg/catalog/values.hpp"
#include "pg/define/partition.hpp"
#include "pg/type/array.hpp"
#include "sql/catalog/row_security.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

namespace {

using namespace catalog;
using sql::Schema;
using Rows = std::vector<CatalogRow>;

/// A partition's keys are parts of its parent's.
Rows pg_inherits(const Environment&, const Schema& schema, sqlite3*) {
  Rows out;
  const auto add = [&](int64_t part, int64_t whole) { out.push_back({number(part), number(whole), number(1), boolean(false)}); };
  for (const auto& [id, table] : schema.tables) {
    const auto partition = Partition::find(schema, table.name);
    const sql::Table* const parent = partition ? schema.find_table(partition->parent) : nullptr;
    if (parent == nullptr) continue;
    add(oid_of(id), oid_of(parent->id));
    for (const IndexView& part : indexes_of(table))
      for (const IndexView& whole : indexes_of(*parent))
        if (part.constraint && whole.constraint && part.primary == whole.primary && part.columns == whole.columns)
          add(part.oid, whole.oid);
  }
  return out;
}

Rows pg_partitioned_table(const Environment&, const Schema& schema, sqlite3*) {
  Rows out;
  for (const auto& [id, table] : schema.tables) {
    const auto all = Partitioning::of(schema, table.name);
    if (!all) continue;
    std::string positions, classes, collations;
    for (const std::string& name : all->key().columns) {
      const sql::Column& column = *table.find_column(name);
      const DeclaredType type = declared_type(declaration_of(table, column));
      const std::string gap = positions.empty() ? "" : " ";
      positions += gap + std::to_string(table.position(column.id) + 1);
      classes += gap + std::to_string(operator_class_of(type.oid, "btree"));
      collations += gap + std::to_string(collation_number_of(type));
    }
    const Partition* const rest = all->default_partition();
    out.push_back({number(oid_of(id)), text(all->key().list ? "l" : "r"), number(std::ssize(all->key().columns)),
                   number(rest == nullptr ? 0 : oid_of(rest->id)), text(positions), text(classes), text(collations)});
  }
  return out;
}

/// In one pair of parentheses, so that dumps do not add more each time.
codec::Value policy_expression(const std::string& written) {
  const sql::ParsedStatement s = sql::parse_statement(written);
  const bool closed = s.symbol(0, "(") && sql::skip_parentheses(s, 0, s.tokens.size()) == s.tokens.size();
  return written.empty() ? null() : text(closed ? written : "(" + written + ")");
}

Rows pg_policy(const Environment& environment, const Schema& schema, sqlite3*) {
  Rows out;
  for (const auto& [id, table] : schema.tables) {
    for (const sql::Policy& one : policies_of(schema, table.name)) {
      Array roles;
      for (const std::string& name : one.roles) {
        const sql::Role* const role = roles_of(environment).find(name);
        roles.emplace_back(std::to_string(name == "public" ? 0 : role_oid(role == nullptr ? sql::everybody : role->id)));
      }
      const std::string& command = one.command;
      const char* const letter = command == "select"   ? "r"
                                 : command == "insert" ? "a"
                                 : command == "update" ? "w"
                                 : command == "delete" ? "d"
                                                       : "*";
      out.push_back({number(oid_of(one.id)), text(one.name), number(oid_of(id)), text(letter), boolean(one.permissive),
                     text(array_text(roles)), policy_expression(one.visible), policy_expression(one.check)});
    }
  }
  return out;
}

Rows pg_policies(const Environment&, const Schema& schema, sqlite3*) {
  Rows out;
  for (const auto& [id, table] : schema.tables) {
    for (sql::Policy one : policies_of(schema, table.name)) {
      for (char& letter : one.command) letter = static_cast<char>(letter - 'a' + 'A');
      std::ranges::sort(one.roles);
      out.push_back({space(schema, table.name), own_name(schema, table.name), text(one.name),
                     text(one.permissive ? "PERMISSIVE" : "RESTRICTIVE"), text(array_text({one.roles.begin(), one.roles.end()})),
                     text(one.command), policy_expression(one.visible), policy_expression(one.check)});
    }
  }
  return out;
}

}  // namespace

std::span<const CatalogTable> partition_catalogs() {
  static constexpr std::array tables{
      CatalogTable{"pg_inherits", pg_inherits},
      CatalogTable{"pg_partitioned_table", pg_partitioned_table},
      CatalogTable{"pg_policy", pg_policy},
      CatalogTable{"pg_policies", pg_policies},
  };
  return tables;
}

}  // namespace ddb::pg
