// Partitioned tables. All rows are stored in the parent table, which ddb's ranges divide anyway; a partition is a view of some of them.
// So clients of any protocol, and earlier releases, read partitions and are refused rows that fit none.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "pg/type/error.hpp"
#include "sql/parse/schema.hpp"
#include "sql/schema_text/partition_bound.hpp"
#include "sql/schema_text/partition_text.hpp"

namespace ddb::pg {

struct PartitionKey : sql::PartitionColumns {
  /// nullopt: the table is not partitioned.
  static std::optional<PartitionKey> of(const sql::Table& table);
  /// "RANGE (day)"
  std::string words() const;
};

using sql::PartitionBound;

struct Partition {
  uint64_t id = 0;  // of its view
  std::string name;
  std::string parent;
  std::string words;      // "FOR VALUES IN ('a')", "DEFAULT"
  std::string condition;  // SQL in parentheses, with columns in double quotes

  /// nullopt: the view is another.
  static std::optional<Partition> of(const sql::View& view);
  static std::optional<Partition> find(const sql::Schema& schema, std::string_view name);

  PartitionBound bound() const;
  std::string create_text() const;
  /// The condition of an index of its own begins with this. That of the default partition changes with its siblings, so there an index that is not
  /// unique has the rows of all partitions, and need not be built again.
  std::string mark(bool unique = false) const;
  bool owns(const sql::Index& of_parent) const { return sql::own_condition(of_parent.where, mark(of_parent.unique)).has_value(); }
};

/// In order of creation.
std::vector<Partition> partitions_of(const sql::Schema& schema, std::string_view parent);
bool has_partitioned_tables(const sql::Schema& schema);

/// A partitioned table with its partitions, while some are added or removed. It refers to the schema.
class Partitioning {
 public:
  /// 42P01; 42P17: the table is not partitioned.
  static SqlResult<Partitioning> of(const sql::Schema& schema, const std::string& table);
  /// Of a new table. 42703, 42P17; 0A000: values of a column's type do not sort, or compare, as they are stored.
  static SqlResult<Partitioning> by(const sql::Table& table, PartitionKey key);

  const sql::Table& table() const { return *table_; }
  const PartitionKey& key() const { return key_; }
  const std::vector<Partition>& partitions() const { return partitions_; }
  /// nullptr: there is none.
  const Partition* default_partition() const;

  /// 42P17: the bound is empty or overlaps another one.
  SqlResult<Partition> add(const std::string& name, const PartitionBound& bound);
  void remove(std::string_view name);
  /// Statements that store the key, and make the parent's CHECK and the default partition fit the other partitions. They read rows only
  /// for the unique indexes and CHECKs of the default partition.
  std::vector<std::string> statements() const;
  /// SQL that holds for the rows that only a default partition takes.
  std::string default_condition() const;

 private:
  using Values = std::vector<PartitionBound::Value>;
  Partitioning(const sql::Table& table, PartitionKey key);

  int compare(const Values& a, const Values& b) const;
  bool overlap(const PartitionBound& a, const PartitionBound& b) const;
  std::string literal(const PartitionBound::Value& value, size_t column) const;
  std::string shown(const Values& values) const;
  std::string limit(const Values& values, bool lower) const;
  std::string condition(const PartitionBound& bound) const;
  std::string any_bound() const;

  const sql::Table* table_;
  PartitionKey key_;
  std::vector<uint32_t> types_;  // of the key's columns
  std::vector<Partition> partitions_;
};

}  // namespace ddb::pg
