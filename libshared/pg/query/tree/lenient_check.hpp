// Checks whose refusals count only under ddb.strict.
#pragma once

#include "pg/query/tree/refusal.hpp"
#include "sql/parse/leniency.hpp"

namespace ddb::pg::queries {

/// Runs `check`, which throws what PostgreSQL refuses. Without ddb.strict, that Refusal is dropped and counts as a use of the leniency.
void check_unless_lenient(const sql::Strictness& strictness, sql::Leniency leniency, const auto& check) {
  try {
    if (strictness.is_of_client()) check();
  } catch (const Refusal&) {
    if (!strictness.allows(leniency)) throw;
  }
}

}  // namespace ddb::pg::queries
