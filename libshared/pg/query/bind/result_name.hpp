// The names of results.
#pragma once

#include <string>

#include "pg/parse/tree.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg::queries {

/// Returns what PostgreSQL calls a result that has no AS. With `schema`, a stored name such as "shop.f" gives its object's own.
std::string result_name(const Node& expression, const sql::Schema* schema = nullptr);

}  // namespace ddb::pg::queries
