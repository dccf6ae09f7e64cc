// PostgreSQL's own catalogs and views, as far as there are any here: their columns are those of PostgreSQL 15, in its order.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace ddb::pg {

struct SystemRelation {
  struct Column {
    std::string name;
    uint32_t type = 0;  // text for what there is no type of here, as pg_node_tree
  };
  int64_t oid = 0;            // below first_oid
  std::string_view schema;    // pg_catalog, information_schema
  std::string_view name;      // there
  std::string_view sql_name;  // what SQL here calls it: pg_class, information_schema.tables
  bool view = false;          // is one in PostgreSQL
  std::vector<Column> columns;
  /// These as CREATE TABLE has them: SQLite takes them for what their values are, and declared_type() finds the types again.
  std::string declaration;
};

/// In no order that means anything. Made once; any thread.
const std::vector<SystemRelation>& system_relations();
/// By `sql_name`; nullptr: there is none.
const SystemRelation* find_system_relation(std::string_view name);
const SystemRelation* find_system_relation(int64_t oid);

/// Returns the oid of its row in pg_type. `relation`: one of system_relations().
inline uint32_t row_type_number(const SystemRelation& relation) {
  constexpr uint32_t first = 15'000;
  return first + static_cast<uint32_t>(&relation - system_relations().data());
}

}  // namespace ddb::pg
