// The sources of a query for the rows that an UPDATE or DELETE changes.
#pragma once

#include <string_view>

#include "sql/parse/change_clauses.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::sql {

/// The FROM clause that has the changed table under its alias, and the change's own sources as `changes` leaves them.
Subtree sources_of_change(const ChangeClauses& clauses, Subtree table, std::string_view alias, const Replacements& changes);

}  // namespace ddb::sql
