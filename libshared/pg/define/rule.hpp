// Reads CREATE RULE. Errors are thrown, as text.hpp says.
#pragma once

#include <string>

#include "pg/translate/reading.hpp"
#include "pg/translate/routine.hpp"

namespace ddb::pg::define {

/// Returns the rule with a condition and statements that a trigger of SQLite's can hold. `relation`: its stored name.
RuleCommand read_rule(const Node& root, const std::string& relation, const Reading& reading);

}  // namespace ddb::pg::define
