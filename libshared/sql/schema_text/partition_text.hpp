// How a partitioned table stores its key, and the constraints and indexes of its partitions, which are views of its rows:
//
//   CREATE TABLE log (day date CONSTRAINT "partition by range" CHECK (CASE WHEN 0 THEN 0 IN ("day") ELSE <any bound> END),
//                     CONSTRAINT "1$own" CHECK ((<bound> /* partition */) IS NOT TRUE OR (<expression>)))
//   CREATE INDEX i ON log (what) WHERE (<bound> /* partition */)
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/head.hpp"

namespace ddb::sql {

/// A foreign key whose name ends so holds only for the rows of a partition. The PartitionCheck that has its name without this ending
/// says which these are, and SQLite renames the columns there.
constexpr std::string_view partial_key_suffix = "$partial";

/// The key of a partitioned table.
struct PartitionColumns {
  bool list = false;  // else by range
  std::vector<std::string> columns = {};

  /// The name of the CHECK that stores it.
  std::string constraint() const { return list ? "partition by list" : "partition by range"; }
  /// That CHECK, with its name. `condition`: holds for the rows that fit a partition.
  std::string encode(std::string_view condition) const;
  /// Of a CHECK's name and its expression in parentheses; nullopt: it is another.
  static std::optional<PartitionColumns> decode(std::string_view name, const ParsedStatement& s, TokenSpan expression);
};

/// A CHECK of one partition.
struct PartitionCheck {
  std::string condition = {};   // as partition_condition() returns it
  std::string expression = {};  // in parentheses; empty: it stands for a foreign key

  /// The parent's CHECK, without a name.
  std::string encode() const;
  /// Of a CHECK's expression in parentheses; nullopt: it is another.
  static std::optional<PartitionCheck> decode(const ParsedStatement& s, TokenSpan expression);
};

/// The condition for the rows of a partition, in parentheses, as views, indexes and CHECKs store it.
std::string partition_condition(std::string_view bound);
/// The rest of the WHERE of an index that begins with a partition's `condition`, which may be nothing; nullopt: it begins otherwise.
std::optional<std::string> own_condition(std::string_view where, std::string_view condition);
/// Whether an expression has a partition's condition.
bool has_partition_condition(std::string_view sql);

}  // namespace ddb::sql
