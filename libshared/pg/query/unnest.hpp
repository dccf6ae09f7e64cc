// unnest() in FROM: arrays as rows, whose columns the statement names.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

struct sqlite3_module;

namespace ddb::pg {

/// With which the quoted names of all these functions begin.
constexpr std::string_view unnest_prefix = "\"pg_unnest_";

/// The table function, as SQL names it, of so many arrays; with one column more than arrays the last numbers the rows.
/// SQLite's table functions take columns of the tables before them, and have names of their own for theirs: so there is one
/// for every list of names, which says them itself.
/// `texts`: see Typing::texts().
std::string unnest_function(size_t arrays, const std::vector<std::string>& columns, uint64_t texts = 0);

/// Of all of them; they read its columns out of their names.
const sqlite3_module& unnest_module();

}  // namespace ddb::pg
