// Which constraint a refused change has met, as PostgreSQL tells its clients, who find the wrong field of a form by it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "pg/type/error.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg {

struct Violation {
  std::string message;
  std::string table;
  std::string constraint = {};  // of all but NOT NULL
  std::string detail = {};
  std::string column = {};  // of NOT NULL
};

/// `changed`: the table that the statement was about. nullopt: no constraint has refused it, or it is none that the schema has.
std::optional<Violation> violation_of(const SqlError& error, const sql::Schema& schema, std::string_view changed);

}  // namespace ddb::pg
