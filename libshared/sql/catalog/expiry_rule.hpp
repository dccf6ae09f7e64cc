// When rows expire. A rule is a comment within the definition of its time column, so it goes wherever the table's text goes: through
// renames, dumps and backups, and away with the column. SQLite and earlier releases read over it.
//
//   CREATE TABLE log(at /* ddb expire after 30 days */ TEXT, sent /* ddb expire after 1 hour in unix seconds */ INTEGER)
//
// This form is stored: never change it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "env/clock.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

struct ExpiryRule {
  std::string column;
  std::chrono::seconds age{};
  int64_t ticks_per_second = 0;  // of a column with Unix times; zero: its times are texts

  /// "30 days", with " in unix seconds" if it has numbers.
  std::string text() const;
  /// In Unix microseconds. Nullopt: the value is no time. Texts are ISO 8601's dates, with or without a time and a zone. Numbers before 1973
  /// are no times, because they are more likely marks such as 0, or times in a larger unit.
  std::optional<int64_t> time_of(const ValueView& value) const;
  /// Numbers below it are no times.
  int64_t number_min() const;

  bool operator==(const ExpiryRule&) const = default;
};

/// Without `column`. usage: `text` is not as ExpiryRule::text() writes it; but the unit of the age may be its first letter.
Result<ExpiryRule> parse_expiry_rule(std::string_view text);

/// In the order of the columns.
std::vector<ExpiryRule> expiry_rules(const Table& table);

/// The table's CREATE TABLE with another rule for this column; an empty `text`: without one.
/// Errors: as parse_expiry_rule(); refused: the column's type cannot hold such times.
Result<std::string> with_expiry_rule(std::string_view create, const Column& column, std::string_view text);

}  // namespace ddb::sql
