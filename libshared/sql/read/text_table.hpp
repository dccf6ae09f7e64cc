// A full-text table as a virtual table of SQLite's, with FTS5's hidden columns and its functions bm25(), highlight() and snippet().
#pragma once

#include "base/result.hpp"
#include "sql/read/read_context.hpp"

namespace ddb::sql {

/// As a module of the table's name. Copies the table. The context must outlive the connection's statements.
Result<void> register_text_table(ReadContext& context, const Table& table);

}  // namespace ddb::sql
