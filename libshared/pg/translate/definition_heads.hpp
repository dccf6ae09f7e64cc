// Puts other names into CREATE TRIGGER.
#pragma once

#include <string>
#include <string_view>

#include "pg/translate/routine.hpp"

namespace ddb::pg {

/// A CREATE TRIGGER of either dialect with another name.
std::string with_trigger_name(std::string_view definition, std::string_view name);
/// The CREATE TRIGGER with the present names of its table and columns, which SQLite renames only outside of that text.
std::string present_definition(const TriggerCommand& command, const std::string& table, const sql::Schema& schema);

}  // namespace ddb::pg
