// The stored text of a view that a PostgreSQL client has created, and its parts.
//
//   CREATE VIEW v AS /* bound: 11 r 'n' 25 -1 0, o 't' '' '' 10 26, c 't' 'a' '' 5 13 */ /* query: SELECT lower(a) AS n FROM t */
//   SELECT pg_lower(t.a) AS n FROM t
//
// The first comment has the number of tokens of the SQL, each result with its type, and each reference with its anchor and offsets.
// Releases before 0.4.0 wrote only the second comment, and ignore the first.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sql/schema_text/reference.hpp"

namespace ddb::sql {

/// What WITH (...), CHECK OPTION and ALTER VIEW have set. security_invoker is a part of Access.
struct ViewOptions {
  enum class Check : uint8_t { none, local, cascaded };

  std::optional<bool> barrier = {};  // security_barrier; nullopt: it was not set
  Check check = Check::none;
  std::vector<std::string> defaults = {};  // of its first columns, in PostgreSQL's dialect; an empty one: none

  bool is_barrier() const { return barrier.value_or(false); }
  /// Returns "local", "cascaded" or nothing.
  std::string_view check_word() const;
  /// Returns Check::none for any other word.
  static Check check_named(std::string_view word);
  /// Returns the DEFAULT of the column at this place, from 0; empty: it has none.
  std::string_view default_at(size_t place) const { return place < defaults.size() ? defaults[place] : std::string_view{}; }
  bool operator==(const ViewOptions&) const = default;
};

/// Returns the CREATE VIEW with these options in place of its own.
std::string with_view_options(std::string_view create, const ViewOptions& options);

struct ViewText {
  struct Result {
    std::string name;
    uint32_t type = 0;  // PostgreSQL's number
    int32_t modifier = -1;
    bool exact = false;  // a numeric that is a text

    bool operator==(const Result&) const = default;
  };
  std::string name = {};
  std::vector<std::string> columns = {};  // that are listed behind its name
  BoundText query = {};                   // without a source if none was kept
  std::vector<Result> results = {};       // of the query, when it was bound
  std::string sql = {};                   // what SQLite runs
  ViewOptions options = {};

  /// Of any CREATE VIEW. References have the names that their anchors have now. A damaged binding counts as none.
  static ViewText decode(std::string_view create);
  /// The whole CREATE VIEW.
  std::string encode() const;
  /// What follows its AS, without the options.
  std::string body() const;
  /// Whether it has references and results.
  bool is_bound() const { return !results.empty(); }
  /// Returns the names of the view's columns; empty if only SQLite knows them.
  std::vector<std::string> column_names() const;
  bool operator==(const ViewText&) const = default;
};

}  // namespace ddb::sql
