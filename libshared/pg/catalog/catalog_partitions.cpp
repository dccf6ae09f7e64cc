// Partitions and policies as PostgreSQL's catalogs show them. The schema has a table for each partition (define/partition_table.hpp).
#include <algorithm>

#include "pg/catalog/operator_classes.hpp"
#include "pg/catalog/values.hpp"
#include "pg/define/partition.hpp"
#include "pg/define/refusals.hpp"
#include "pg/define/shown_expression.hpp"
#include "pg/type/letters.hpp"
#include "pg/type/list_text.hpp"
#include "sql/parse/head.hpp"
#include "sql/schema_text/row_security.hpp"

namespace ddb::pg {

namespace {

using namespace catalog;

/// A partition's keys are parts of its parent's.
void pg_inherits(Rows& out, const Schema& schema) {
  for (const auto& [id, table] : schema.tables) {
    const auto partition = Partition::find(schema, table.name);
    const sql::Table* const parent = partition ? schema.find_table(parent_of(schema, *partition)) : nullptr;
    if (parent == nullptr) continue;
    out.add({oid_of(id), oid_of(parent->id), 1, false});
    for (const IndexView& part : indexes_of(table))
      for (const IndexView& whole : indexes_of(*parent))
        if (part.constraint && whole.constraint && part.primary == whole.primary && part.columns == whole.columns)
          out.add({part.oid, whole.oid, 1, false});
  }
}

void pg_partitioned_table(Rows& out, const Schema& schema) {
  for (const auto& [id, table] : schema.tables) {
    const auto key = PartitionKey::of(table);
    if (!key) continue;
    const auto kinds = define::caught([&, &of = table] { return key->kinds(schema, of); });
    std::vector<int64_t> positions, classes, collations;
    std::string expressions;
    for (const PartitionKey::Part& part : key->parts) {
      const sql::Column* const column = table.find_column(part.column);
      const Kind kind = kinds ? kinds->at(positions.size()) : Kind{};
      if (column == nullptr) append(expressions, shown_expression(part.sql, table));
      positions.push_back(column == nullptr ? 0 : table.position(column->id) + 1);
      classes.push_back(operator_class_of(kind.type, key->strategy == PartitionKey::Strategy::hash ? "hash" : "btree"));
      collations.push_back(
          collation_number_of({.oid = kind.type, .collation = kind.collation, .ascii_collation = kind.ascii_case ? "C" : ""}));
    }
    const std::vector<Partition> children = children_of(schema, table.name);
    const auto rest = std::ranges::find_if(children, &Partition::is_default);
    out.add({oid_of(id), key->strategy_name().substr(0, 1), positions.size(), rest == children.end() ? 0 : oid_of(rest->id),
             vector_text(positions), vector_text(classes), vector_text(collations), or_null(expressions)});
  }
}

/// In one pair of parentheses, so that dumps do not add more each time.
Datum policy_expression(const std::string& written) {
  const sql::ParsedStatement s = sql::parse_statement(written);
  const bool closed = s.symbol(0, "(") && sql::skip_parentheses(s, 0, s.tokens.size()) == s.tokens.size();
  return only_if(!written.empty(), closed ? written : "(" + written + ")");
}

void pg_policy(Rows& out, const Schema& schema) {
  static const std::map<std::string, char> letters{{"select", 'r'}, {"insert", 'a'}, {"update", 'w'}, {"delete", 'd'}};
  for (const auto& [id, table] : schema.tables) {
    for (const sql::Policy& one : policies_of(schema, table.name)) {
      Array roles;
      for (const std::string& name : one.roles) {
        const sql::Role* const role = roles_of(out.environment).find(name);
        roles.emplace_back(std::to_string(name == "public" ? 0 : role_oid(role == nullptr ? sql::everybody : role->id)));
      }
      out.add({oid_of(one.id), one.name, oid_of(id), letters.contains(one.command) ? letters.at(one.command) : '*',
               one.permissive, roles, policy_expression(one.visible), policy_expression(one.check)});
    }
  }
}

void pg_policies(Rows& out, const Schema& schema) {
  for (const auto& [id, table] : schema.tables) {
    for (sql::Policy one : policies_of(schema, table.name)) {
      std::ranges::sort(one.roles);
      out.add({table.identity.place(), one.name, one.permissive ? "PERMISSIVE" : "RESTRICTIVE",
               Array(one.roles.begin(), one.roles.end()), upper_letters(one.command), policy_expression(one.visible),
               policy_expression(one.check)});
    }
  }
}

}  // namespace

const Catalogs partition_catalogs{
    {"pg_inherits", pg_inherits},
    {"pg_partitioned_table", pg_partitioned_table},
    {"pg_policy", pg_policy},
    {"pg_policies", pg_policies},
};

}  // namespace ddb::pg
