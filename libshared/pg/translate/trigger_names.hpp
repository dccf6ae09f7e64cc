// The stored names of triggers and rules. Each has the name of its table, which it keeps when SQLite's dialect renames the table.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// Returns `usual`, or "audit on item 2, insert" if a trigger of another table than `table` has it. `own`: the id of the one to be named.
std::string unused_trigger_name(const sql::Schema& schema, const std::string& usual, std::string_view table, uint64_t own = 0);
/// Returns the CREATE TRIGGER of a rule, or of a trigger that calls a function, with such a name.
std::string with_unused_trigger_name(const sql::Schema& schema, std::string create, uint64_t own = 0);

}  // namespace ddb::pg
