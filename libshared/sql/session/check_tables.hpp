// The table functions pragma_integrity_check() and pragma_quick_check(). Their arguments are a table and its schema, both optional.
//
// SQLite itself calls the second one when ALTER TABLE adds a column with a CHECK to a temporary table.
#pragma once

namespace ddb::sql {

class Executor;

/// The executor must outlive the use of its connection. Returns SQLite's code.
int add_check_tables(Executor& executor);

}  // namespace ddb::sql
