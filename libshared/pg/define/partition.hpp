// Partitioned tables. All rows are stored in the outermost one, the root, which ddb's ranges divide anyway; a partition at any depth is a
// view of some of them. So clients of any protocol, and earlier releases, read partitions and are refused rows that fit none.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "pg/define/partition_key.hpp"
#include "sql/schema_text/partition_tree.hpp"

namespace ddb::sql {
class PrivateDb;
}

namespace ddb::pg {

using sql::Partition, sql::PartitionBound;

bool has_partitioned_tables(const sql::Schema& schema);

/// The bounds of the partitions directly below one table, while some are added or removed. Errors are thrown, as text.hpp says.
class Partitioning {
 public:
  /// `schema`: with partitions as tables. 42P01; 42P17: the table is not partitioned.
  Partitioning(const sql::Schema& schema, const std::string& table);

  /// The table itself. As the root it has an empty condition.
  const Partition& parent() const { return parent_; }
  const PartitionKey& key() const { return key_; }
  const std::vector<Kind>& kinds() const { return kinds_; }
  /// As the schema has it; nullptr: there is none.
  const Partition* default_partition() const;

  /// Returns the new partition, with its parent's columns. 42P16, 42P17: the bound is empty, or does not fit the others.
  Partition add(const std::string& name, const PartitionBound& bound);
  void remove(std::string_view name);
  /// The CHECK that stores the key, and admits only the rows of these partitions.
  std::string key_check() const;
  /// The condition of the rows that only a default partition takes.
  std::string default_condition() const;

 private:
  using Values = std::vector<PartitionBound::Value>;

  int compare(const PartitionBound::Value& a, const PartitionBound::Value& b, size_t part) const;
  int compare(const Values& a, const Values& b) const;
  bool overlap(const PartitionBound& a, const PartitionBound& b) const;
  std::string operand(size_t part) const;
  std::string literal(const PartitionBound::Value& value, size_t part) const;
  std::string shown(const Values& values) const;
  std::string shown(const PartitionBound& bound) const;
  std::string limit(const Values& values, bool lower) const;
  std::string remainder(int64_t modulus) const;
  std::string condition(const PartitionBound& bound) const;
  std::string any_remainder() const;
  std::string any_bound() const;

  Partition parent_;
  PartitionKey key_;
  std::vector<Kind> kinds_;  // of the key's parts
  std::vector<Partition> partitions_;
  std::shared_ptr<sql::PrivateDb> collating_;  // nullptr: no part has a collation
};

}  // namespace ddb::pg
