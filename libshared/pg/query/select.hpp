// Queries and their parts in SQLite's words, as the writers pass them to each other.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "pg/parse/tree.hpp"
#include "pg/query/value.hpp"

namespace ddb::pg::queries {

struct Target {
  std::string name;
  Value value;
  /// Of the first of `star_size` targets that came from this star, which is kept if none of them has changed.
  std::string star = {};
  size_t star_size = 0;
  std::string column = {};  // the SQL of the column that a star gave
  bool keeps_name = false;  // when SQLite renames that column
  bool is_own = false;      // it reads a source of its own query, so an aggregate of it would be that query's
  bool is_open = false;     // it is the star of a table that does not exist yet, and stands for any number of columns

  static Target open(const std::string& star) {
    return {.name = star,
            .value = {.sql = star, .kind = {.type = dynamic}},
            .star = star,
            .star_size = 1,
            .column = star,
            .is_open = true};
  }
};

/// A query in SQLite's words whose results can still be converted: a UNION or an INSERT learns only later what they have to be.
struct Select {
  enum class Shape : uint8_t { plain, values, compound };
  Shape shape = Shape::plain;
  std::string with = {};  // "WITH ... "
  bool distinct = false;
  std::vector<Target> targets = {};  // of other shapes only the names and kinds count
  std::string body = {};             // " FROM ... HAVING ...", or all of another shape
  std::string order = {};            // " ORDER BY ..."
  std::string limit = {};
  std::string alias = {};  // of its only source, if that is another query

  bool aggregates = false;  // it has groups, or one row for all
  bool windows = false;
  bool by_position = false;  // ORDER BY names results by their numbers
  bool compares = false;     // a compound whose columns have the collations for that
  bool single = false;       // it has at most one row
  bool is_cut = false;       // its source has the LIMIT

  /// Its rows stay the same if a target becomes another expression.
  bool is_editable() const { return shape == Shape::plain && !distinct && !by_position; }
  /// It has clauses that SQLite allows only for a whole query.
  bool has_own_clauses() const { return !with.empty() || !order.empty() || !limit.empty(); }
  /// Only SQLite will know its columns: see Target::is_open.
  bool is_open() const;
  /// What SQLite calls its columns within another query: all differ.
  std::vector<std::string> names() const;
  /// `inner`: with these names.
  std::string text(bool inner = true) const;
};

/// "a, b + 1 AS c", also for RETURNING. `names`: one for each.
std::string target_list(const std::vector<Target>& targets, const std::vector<std::string>& names);

/// Something in FROM, in SQLite's words.
struct From {
  std::string sql;
  bool is_join = false;
  bool keeps_right = false;  // it has a RIGHT or FULL JOIN
};

struct SortKey {
  Value value;
  bool descending = false;
  bool nulls_first = false;
  size_t target = SIZE_MAX;  // that it names
};

/// The values of a function that returns rows.
struct Rows {
  std::vector<NamedKind> columns;
  std::vector<std::string> arrays;  // one for each
  std::string series = {};          // a source with the column `value`, which is cheaper than the array
};

/// What stands before and behind each = of a SET.
using Assignments = std::vector<std::pair<std::string, std::string>>;
/// Returns what becomes of the result at this place.
using Edit = std::function<Value(Value, size_t place)>;

/// It has no other members than these. None is marked as read.
inline bool has_only(const Node& node, std::initializer_list<std::string_view> members) {
  return std::ranges::all_of(node, [&](const Node& one) { return std::ranges::count(members, one.member()) > 0; });
}

/// A value of this type whose SQL is formatted so.
template <class... Arguments>
Value formatted(uint32_t type, fmt::format_string<Arguments...> sql, Arguments&&... arguments) {
  return {.sql = fmt::format(sql, std::forward<Arguments>(arguments)...), .kind = {.type = type}};
}

}  // namespace ddb::pg::queries
