// Rules are triggers of SQLite's, within which no function can write (RT2). So the interpreter runs those that may lead to one.
#pragma once

#include <set>
#include <string>

#include "pg/routine/values.hpp"
#include "sql/write/routines.hpp"

namespace ddb::pg::routines {

/// The texts of these rules.
std::set<std::string> interpreted_rules(const sql::Schema& schema);
/// As sql::Routines::fire(), but it throws Refusals. `row`: the type of the relation's rows.
bool fire_rule(Host& host, const sql::Firing& firing, const Kind& row);

}  // namespace ddb::pg::routines
