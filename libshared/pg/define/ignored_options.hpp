// Options of tables, in WITH (...) and SET (...): ddb accepts all of them, and none has an effect.
#pragma once

#include <string>
#include <vector>

#include "pg/parse/tree.hpp"

namespace ddb::pg::define {

/// A warning for each option in a definition that may promise behaviour, such as CockroachDB's ttl_expire_after: all but those that
/// tune PostgreSQL's storage.
std::vector<std::string> ignored_options(const Node& root);

}  // namespace ddb::pg::define
