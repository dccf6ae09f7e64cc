// How a partitioned table, the *root*, stores its key, and the keys, constraints and indexes of its partitions, which are views of its rows:
//
//   CREATE TABLE log (day date, CONSTRAINT "partition by range" CHECK (CASE WHEN 0 THEN 0 IN ("day") ELSE <any bound> END),
//                     CONSTRAINT "1$own" CHECK (<condition> IS NOT TRUE OR (<expression>)))
//   CREATE INDEX i ON log (what) WHERE <condition>
//
// A partition's *condition* selects its rows, and identifies it in these texts. It is (<bound> /* partition */) below the root, and
// (<condition of the parent> AND <bound> /* partition */) further down. The root's own condition is empty.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/head.hpp"

namespace ddb::sql {

/// A foreign key whose name ends so holds only for the rows of a partition. The PartitionCheck that has its name without this ending
/// says which these are, and SQLite renames the columns there.
constexpr std::string_view partial_key_suffix = "$partial";
/// Ends the name of a foreign key that each partition directly below the root has, so that a row is checked only once.
constexpr std::string_view shared_key_suffix = "$partitions";
/// The name of a PartitionCheck that stands for NOT NULL.
constexpr std::string_view own_not_null = "not null";

/// The key of a partitioned table.
struct PartitionColumns {
  enum class Strategy : uint8_t { range, list, hash };
  /// A column in double quotes, or else (<expression with its source>) [COLLATE <order>].
  struct Part {
    std::string sql = {};
    std::string column = {};     // empty: it is an expression
    std::string value = {};      // without the source and COLLATE
    std::string collation = {};  // empty: that of the value
    TokenSpan tokens = {};       // of the value, in the statement that it was decoded from
  };
  Strategy strategy = Strategy::range;
  std::vector<Part> parts = {};
  std::vector<std::string> columns = {};  // all that the parts read

  /// "range", "list" or "hash".
  std::string_view strategy_name() const;
  /// The name of the CHECK that stores it.
  std::string constraint() const;
  /// nullopt: no key is stored under this name.
  static std::optional<Strategy> strategy_of(std::string_view constraint);
  /// The expression of that CHECK, in parentheses. `condition`: holds for the rows that fit a partition.
  std::string encode(std::string_view condition) const;
  /// Of a CHECK's name and its expression in parentheses; nullopt: it is another.
  static std::optional<PartitionColumns> decode(std::string_view name, const ParsedStatement& s, TokenSpan expression);
};

/// A CHECK of one partition.
struct PartitionCheck {
  std::string condition = {};
  std::string expression = {};               // in parentheses; empty: it stands for a foreign key
  TokenSpan tokens = {};                     // of the expression
  std::optional<PartitionColumns> key = {};  // that it stores

  /// The root's CHECK, without a name.
  std::string encode() const;
  /// Of a CHECK's name and its expression in parentheses; nullopt: it is another.
  static std::optional<PartitionCheck> decode(std::string_view name, const ParsedStatement& s, TokenSpan expression);
};

/// Returns the name by which a partition knows a constraint that the root stores for it. Any other name stays.
std::string_view own_constraint_name(std::string_view stored);

/// Returns the condition of a partition whose parent has the condition `outer`.
std::string partition_condition(std::string_view bound, std::string_view outer = {});
/// Returns the bounds that a condition is made of, the outermost first.
std::vector<std::string> bounds_in(std::string_view condition);
/// True if the condition is `outer`, or that of a partition below it.
bool is_within(std::string_view condition, std::string_view outer);
/// Returns what a condition within `from` becomes when that changes to `to`.
std::string rebased_condition(std::string_view condition, std::string_view from, std::string_view to);
/// The rest of the WHERE of an index that begins with a partition's `condition`, which may be nothing; nullopt: it begins otherwise.
std::optional<std::string> own_condition(std::string_view where, std::string_view condition);
/// Returns the part of any index's WHERE that is no partition's condition.
std::string_view without_partition_condition(std::string_view where);
/// Whether an expression has a partition's condition.
bool has_partition_condition(std::string_view sql);

}  // namespace ddb::sql
