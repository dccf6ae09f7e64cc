// A column that is declared with a domain has the type below it. A comment before that type names the domain, and goes when the type changes:
//
//   CREATE TABLE t (age /* domain "years" */ INT CONSTRAINT years_check CHECK (age >= 0))
#pragma once

#include <string>
#include <string_view>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

/// With a space behind it. `domain`: its stored name.
std::string domain_mark(std::string_view domain);
/// Empty: it has none, or an earlier release has declared it.
std::string domain_of(const sql::Table& table, std::string_view column);

}  // namespace ddb::pg
