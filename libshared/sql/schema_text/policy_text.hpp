// Translates between a Policy and the trigger that stands for it in SQLite, in dumps and for release 0.5.0 and before. That never fires,
// because its table has no such column:
//
//   CREATE TRIGGER "row security on note" AFTER UPDATE OF row_security_note ON "note" BEGIN SELECT 'enabled'; END
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Returns a value for Policy::trigger that is not in use in `schema`.
std::string free_trigger_name(const Policy& policy, const Schema& schema, std::string_view table);
/// Returns the policy as a new one of a table or a partition of `schema`, for Session::define().
Policy new_policy(Policy policy, const Schema& schema, std::string_view table);

/// Returns the CREATE TRIGGER of a policy on the relation with this stored name. To SQLite a partition is a view.
std::string policy_trigger_text(const Policy& policy, std::string_view table, bool on_view);
/// Prints a policy whose table is in `schema`.
Trigger as_trigger(const Policy& policy, const Schema& schema);
/// Returns the trigger, or the printed policy, with this id; nullopt: there is neither.
std::optional<Trigger> stored_trigger(const Schema& schema, uint64_t id);
/// Returns all triggers and printed policies: the triggers of the schema as SQLite sees them.
TriggerMap stored_triggers(const Schema& schema);
/// Returns those that were created on one relation, in order of creation.
std::vector<Trigger> stored_triggers_on(const Schema& schema, std::string_view relation);
/// Returns the policies of `after` that `before` lacks or prints otherwise, as it does if their table was renamed.
std::vector<const Policy*> reprinted_policies(const Schema& before, const Schema& after);

/// Reads the text of a trigger. The result has no table yet; nullopt: it is an ordinary trigger.
std::optional<Policy> policy_in(const Trigger& trigger);
/// Adds a trigger, or the policy that it stands for, in place of either with its id. The table of a policy must be there already: without
/// one it remains a trigger, which SQLite then refuses. The text is not read if `printed_from` or the trigger's record has the fields.
void put_trigger(Schema& schema, Trigger trigger, const Policy* printed_from = nullptr);
/// Prints the policies of the tables and partitions with these ids, before a change replaces or erases those.
std::vector<Trigger> printed_policies_of(const Schema& schema, std::span<const uint64_t> relations);
/// Call it with those once the relations are changed, and before the change's own triggers are put. Earlier releases know a policy's
/// table only by name, so a policy whose table has lost that name passes to the one that has taken it.
void follow_table_names(Schema& schema, const std::vector<Trigger>& printed);

}  // namespace ddb::sql
