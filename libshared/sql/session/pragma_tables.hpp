// pragma_table_info() and its like: what SQLite's own would say of the session's connection, where nothing is as declared, the
// shadow says of the user's schema.
#pragma once

#include "base/result.hpp"

struct sqlite3;

namespace ddb::sql {

class Catalog;
class Executor;

/// Registers them on the executor's connection. The catalog must outlive it.
Result<void> add_pragma_tables(Executor& executor);

}  // namespace ddb::sql
