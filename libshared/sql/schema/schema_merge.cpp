#include "sql/schema/schema_merge.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "sql/schema/changed_types.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema_text/identities.hpp"
#include "sql/schema_text/policy_text.hpp"

namespace ddb::sql {

namespace {

template <class Map, class Object>
void compare(const Map& before, const Map& after, std::vector<Object>& changed, std::vector<uint64_t>& gone) {
  for (const auto& [id, object] : after) {
    const auto old = before.find(id);
    if (old == before.end() || !shared_or_equal(old->second, object)) changed.push_back(object);
  }
  for (const auto& [id, object] : before) {
    if (!after.contains(id)) gone.push_back(id);
  }
}

/// How far an index has come is nobody's change of the table.
bool same_object(Table a, const Table& b) {
  if (a.indexes.size() != b.indexes.size()) return false;
  a.version = b.version;
  a.since = b.since;
  a.readable = b.readable;
  a.hidden = b.hidden;
  a.unwritten = b.unwritten;
  if (a.columns.size() != b.columns.size()) return false;
  for (size_t i = 0; i < b.columns.size(); ++i) a.columns[i].unsure = b.columns[i].unsure;
  for (size_t i = 0; i < b.indexes.size(); ++i) {
    a.indexes[i].state = b.indexes[i].state;
    a.indexes[i].moved = b.indexes[i].moved;
  }
  return a == b;
}
template <class Object>
bool same_object(const Object& a, const Object& b) {
  return a == b;
}

void take_progress(Table& changed, const Table& now) {
  for (Index& index : changed.indexes) {
    const Index* const is = now.index(index.id);
    if (is == nullptr) continue;
    index.state = is->state;
    index.moved = is->moved;
  }
}

template <class Map, class Object>
Result<void> check_untouched(const Map& base, const SchemaChanges& changes, const std::vector<Object>& changed, const Map& now) {
  const auto untouched = [&](uint64_t id, const std::string& name) -> Result<void> {
    const auto was = base.find(id);
    const auto is = now.find(id);
    const bool same = was == base.end() ? is == now.end() : is != now.end() && same_object(is->second, was->second);
    if (same) return {};
    return fail(Code::conflict, "the schema of " + name + " has changed", "restart the transaction");
  };
  for (const uint64_t id : changes.gone) {
    const auto was = base.find(id);
    if (was == base.end()) continue;  // of another kind
    if (auto may = untouched(id, was->second.name); !may) return may;
  }
  for (const Object& object : changed) {
    if (auto may = untouched(object.id, object.name); !may) return may;
  }
  return {};
}

/// The triggers and printed policies of `schema` that the changes replace or drop.
TriggerMap touched_triggers(const Schema& schema, const SchemaChanges& changes) {
  TriggerMap out;
  const auto add = [&](uint64_t id) {
    if (auto trigger = stored_trigger(schema, id)) out.emplace(id, *std::move(trigger));
  };
  for (const uint64_t id : changes.gone) add(id);
  for (const Trigger& trigger : changes.triggers) add(trigger.id);
  return out;
}

/// Whoever changes a type converts the tables that it knows. A table that the other side has defined meanwhile would be left out.
Result<void> check_types_reach_tables(const Schema& base, const SchemaChanges& changes, const Schema& now,
                                      const std::set<uint64_t>& converted) {
  const auto missed = [](const Table& table) {
    return fail(Code::conflict, "table " + table.name + " and the type of one of its columns were changed at the same time",
                "restart the transaction");
  };
  const ChangedTypes by_others{base, now};
  for (const Table& table : changes.tables)
    if (by_others.concerns(table)) return missed(table);
  for (const uint64_t id : converted)
    if (!base.tables.contains(id) || !same_object(base.tables.at(id), now.tables.at(id))) return missed(now.tables.at(id));
  return {};
}

}  // namespace

SchemaChanges difference(const Schema& before, const Schema& after) {
  SchemaChanges changes;
  compare(before.tables, after.tables, changes.tables, changes.gone);
  compare(before.objects(), after.objects(), changes.objects, changes.gone);
  compare(before.triggers, after.triggers, changes.triggers, changes.gone);
  for (const Policy* const policy : reprinted_policies(before, after)) changes.triggers.push_back(as_trigger(*policy, after));
  for (const auto& [id, policy] : before.policies)
    if (!after.policies.contains(id)) changes.gone.push_back(id);
  return changes;
}

Schema changed(Schema schema, const SchemaChanges& changes, const StatedIdentities& stated) {
  ObjectMap namespaces_before;
  std::vector<uint64_t> touched = changes.gone;
  for (const Table& table : changes.tables) touched.push_back(table.id);
  for (const SchemaObject& object : changes.objects) touched.push_back(object.id);
  const std::vector<Trigger> policies = printed_policies_of(schema, touched);
  for (const uint64_t id : changes.gone) namespaces_before.insert(schema.namespaces.extract(id)), schema.erase(id);
  for (const Table& table : changes.tables) schema.tables.insert_or_assign(table.id, table);
  for (const SchemaObject& object : changes.objects) schema.put(object);
  follow_table_names(schema, policies);
  for (const Trigger& trigger : changes.triggers) put_trigger(schema, trigger);
  identify_objects(schema, namespaces_before, stated);
  return schema;
}

std::set<uint64_t> changed_for_users(const Schema& before, const Schema& after) {
  std::set<uint64_t> changed;
  const auto same = [](const Schema& a, const Table& table) {
    const auto at = a.tables.find(table.id);
    return at != a.tables.end() && at->second.version == table.version;
  };
  for (const auto& [id, table] : before.tables)
    if (!same(after, table)) changed.insert(id);
  const auto compare_triggers = [&](const Schema& a, const Schema& b) {
    for (const auto& [id, trigger] : a.triggers) {
      const auto at = b.triggers.find(id);
      const Table* const table = a.find_table(trigger.table);
      if (table != nullptr && (at == b.triggers.end() || at->second != trigger)) changed.insert(table->id);
    }
    for (const auto& [id, policy] : a.policies) {
      const auto at = b.policies.find(id);
      if (a.tables.contains(policy.table) && (at == b.policies.end() || at->second != policy)) changed.insert(policy.table);
    }
  };
  compare_triggers(before, after);
  compare_triggers(after, before);
  for (const auto& [id, child] : after.tables) {
    if (same(before, child)) continue;
    for (const ForeignKey& key : foreign_keys(after, child))
      if (key.parent != nullptr) changed.insert(key.parent->id);
  }
  if (after.beyond == nullptr) return changed;
  const Schema none;
  const Schema& known = before.beyond == nullptr ? none : *before.beyond;
  const bool same_beyond =
      std::ranges::all_of(after.beyond->tables, [&](const auto& entry) { return same(known, entry.second); });
  for (const auto& [id, table] : after.beyond->tables)
    if (!same_beyond) changed.insert(id);
  return changed;
}

Result<Schema> merge(const Schema& base, const SchemaChanges& changes, const Schema& now) {
  auto may = check_untouched(base.tables, changes, changes.tables, now.tables);
  if (may) may = check_untouched(base.objects(), changes, changes.objects, now.objects());
  if (may) may = check_untouched(touched_triggers(base, changes), changes, changes.triggers, touched_triggers(now, changes));
  if (!may) return std::unexpected(may.error());
  Schema merged = changed(now, changes);
  const bool may_misplace = now.version != base.version && merged.namespaces != base.namespaces;
  if (const std::string name = may_misplace ? misplaced_object(merged) : ""; !name.empty())
    return fail(Code::conflict, "the schema of " + name + " has changed", "restart the transaction");
  const std::set<uint64_t> converted = ChangedTypes{now, merged}.tables_in(now);
  if (may = check_types_reach_tables(base, changes, now, converted); !may) return std::unexpected(may.error());
  ++merged.version;
  for (const uint64_t id : converted)  // so that no transaction goes on with the earlier type (SC6)
    if (merged.tables.contains(id)) merged.tables.edit(id).version = merged.version;
  for (const Table& table : changes.tables) {
    Table& taken = merged.tables.edit(table.id);
    if (now.tables.contains(table.id)) take_progress(taken, now.tables.at(table.id));
    taken.version = merged.version;
  }
  return merged;
}

}  // namespace ddb::sql
