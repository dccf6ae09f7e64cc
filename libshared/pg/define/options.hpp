// Options of tables and columns that SQLite lacks. Errors are thrown, as text.hpp says.
#pragma once

#include <string>
#include <vector>

#include "pg/define/text.hpp"

namespace ddb::pg::define {

/// A warning for each option in a definition that may promise behaviour, such as CockroachDB's ttl_expire_after: all but those that
/// tune PostgreSQL's storage.
std::vector<std::string> ignored_options(const Node& root);
/// Of ALTER COLUMN ... SET (...) or RESET (...): the statements for the options that begin with "ddb.", as pg_attribute shows them.
std::vector<std::string> own_options(const std::string& table, const Node& change);

}  // namespace ddb::pg::define
