// Adds hints to SQLite's errors, such as the name that was probably meant, or the column whose type does not match.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::shell {

/// Adds to errors about names and types what the schema knows; leaves others, and those that have a hint, as they are.
void add_remedy(Error& error, std::string_view statement, const sql::Schema& schema);

/// "datatype mismatch", with the column of the table that it is about.
void name_mismatch(Error& error, const sql::Table& table);

}  // namespace ddb::shell
