// A query in SQLite's words whose results can still be converted: a UNION or an INSERT learns only later what they have to be.
#pragma once

#include <string>
#include <vector>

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

}  // namespace ddb::pg::queries
