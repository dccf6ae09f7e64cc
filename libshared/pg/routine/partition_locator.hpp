// Finds the partition of a row that a trigger gets.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sql/parse/schema.hpp"
#include "sql/row/query.hpp"

namespace ddb::pg::routines {

/// For one root and version of the schema. Rows have the root's columns. Not thread-safe; calls throw.
class PartitionLocator {
 public:
  PartitionLocator(const sql::Schema& schema, const sql::Table& root);

  /// Returns the id of the row's innermost partition; zero: it has none. 55006: the table has other columns by now.
  uint64_t partition_of(std::span<const codec::Value> row);
  bool are_apart(std::span<const codec::Value> a, std::span<const codec::Value> b);

 private:
  std::vector<codec::Value> key_of(std::span<const codec::Value> row) const;

  size_t width_;
  std::vector<size_t> places_;  // of the columns that keys read, at any depth
  std::string text_;
  std::optional<sql::PrivateDb> db_;  // the text grows with the partitions, so it is prepared once, when it is first needed
  sql::Query query_;
  std::vector<codec::Value> last_key_;  // each trigger asks about the same row
  uint64_t last_partition_ = 0;
};

}  // namespace ddb::pg::routines
