#include "pg/definer/trigger_switcher.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/define/names.hpp"
#include "pg/definer/partition_store.hpp"
#include "sql/schema_text/trigger_text.hpp"

namespace ddb::pg {

/// `trigger`: the table's own, or its copy of an inherited one.
static sql::TriggerMarks switched_marks(const sql::Schema& schema, const sql::Trigger& trigger, const SwitchTrigger& change) {
  sql::TriggerMarks marks = descriptor_of(trigger).marks;
  if (const auto command = trigger_command(trigger); command && command->each_row)
    for (const Partition& below : partitions_of(schema, trigger.table))
      marks.states[below.name] = change.only ? marks.state_in(below.name) : change.state;
  (sql::same_name(descriptor_of(trigger).relation, trigger.table) ? marks.state : marks.states[trigger.table]) = change.state;
  return marks;
}

void TriggerSwitcher::step(const std::string& name, const SwitchTrigger& change) {
  PartitionStore{*this}.lock_root(name);
  const auto seen = with_temporaries(), stored = schema();
  const sql::Table* const table = seen->find_table(name);
  if (table == nullptr) stop("42P01", is_missing("relation", name));
  const bool disables = change.state != sql::TriggerState::origin;
  const bool is_temporary = table->id >= sql::temporary_ids;
  if (is_temporary && !change.name.empty()) define::unsupported("switching one trigger of a temporary table", "say ALL, or USER");
  // Release 0.4.0 applies ALL and USER to one connection, and could not undo a stored state.
  constexpr uint32_t cluster_level = 9;
  if (change.name.empty() && disables && (is_temporary || !session().has_cluster_level(cluster_level)))
    return switch_triggers(name, {.of_keys = change.of_keys, .of_triggers = true});
  if (change.name.empty() && !disables) switch_triggers(name, {});
  if (is_temporary) return;
  const std::vector<const sql::Trigger*> originals = stored->triggers_of(root_of(*stored, name));
  std::vector<sql::Restatement> changed;
  bool is_found = change.name.empty();
  for (const sql::Trigger* const trigger : seen->triggers_of(name)) {
    const auto original = std::ranges::find(originals, trigger->name, &sql::Trigger::name);
    if (original == originals.end()) continue;
    const auto command = trigger_command(*trigger);
    if (!change.name.empty() && (command ? command->name : trigger->name) != change.name) continue;
    if (!command && fires_in(change.state, true))
      define::unsupported("ENABLE REPLICA or ALWAYS of a trigger in SQLite's dialect", "let it call a function");
    is_found = true;
    const sql::Trigger switched = with_marks(**original, (*original)->table, switched_marks(*seen, *trigger, change));
    if (switched != **original) changed.push_back(sql::Restatement::of(switched));
  }
  if (!is_found) stop("42704", is_missing("trigger \"" + change.name + "\" for table", name));
  restate(changed);
  if (change.of_keys) switch_keys(*table, disables);
}

void TriggerSwitcher::switch_keys(const sql::Table& table, bool ignores) {
  const auto stored = schema();
  const sql::Table& root = *stored->find_table(root_of(*stored, table.name));
  bool has_keys = !descriptor_of(root).foreign_keys.empty();
  const auto refers = [&](const auto& key) { return sql::same_name(key.parent, root.name); };
  for (const auto& [id, child] : stored->tables)
    if (ignores && std::ranges::any_of(descriptor_of(child).foreign_keys, refers)) check_owner(child, "table"), has_keys = true;
  if (ignores && !has_keys) return;
  std::vector<Partition> partitions = partitions_of(*stored, table.name);
  if (const auto named = Partition::find(*stored, table.name)) {
    if (!ignores && descriptor_of(root).ignores_keys)
      notice(Severity::warning, "01000", "foreign keys stay off until ENABLE TRIGGER ALL of table " + root.name);
    partitions.push_back(*named);
  } else if (descriptor_of(root).ignores_keys != ignores) {
    restate({{root.id, sql::with_ignored_keys(root.sql, ignores)}});
  }
  for (Partition& partition : partitions) {
    partition.ignores_keys = ignores && table.id != root.id;
    PartitionStore{*this}.put(partition);
  }
}

}  // namespace ddb::pg
