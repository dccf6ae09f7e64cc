// The constraints and indexes that a root stores for its partitions, read from and written to its texts (sql/schema_text/partition_text.hpp).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "pg/define/partition.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg {

/// A CHECK, a foreign key, a NOT NULL or a partition key.
struct OwnConstraint {
  std::string condition;  // of the partition that has it; empty: the root
  std::string name;
  std::string text;  // behind CHECK, or behind FOREIGN KEY
  bool is_foreign_key = false;
  std::string stored =
      {};  // the name of its PartitionCheck. A foreign key without one may be shared with the partition's siblings
  std::string column = {};  // of NOT NULL

  static OwnConstraint not_null(const std::string& rows, const std::string& filled);
  bool is_partition_key() const { return sql::PartitionColumns::strategy_of(name).has_value(); }
  /// As an element of the partition's CREATE TABLE.
  std::string element() const;
  /// As elements of the root's, once it has `stored`.
  std::vector<std::string> root_elements() const;
};

/// Returns a table's CHECKs and foreign keys that do not serve partitions, each with a name.
std::vector<OwnConstraint> plain_constraints(const sql::Schema& schema, const sql::Table& table);

/// Those that serve partitions, for a change of the root's text that reads no rows.
struct OwnConstraints {
  OwnConstraints(const sql::Schema& schema, const sql::Table& root);

  /// Returns a free value for OwnConstraint::stored.
  std::string stored_name(const std::string& name) const;
  /// Adds or replaces the key of the partition with this condition.
  void set_key(const std::string& condition, const sql::PartitionColumns& key, const std::string& check);
  /// Follows a partition that gets another condition.
  void rebase(const std::string& from, const std::string& to);
  /// Removes those of a partition, and of all below it.
  void remove(const std::string& condition);
  /// Returns the root's CREATE TABLE with these in place of those that it has.
  std::string create_text(const sql::Table& root) &&;

  std::vector<OwnConstraint> all;
  std::vector<std::string> children;  // the conditions of the partitions directly below the root
};

/// Returns the partition's own indexes, as if it were a table.
std::vector<sql::Index> own_indexes(const sql::Table& root, const Partition& partition);
/// Returns CREATE INDEX under this name on that table, with another condition.
std::string moved_index(std::string_view create, const std::string& name, const std::string& table, const std::string& where);
/// Returns a CREATE INDEX on a partition as a partial index of the root.
std::string index_on_root(std::string_view create, const Partition& partition);
/// Returns the CREATE INDEX that stands for a partition's PRIMARY KEY or UNIQUE. `terms`: its columns, each with the COLLATE of its order.
std::string key_as_index(const std::string& name, const std::string& table, const std::vector<std::string>& terms,
                         const sql::IndexWords& words, bool primary);

/// Returns a table's CREATE TABLE without the constraints that are NOT VALID, which its rows may violate.
std::string without_unvalidated(const sql::Table& table);
/// 0A000: one of the partition's own foreign keys would set a column to the root's DEFAULT, and the partition has another.
void check_default_actions(const Partition& partition, const std::vector<OwnConstraint>& constraints);
/// Returns the owned sequences that the own DEFAULTs of a relation's partitions draw from, and those of itself if it is a partition.
/// `column`: only for this one; empty: for all.
std::vector<std::string> partition_sequences(const sql::Schema& schema, const std::string& relation,
                                             std::string_view column = {});

}  // namespace ddb::pg
