// The stored text of a view that a PostgreSQL client has created, and its parts.
//
//   CREATE VIEW v AS /* bound: 11 r 'n' 25 -1 0, o 't' '' '' 10 26, c 't' 'a' '' 5 13 */ /* query: SELECT lower(a) AS n FROM t */
//   SELECT pg_lower(t.a) AS n FROM t
//
// The first comment has the number of tokens of the SQL, each result with its type, and each reference with its anchor and offsets.
// Releases before 0.4.0 wrote only the second comment, and ignore the first.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sql/schema_text/reference.hpp"

namespace ddb::sql {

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

  /// Of any CREATE VIEW. References have the names that their anchors have now. A damaged binding counts as none.
  static ViewText decode(std::string_view create);
  /// The whole CREATE VIEW.
  std::string encode() const;
  /// What follows its AS.
  std::string body() const;
  /// Whether it has references and results.
  bool is_bound() const { return !results.empty(); }
  bool operator==(const ViewText&) const = default;
};

}  // namespace ddb::sql
