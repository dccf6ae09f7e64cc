// The key of a partitioned table in PostgreSQL's terms. Errors are thrown, as text.hpp says.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "pg/query/tree/type_rules.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema_text/partition_text.hpp"

namespace ddb::pg {

struct PartitionKey : sql::PartitionColumns {
  /// Of a root, or of a partition as a table. nullopt: it is not partitioned.
  static std::optional<PartitionKey> of(const sql::Table& table);
  /// Translates expressions, each of which may have a COLLATE. 42703, 42704, 42P17; 0A000: a type has no stored order, or no hash.
  static PartitionKey translated(const sql::Schema& schema, const sql::Table& table, Strategy by,
                                 const std::vector<std::string>& expressions);

  /// Returns the type of each part.
  std::vector<Kind> kinds(const sql::Schema& schema, const sql::Table& table) const;
  /// "RANGE (day, lower(name))"
  std::string words(const sql::Table& table) const;
};

}  // namespace ddb::pg
