// What ATTACH PARTITION requires of a table, and what the table has beyond that which it will inherit. Errors are thrown.
#pragma once

#include <string>
#include <vector>

#include "pg/catalog/catalog.hpp"
#include "pg/define/partition_parts.hpp"

namespace ddb::pg {

/// It refers to the schema, which has partitions as tables.
class AttachedTable {
 public:
  /// 42P01, 42809, 42P07; 42804: its columns are not those of the parent; 0A000: it has what no partition can have.
  AttachedTable(const sql::Schema& schema, const std::string& name, const std::string& parent);

  const sql::Table& table() const { return *table_; }
  /// For a partition with this condition.
  std::vector<OwnConstraint> constraints(const std::string& condition) const;
  /// Each CREATE INDEX on the table itself.
  std::vector<std::string> indexes() const;

 private:
  void check_columns() const;
  void check_dependents() const;

  const sql::Schema& schema_;
  const sql::Table* table_;
  std::vector<const sql::Table*> ancestors_;  // the parent first
};

/// Returns a table and those that it is a partition of, the root last.
std::vector<const sql::Table*> with_ancestors(const sql::Schema& schema, const std::string& table);
/// True if both have the same keys and condition.
bool has_same_body(const IndexView& one, const IndexView& other);
/// True if one of the tables has an index with the same keys, condition and uniqueness.
bool has_index_like(const std::vector<const sql::Table*>& tables, const IndexView& index);

}  // namespace ddb::pg
