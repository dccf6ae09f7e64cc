#include "pg/definer/partition_store.hpp"

#include <algorithm>

#include "base/rule.hpp"
#include "pg/define/names.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/schema_text/policy_text.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"
#include "sql/schema_text/trigger_text.hpp"

namespace ddb::pg {

void PartitionStore::lock_root(const std::string& relation) {
  const std::string root = root_of(*stored(), relation);
  lock(root);
  if (const auto schema = stored(); const sql::Table* const table = schema->find_table(root)) check_owner(*table, "table");
  const auto seen = with_temporaries();
  if (const sql::Table* const named = seen->find_table(relation); named != nullptr && DDB_KEEPS("SE9.owner"))
    check_owner(*named, "table");
  if (root_of(*stored(), relation) != root) lock_root(relation);
}

OwnConstraints PartitionStore::constraints(const std::string& root) {
  const auto schema = stored();
  if (schema->find_table(root) == nullptr) stop("42P01", is_missing("relation", root));
  return {*schema, *schema->find_table(root)};
}

void PartitionStore::put(const std::string& root, OwnConstraints own) {
  const auto schema = stored();
  const sql::Table& table = *schema->find_table(root);
  restate({{table.id, std::move(own).create_text(table)}});
}

void PartitionStore::put(const Partition& partition) {
  const auto schema = stored();
  const auto was = Partition::find(*schema, partition.name);
  std::string text = partition.create_text();
  if (was && was->create_text() == text) return;
  if (schema->find_table(partition.root)->id >= sql::temporary_ids)
    execute({"DROP VIEW IF EXISTS " + sql::quote_name(partition.name), text.insert(text.find(' '), " TEMP")});
  else if (was) restate({{was->id, text}});
  else execute({text});
}

void PartitionStore::put(const Partitioning& bounds, OwnConstraints own) {
  own.set_key(bounds.parent().condition, bounds.key(), bounds.key_check());
  const Partition* const rest = bounds.default_partition();
  const std::string condition = rest != nullptr ? bounds.default_condition() : "";
  if (rest != nullptr && rest->condition != condition) {
    own.rebase(rest->condition, condition);
    std::vector<Partition> moved = partitions_of(*stored(), rest->name);
    moved.push_back(*rest);
    for (const Partition& from : moved) {
      Partition to = from;
      to.condition = sql::rebased_condition(from.condition, rest->condition, condition);
      execute(move(from, to));
    }
  }
  put(bounds.parent().root, std::move(own));
}

std::vector<std::string> PartitionStore::move(const Partition& from, const Partition& to) {
  const auto schema = stored();
  std::vector<std::string> creates;
  for (const sql::Index& index : own_indexes(*schema->find_table(from.root), from)) {
    std::string text = index_on_root(index.sql, to);
    if (text == index_on_root(index.sql, from)) continue;
    execute({"DROP INDEX " + sql::quote_name(index.name)});
    creates.push_back(std::move(text));
  }
  put(to);
  return creates;
}

void PartitionStore::drop_unused(const std::vector<std::string>& sequences) {
  for (const std::string& name : sequences) {
    const auto schema = stored();
    const sql::Table* const sequence = schema->find_table(name);
    if (sequence == nullptr || !sql::drawn_from(*schema, *sequence).empty()) continue;
    if (sequence->id >= temporary_ids || must(session().rights())->owns(sequence->id))
      execute({"DROP TABLE " + sql::quote_name(name)});
  }
}

PartitionStore::Attached PartitionStore::take_triggers(const std::string& relation) {
  const auto schema = stored();
  Attached out;
  const auto add = [&](const std::string& name) {
    for (const sql::Trigger* const trigger : triggers_on(*schema, name)) out.triggers.push_back(*trigger);
    for (const sql::Policy* const policy : schema->policies_on(name)) out.policies.emplace_back(name, *policy);
  };
  add(relation);
  for (const Partition& below : partitions_of(*schema, relation)) add(below.name);
  for (const sql::Trigger& trigger : out.triggers) execute({"DROP TRIGGER " + sql::quote_name(trigger.name)});
  for (const auto& [name, policy] : out.policies) execute({"DROP TRIGGER " + sql::quote_name(policy.trigger)});
  return out;
}

void PartitionStore::give_triggers(const Attached& taken) {
  for (const auto& [relation, policy] : taken.policies)
    if (DDB_KEEPS("SE13.attach")) store(sql::new_policy(policy, *stored(), relation));
  for (const sql::Trigger& trigger : taken.triggers) {
    const auto schema = stored();
    const std::string& relation = descriptor_of(trigger).relation;
    const std::string root = root_of(*schema, relation);
    sql::TriggerMarks marks = descriptor_of(trigger).marks;
    marks.partition = root == relation ? "" : relation;
    execute({stating(sql::placed_trigger(trigger.sql, root, marks), {trigger.identity.kind, "", trigger.identity.name})});
  }
}

void PartitionStore::pass_trigger_states(const std::string& parent, const std::vector<std::string>& added) {
  const auto schema = stored();
  const std::string root = root_of(*schema, parent);
  std::vector<sql::Restatement> changed;
  for (const sql::Trigger* const trigger : schema->triggers_of(root)) {
    sql::TriggerMarks marks = descriptor_of(*trigger).marks;
    std::erase_if(marks.states, [&](const auto& entry) { return root_of(*schema, entry.first) != root; });
    for (const std::string& name : added)
      if (marks.states.contains(parent)) marks.states[name] = marks.state_in(parent);
    if (marks != descriptor_of(*trigger).marks) changed.push_back(sql::Restatement::of(with_marks(*trigger, root, marks)));
  }
  restate(changed);
}

}  // namespace ddb::pg
