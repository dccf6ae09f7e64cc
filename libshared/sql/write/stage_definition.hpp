// What a session changes in the CREATE TABLE of a stage. Both functions leave other statements as they are.
#pragma once

#include <string>

#include "sql/parse/schema.hpp"

struct sqlite3;

namespace ddb::sql {

/// The DEFAULTs of a typed table get the conversions of their columns (typed_values.hpp).
std::string with_converted_defaults(const Table& table, std::string create);
/// A CHECK that calls a volatile or stored function, or that has exceptions, holds only in the real pass. A stored row may fail it
/// by now, and paging that in would skip it.
std::string with_guarded_checks(sqlite3* db, const Schema& schema, const Table& stored, std::string create);

}  // namespace ddb::sql
