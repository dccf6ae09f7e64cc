// The stored text of a view that a PostgreSQL client has created, and its parts.
//
//   CREATE VIEW v AS /* bound: 11 r 'n' 25 -1 0, o 't' '' '' 10 26, c 't' 'a' '' 5 13 */ /* query: SELECT lower(a) AS n FROM t */
//   SELECT pg_lower(t.a) AS n FROM t
//
// The first comment has the number of tokens of the SQL, each result with its type, and each reference with its anchor and offsets.
// Releases before 0.4.0 wrote only the second comment, and ignore the first.
#pragma once

#include <string>
#include <string_view>

#include "sql/parse/view_record.hpp"

namespace ddb::sql {

/// Reads any CREATE VIEW. References have the names that their anchors have now. A damaged binding counts as none.
ViewText view_in(std::string_view create);
/// Returns the whole CREATE VIEW.
std::string printed_view(const ViewText& view);
/// Returns what follows its AS, without the options.
std::string printed_body(const ViewText& view);
/// Returns the CREATE VIEW with these options in place of its own.
std::string with_view_options(std::string_view create, const ViewOptions& options);

}  // namespace ddb::sql
