// The replacements of SQLite's functions. For a database that is not adopted, each calls the original.
#pragma once

#include "sqlite/calls.hpp"

namespace ddb::sqlite::call {

#define DDB_SQLITE_DECLARE(result, name, parameters, arguments) result name parameters;
DDB_SQLITE_CALLS(DDB_SQLITE_DECLARE)
#undef DDB_SQLITE_DECLARE

}  // namespace ddb::sqlite::call

namespace ddb::sqlite {

/// See calls.hpp.
const Calls* attach(const Calls& own_calls);

}  // namespace ddb::sqlite
