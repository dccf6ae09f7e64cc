// What calls a user's function, and so stands in the way of DROP FUNCTION.
#pragma once

#include <string>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::pg {

struct Dependent {
  std::string what;  // "view v"
  std::string drop;  // the statement that CASCADE runs, in PostgreSQL's dialect
};

/// `function`: the view that holds it. Functions that call it are not among them, as in PostgreSQL; nor are the copies of earlier releases.
std::vector<Dependent> dependents_of(const sql::Schema& schema, const sql::View& function);

}  // namespace ddb::pg
