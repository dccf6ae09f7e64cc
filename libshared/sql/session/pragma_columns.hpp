// The columns of a PRAGMA, without running it. Drivers drop the rows of a statement that is described without columns.
#pragma once

#include <vector>

#include "sql/parse/answer.hpp"
#include "sql/parse/head.hpp"

namespace ddb::sql {

/// The columns that a session returns for it; none for one that returns no rows. The two flags are the session's state.
std::vector<ColumnInfo> pragma_columns(const ParsedStatement& s, bool in_block, bool has_transaction_name);

/// The columns that SQLite returns for it. SQLite runs some PRAGMAs while it prepares them, so this uses a database of its own.
/// Call it for none that changes the whole process, such as soft_heap_limit.
std::vector<ColumnInfo> sqlite_pragma_columns(const ParsedStatement& s);

}  // namespace ddb::sql
