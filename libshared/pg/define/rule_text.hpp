// A rule as the trigger that stores it, and as the CREATE RULE that catalogs and pg_dump show.
#pragma once

#include <string>
#include <string_view>

#include "pg/translate/reading.hpp"
#include "pg/translate/routine.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::pg::define {

/// Returns the name of its trigger.
std::string stored_rule(std::string_view name, std::string_view table);

/// Returns the CREATE TRIGGER that runs the rule's statements for each row, and holds its source. Errors are thrown.
std::string rule_trigger(const RuleCommand& rule, const Reading& reading);

/// Whether the rule has a source that means its SQL. A rename in SQLite's dialect changes only the SQL.
bool has_valid_source(const sql::Trigger& rule, const sql::Schema& schema, const Zone& zone);

/// Returns the CREATE TRIGGER of a stored rule with another source. Errors are thrown.
std::string rule_from_source(const sql::Trigger& rule, const sql::RuleSource& source, Reading reading);

/// Whether the rule has DO INSTEAD.
bool is_instead(const sql::Trigger& rule);

/// Returns the CREATE RULE for a client with this search path. The trigger's SQL is shown in place of a source that is not valid.
std::string shown_rule(const sql::Trigger& rule, const sql::Schema& schema, const Zone& zone,
                       const std::vector<std::string>& path);

}  // namespace ddb::pg::define
