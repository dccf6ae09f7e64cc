// How sequences and identity columns are stored. A sequence is a table without rows, whose DEFAULTs hold its attributes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// The largest value of an integer type of this size.
constexpr int64_t highest_in(int64_t bytes) { return bytes == 2 ? INT16_MAX : bytes == 4 ? INT32_MAX : INT64_MAX; }

struct Sequence {
  int64_t start = 1;      // in [min, max]
  int64_t increment = 1;  // not zero
  int64_t min = 1;
  int64_t max = INT64_MAX;
  bool cycle = false;  // from one end on again after the other
  bool owned = false;  // goes with the table whose DEFAULT draws from it
  int64_t cache = 0;   // zero: not stated. Only 1 has an effect: see course_of()
  int64_t bytes = 8;   // of its type; only shown

  /// What a table says that create_text() has made; nullopt: it is another.
  static std::optional<Sequence> of(const Table& table);
  std::string create_text(std::string_view name, bool if_not_exists = false) const;
  /// Statements that make this of `before`, which has the same origin() and direction.
  std::vector<std::string> alter_texts(std::string_view name, const Sequence& before) const;

  /// Drawn numbers count from 1 at this end.
  int64_t origin() const { return increment > 0 ? min : max; }
  int64_t value(int64_t number) const { return increment > 0 ? min + (number - 1) : max - (number - 1); }
};

/// GENERATED ... AS IDENTITY. It is a comment at the end of the column's DEFAULT, which is NULL for an INTEGER PRIMARY KEY.
/// ALWAYS binds only statements in PostgreSQL's dialect, and of these not COPY.
enum class Identity : uint8_t { none, by_default, always };
Identity identity_of(const Column& column);
/// What follows DEFAULT, in parentheses.
std::string default_with_identity(std::string_view sql, Identity identity);

}  // namespace ddb::sql
