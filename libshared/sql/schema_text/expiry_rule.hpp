// When rows expire. A rule is a comment within the definition of its time column, so it goes wherever the table's text goes: through
// renames, dumps and backups, and away with the column. SQLite and earlier releases read over it.
//
//   CREATE TABLE log(at /* ddb expire after 30 days */ TEXT, sent /* ddb expire after 1 hour in unix seconds */ INTEGER)
//
// While a dump is loaded, the rule may end in " awaiting 3" (JB5). These forms are stored: never change them.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "env/clock.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Converts a time without a zone to UTC, both in Unix microseconds. Empty: it is in UTC.
using LocalToUtc = std::function<int64_t(int64_t)>;

struct ExpiryRule {
  std::string column;
  std::chrono::seconds age{};
  int64_t ticks_per_second = 0;  // of a column with Unix times; zero: its times are texts
  uint32_t awaited = 0;          // JB5: nothing expires before the table has so many foreign keys and triggers

  /// "30 days", with " in unix seconds" if it has numbers.
  std::string text() const;
  /// As text(), with `awaited`.
  std::string stored_text() const;
  /// In Unix microseconds. Nullopt: the value is no time. Texts are ISO 8601's dates, with or without a time and a zone. Numbers before 1973
  /// are no times, because they are more likely marks such as 0, or times in a larger unit. A date counts as its last moment.
  std::optional<int64_t> time_of(const ValueView& value, const LocalToUtc& to_utc = {}) const;
  /// Numbers below it are no times.
  int64_t number_min() const;

  bool operator==(const ExpiryRule&) const = default;
};

/// Without `column`. usage: `text` is not as ExpiryRule::stored_text() writes it; but the unit of the age may be its first letter.
Result<ExpiryRule> parse_expiry_rule(std::string_view text);

/// Whether the value is a time for any rule: a date, or a number in any unit, also one that is stored as a text.
bool is_time_in_any_form(const ValueView& value);

/// Call it before a column gets another type, which has this affinity. refused: the column has a rule that would find no times in such values.
Result<void> check_expiry_retype(std::span<const ExpiryRule> rules, const Column& column, std::string_view type,
                                 Affinity affinity);

/// The table's CREATE TABLE with another rule for this column; an empty `text`: without one.
/// Errors: as parse_expiry_rule(); refused: the column's type cannot hold such times.
Result<std::string> with_expiry_rule(std::string_view create, const Column& column, std::string_view text);

}  // namespace ddb::sql
