// Catalogs as tables of a session's connection.
#include <sqlite3.h>

#include <utility>

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/system_table.hpp"
#include "pg/define/partition.hpp"
#include "pg/type/identifier.hpp"
#include "sql/read/list_table.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::pg {

namespace {

Result<std::shared_ptr<const sql::ListRows>> keyword_rows() {
  sql::ListRows rows;
  for (const auto& [word, category, bare] : keywords()) {
    const char* const kind = category == 'U'   ? "unreserved"
                             : category == 'C' ? "unreserved (cannot be function or type name)"
                             : category == 'T' ? "reserved (can be function or type name)"
                                               : "reserved";
    rows.push_back({std::string{word}, std::string{category}, int64_t{bare}, std::string{kind},
                    std::string{bare ? "can be bare label" : "requires AS"}});
  }
  return sql::list_of(std::move(rows));
}

/// Each with the relation that is asked for. A partitioned table or a partition is its own first ancestor.
Result<std::shared_ptr<const sql::ListRows>> ancestor_rows(const sql::Schema& schema) {
  sql::ListRows rows;
  for (const auto& [id, table] : schema.tables) {
    const auto partition = Partition::find(schema, table.name);
    if (partition || PartitionKey::of(table)) rows.push_back({oid_of(id), oid_of(id)});
    if (!partition) continue;
    for (const Partition& above : ancestors_of(schema, *partition)) rows.push_back({oid_of(above.id), oid_of(id)});
    if (const sql::Table* const root = schema.find_table(partition->root)) rows.push_back({oid_of(root->id), oid_of(id)});
  }
  return sql::list_of(std::move(rows));
}

/// The same for its partitions.
Result<std::shared_ptr<const sql::ListRows>> tree_rows(const sql::Schema& schema) {
  sql::ListRows rows;
  for (const auto& [id, table] : schema.tables) {
    const auto top = Partition::find(schema, table.name);
    if (!top && !PartitionKey::of(table)) continue;
    std::vector<Partition> all = PartitionKey::of(table) ? partitions_of(schema, table.name) : std::vector<Partition>{};
    if (top) all.insert(all.begin(), *top);
    else rows.push_back({oid_of(id), {}, int64_t{0}, int64_t{0}, oid_of(id)});
    for (const Partition& one : all) {
      const sql::Table *const own = schema.find_table(one.name), *const parent = schema.find_table(parent_of(schema, one));
      if (own == nullptr || parent == nullptr) continue;
      rows.push_back({oid_of(one.id), oid_of(parent->id), int64_t{!PartitionKey::of(*own)},
                      static_cast<int64_t>(one.depth - (top ? top->depth : 0)), oid_of(id)});
    }
  }
  return sql::list_of(std::move(rows));
}

/// What PostgreSQL has as functions, or not at all: clients learn a type by pg_truths.
int add_own(sqlite3* db, Environment* environment) {
  return sql::register_list_table(db, "pg_truths", "truth bool", [] { return sql::list_of({{int64_t{0}}, {int64_t{1}}}); }) |
         sql::register_list_table(db, "pg_get_keywords", "word text, catcode text, barelabel bool, catdesc text, baredesc text",
                                  keyword_rows) |
         sql::register_list_table(db, "pg_partition_ancestors", "relid oid, relation HIDDEN int8",
                                  [environment] { return ancestor_rows(*environment->schema()); }) |
         sql::register_list_table(db, "pg_partition_tree",
                                  "relid oid, parentrelid oid, isleaf bool, level int, relation HIDDEN int8",
                                  [environment] { return tree_rows(*environment->schema()); }) |
         sql::register_list_table(db, "pg_options_to_table", "option_name text, option_value text, options HIDDEN text",
                                  [] { return sql::list_of({}); });
}

}  // namespace

Result<void> add_catalogs(sqlite3* db, Environment* environment, std::function<bool()> has_present_schema) {
  if (auto done = add_access_functions(db, environment); !done) return done;
  const int rc = add_own(db, environment) | add_system_tables(db, *environment, std::move(has_present_schema));
  return rc == SQLITE_OK ? Result<void>{} : std::unexpected(sql::sqlite_error(db));
}

}  // namespace ddb::pg
