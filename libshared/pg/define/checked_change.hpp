// Changes of which PostgreSQL checks more than SQLite does. The checks are calls in an extra result column, which the client does not get:
//
//   INSERT INTO t VALUES (1), (1) ON CONFLICT (a) DO UPDATE ...   ... RETURNING pg_affects(a)
//   UPDATE part SET ... WHERE c    UPDATE root AS part SET ... WHERE (c) AND <bound> RETURNING CASE WHEN <bound> THEN 0 ELSE <error> END
#pragma once

#include <cstdint>
#include <optional>

#include "sql/parse/schema.hpp"
#include "sql/parse/statement_options.hpp"
#include "sql/tree/statement_writer.hpp"

namespace ddb::pg {

struct CheckedChange {
  sql::StatementPtr statement;
  uint64_t partition = 0;     // the id of the one that the client has named; zero: none
  bool ignores_keys = false;  // as that partition does
  std::shared_ptr<const sql::ViewPaths> view_paths = {};
  bool is_explained = false;  // so its rows are a plan, and lack the extra column
};

/// Of an INSERT, UPDATE or DELETE in SQLite's words, or its EXPLAIN.
/// nullopt: it needs no check. `schema`: with partitions as tables.
std::optional<CheckedChange> checked_change(const sql::ParsedStatement& s, const sql::Schema& schema,
                                            const sql::ViewPaths* given = nullptr);

}  // namespace ddb::pg
