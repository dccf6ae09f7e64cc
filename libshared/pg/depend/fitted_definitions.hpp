// Makes the definitions that ddb-backup restores fit the functions that their database has now (J44).
#pragma once

#include <optional>

#include "base/result.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::pg::depend {

/// As backup::FitDefinitions.
Result<std::optional<sql::Schema>> fitted_definitions(const sql::Schema& saved, const sql::Schema& chosen,
                                                      const sql::Schema& present);

}  // namespace ddb::pg::depend
