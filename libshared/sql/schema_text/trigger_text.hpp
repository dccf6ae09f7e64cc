// Translates between the record of a trigger or a rule and the CREATE TRIGGER that stands for it in SQLite, in dumps and for release 0.5.0
// and before:
//
//   CREATE TRIGGER "t on item, insert" AFTER INSERT ON item BEGIN /* <CREATE TRIGGER> */ SELECT raise_error('...'), NEW."price"; END
#pragma once

#include <string>
#include <string_view>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Returns the body of such a trigger, from BEGIN to END.
std::string printed_body(const FunctionTrigger& function);
/// Returns the CREATE TRIGGER of a rule with its source.
std::string with_rule_source(std::string_view create, const RuleSource& source);
/// Returns the CREATE TRIGGER with these marks, and on this table or view for SQLite.
std::string placed_trigger(std::string_view create, std::string_view table, const TriggerMarks& marks);

/// Returns the trigger with these marks in its record and its text, and on this table or view for SQLite.
Trigger with_marks(Trigger trigger, const std::string& table, TriggerMarks marks);
/// Returns the trigger as it is after a partition has got another name.
Trigger with_renamed_partition(const Trigger& trigger, const std::string& name, const std::string& new_name);
/// Returns the trigger with another CREATE TRIGGER, and the record that this implies.
Trigger with_text(Trigger trigger, std::string create);

/// Reads any text as a CREATE TRIGGER.
TriggerRecord trigger_record_in(const ParsedStatement& create);
/// Gives a trigger its record if it has come as a text: from SQLite, a dump or an earlier release.
void read_record(Trigger& trigger);

}  // namespace ddb::sql
