// Finds the risks of a migration before it runs.
#pragma once

#include <string>
#include <vector>

#include "migrate/difference.hpp"

namespace ddb::migrate {

struct Warning {
  Place place;
  std::string rule;  // no-down, copy, not-null, foreign-key-index, unique, if-not-exists
  std::string text;
};

/// By place. `has_down`: there are parts down.
std::vector<Warning> warnings(const sql::Schema& before, const Difference& difference, bool has_down);

}  // namespace ddb::migrate
