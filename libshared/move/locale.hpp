// Gives a database of ddb the locale of another database, and shows where it still treats texts differently.
#pragma once

#include "move/catalog.hpp"

namespace ddb::move {

/// `ddb` must have no tables. If it refuses the locale, that is a finding.
void give_locale(Connection& source, Connection& ddb, std::vector<Finding>& findings);

/// Sorts the texts of each column on both sides, and maps their case; the first difference of each kind is a finding.
/// `sample`: what follows FROM in a query of some of the table's rows. Both connections have an empty search_path.
void compare_collations(const Table& table, const std::string& sample, Connection& postgres, Connection& ddb,
                        std::vector<Finding>& findings);

}  // namespace ddb::move
