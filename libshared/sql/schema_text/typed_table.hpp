// The mark of a typed table, whose columns hold only values of PostgreSQL's types (../write/typed_values.hpp):
//
//   CREATE TABLE visit (/* pg types */ id uuid, at timestamptz)
//
// It needs no schema level: a gateway of an earlier release ignores it, and writes what it has always written.
#pragma once

#include <string>
#include <string_view>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

bool is_typed(const Table& table);
/// Adds the mark to a CREATE TABLE that has a list of columns.
std::string with_typed_mark(std::string create);

}  // namespace ddb::sql
