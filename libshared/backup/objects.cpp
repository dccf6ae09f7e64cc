#include "backup/objects.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <set>

#include "backup/rights.hpp"
#include "sql/execute/restore.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/possible_names.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema/twin_names.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/partition_tree.hpp"
#include "sql/schema_text/policy_text.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"

namespace ddb::backup {

namespace {

bool is_migrated(const sql::Schema& schema, const sql::Table& table) {
  return std::ranges::any_of(schema.open, [&](const sql::OpenMigration& open) {
    return std::ranges::count(open.next.tables, table.id, &sql::Table::id) + std::ranges::count(open.next.gone, table.id) > 0;
  });
}

/// Indexes are called NAME_index then, because the originals may still be there. SQLite does the rest, as for ALTER TABLE.
Result<sql::Table> renamed_table(const sql::Schema& saved, sql::Table table, const std::string& name) {
  if (sql::same_name(table.name, name)) return table;
  for (sql::Index& index : table.indexes) {
    if (index.sql.empty()) continue;
    const sql::ParsedStatement s = sql::parse_statement(index.sql);
    if (s.head.name.empty() || s.head.on_table.empty())
      return fail(Code::bad_data, "the definition of index " + index.name + " cannot be read");
    index.name = name + "_" + index.name;
    index.identity = {index.identity.kind};
    const sql::Token old = s.tokens[s.head.name.last - 1];
    index.sql.replace(old.offset, old.size, sql::quote_name(index.name));
  }
  sql::Schema alone;
  alone.next_id = saved.next_id;
  alone.namespaces = saved.namespaces;
  alone.tables.emplace(table.id, table);
  const auto shadow = sql::ShadowCatalog::open(alone);
  if (!shadow) return std::unexpected(shadow.error());
  auto renamed =
      (*shadow)->execute(fmt::format("ALTER TABLE {} RENAME TO {}", sql::quote_name(table.name), sql::quote_name(name)));
  if (!renamed) return std::unexpected(renamed.error());
  if (renamed->next_id != alone.next_id)
    return fail(Code::internal, "table " + table.name + " would lose its keys with its name");
  return renamed->tables.begin()->second;
}

/// Collects objects, and then what their descriptors name. A source without references, such as the body of a function, which PostgreSQL
/// does not bind either, needs whatever its names can mean.
class Closure {
 public:
  explicit Closure(const sql::Schema& saved) : saved_{saved} { chosen_.schema.next_id = saved.next_id; }

  void add(const sql::Table& table) {
    if (!chosen_.schema.tables.emplace(table.id, table)) return;
    const sql::Restore within{home_, table.identity.schema};
    need_namespace_of(table.identity);
    for (const sql::Column& column : table.columns) {
      const sql::ParsedStatement type = sql::parse_statement(column.type);  // a user's type follows a word for its kind
      need(type.is_identifier(1) ? type.name(1) : column.type);
      need_collations_in(column.type);
      need_sequence_of(column);
    }
    for (const auto& column : descriptor_of(table).columns) need(column.domain);
    add_uses(descriptor_of(table).uses);
    for (const sql::Index& index : table.indexes) add_uses(descriptor_of(index).uses);
  }

  void add(const sql::SchemaObject& view) {
    if (chosen_.schema.objects().contains(view.id)) return;
    chosen_.schema.put(view);
    const sql::Restore within{home_, view.identity.schema};
    need_namespace_of(view.identity);
    add_uses(descriptor_of(view).uses);
    std::visit([&](const auto& object) { this->add_uses(object); }, descriptor_of(view).object);
    if (view.record) std::visit([&](const auto& definition) { this->add_uses(definition); }, view.record->definition);
  }

  void add(const sql::Trigger& trigger) {
    if (!chosen_.schema.triggers.emplace(trigger.id, trigger).second) return;
    const sql::Restore within{home_, trigger.identity.schema};
    add_uses(descriptor_of(trigger).uses);
    add_source(trigger.sql);
  }

  void add(const sql::Policy& policy) {
    if (!chosen_.schema.policies.emplace(policy.id, policy).second) return;
    const sql::Restore within{home_, sql::as_trigger(policy, chosen_.schema).identity.schema};
    add_source(policy.visible);
    add_source(policy.check);
  }

  /// Its triggers and policies, the query of a materialized view, and partitions.
  void add_parts_of(const std::string& name) {
    for (const sql::Trigger* trigger : saved_.triggers_and_rules_of(name)) add(*trigger);
    for (const sql::Policy* policy : saved_.policies_on(name)) add(*policy);
    for (const sql::Partition& below : sql::partitions_of(saved_, name)) {
      chosen_.needed.insert(below.id);
      add(saved_.views.at(below.id));
      for (const sql::Trigger* trigger : sql::triggers_on(saved_, below.name)) add(*trigger);
      for (const sql::Policy* policy : saved_.policies_on(below.name)) add(*policy);
    }
    need(name + std::string{sql::materialized_query_suffix});
  }

  /// The root stores the rows, constraints, indexes and triggers of a partition.
  void add_root_of(const sql::Partition& partition) {
    const sql::Table& root = *saved_.find_table(partition.root);
    chosen_.needed.insert(root.id);
    add(root);
    for (const sql::Trigger* trigger : sql::triggers_on(saved_, partition.name)) add(*trigger);
  }

  const sql::Schema& schema() const { return chosen_.schema; }

  ChosenObjects take(const std::vector<uint64_t>& named) && {
    for (const uint64_t id : named) chosen_.needed.erase(id);
    if (!saved_.access) return std::move(chosen_);
    const auto is_chosen = [&](uint64_t id) {
      return chosen_.schema.tables.contains(id) || chosen_.schema.objects().contains(id);
    };
    chosen_.schema.access = std::make_shared<const sql::Access>(rights_on(*saved_.access, is_chosen));
    return std::move(chosen_);
  }

 private:
  void need_sequence_of(const sql::Column& column) {
    if (const auto found = sql::find_sequence(saved_, sql::drawn_by(column))) need(*found->table);
  }

  // One for each kind of object, so that a new kind does not compile without its own.
  void add_uses(const sql::ViewText& view) {
    if (!view.is_bound()) add_source(view.query.source + " " + view.sql);
    for (const sql::Reference& use : view.query.references) need(use.object);
  }
  void add_uses(const sql::MaterializedQuery& query) { add_uses(query.text); }
  void add_uses(const sql::CompositeDescriptor& type) {
    for (const auto& attribute : type.attributes) add_source(attribute.type);
  }
  void add_uses(const sql::DomainDescriptor& domain) { add_source(domain.source); }
  void add_uses(const sql::RoutineDescriptor& routine) { add_source(routine.source); }
  void add_uses(const sql::ModuleTable& table) { add_source(table.arguments); }
  void add_uses(const sql::PartitionDescriptor& partition) {
    for (const auto& [column, value] : partition.defaults) {
      need_sequence_of({.name = column, .type = {}, .default_sql = value, .missing = {}});
      add_uses(sql::ExpressionUses::decode(sql::parse_statement("(" + value + ")"), 0));
    }
  }
  void add_uses(const sql::Recorded&) {}
  void add_uses(const sql::EnumDescriptor&) {}
  void add_uses(const sql::RangeTypeDescriptor&) {}
  void add_uses(const sql::NamespaceDescriptor&) {}
  void add_uses(const sql::ExtensionDescriptor&) {}
  void add_uses(const sql::CollationDescriptor&) {}

  void add_uses(const sql::ExpressionUses& uses) {
    for (const std::string& routine : uses.routines) need(routine);
    for (const std::string& order : uses.collations) need_collations_in(order);
    for (const std::string& source : uses.sources) add_source(source);  // for casts, and functions that were inlined
  }

  void add_source(const std::string& source) {
    const std::set<sql::PossibleName> names = sql::possible_names(source);
    const auto is_named = [&](const auto& object) {
      const sql::ObjectIdentity& identity = object.identity;
      const bool is_on_path = identity.schema == "public" || identity.schema == home_;
      return names.contains({is_on_path ? "" : sql::to_lower(identity.schema), sql::to_lower(identity.name)}) ||
             names.contains({"", sql::to_lower(object.name)});
    };
    for (const sql::PossibleName& one : saved_.collations.empty() ? std::set<sql::PossibleName>{} : names)
      if (one.name != "default")
        need(sql::plain_stored_name({one.qualifier.empty() ? "public" : one.qualifier, one.name}).append(sql::collation_suffix));
    for (const sql::PossibleName& one : names)
      if (!one.qualifier.empty()) need_namespace_of({.schema = one.qualifier});
    for (const sql::ObjectMap* const objects : {&saved_.views, &saved_.types, &saved_.routines})
      for (const auto& [id, object] : *objects)
        if (is_named(object)) need(object);
    for (const auto& [id, table] : saved_.tables)
      if (sql::Sequence::of(table) && is_named(table)) need(table);
  }

  /// `text`: a type or an order. The locale belongs to the database, and stays with it.
  void need_collations_in(std::string_view text) {
    for (const auto& [id, object] : saved_.collations)
      if (object.name != sql::default_collation_name &&
          sql::to_lower(text).contains(sql::to_lower(sql::object_as<sql::CollationDescriptor>(object)->order)))
        need(object);
  }

  void need_namespace_of(const sql::ObjectIdentity& object) {
    if (const sql::SchemaObject* const space = saved_.find_namespace(object.schema)) need(*space);
  }

  void need(const std::string& stored) {
    if (const sql::SchemaObject* const view = saved_.find_object(stored)) need(*view);
    if (const sql::Table* const table = saved_.find_table(stored)) need(*table);
  }

  void need(const sql::Table& table) {
    if (!sql::Sequence::of(table) || chosen_.schema.tables.contains(table.id)) return;
    chosen_.needed.insert(table.id);
    add(table);
  }

  void need(const sql::SchemaObject& view) {
    // To its users a partition is a table, and no table comes unless it is named.
    if (view.kind() == sql::ObjectKind::partition || chosen_.schema.objects().contains(view.id)) return;
    chosen_.needed.insert(view.id);
    add(view);
    add_parts_of(view.name);
  }

  const sql::Schema& saved_;
  ChosenObjects chosen_;
  std::string home_;  // the schema of the object whose uses are being added
};

/// A copy without its policies would show all rows to those who have rights on it.
Result<void> add_policies(const sql::Schema& saved, const sql::Table& table, const sql::Table& copy, const RenamePolicy& rename,
                          Closure& closure) {
  for (const sql::Policy* const policy : saved.policies_on(table.name)) {
    auto renamed = rename && !policy->is_switch() ? rename(saved, *policy, copy) : Result<sql::Policy>{*policy};
    if (!renamed) return std::unexpected(renamed.error());
    renamed->trigger = sql::free_trigger_name(*renamed, closure.schema(), copy.name);
    closure.add(*renamed);
  }
  return {};
}

/// Takes a table or another object out of `schema`, with its triggers and policies.
void erase_with_parts(sql::Schema& schema, uint64_t id, const std::string& name) {
  std::erase_if(schema.triggers, [&](const auto& entry) { return sql::same_name(entry.second.table, name); });
  std::erase_if(schema.policies, [&](const auto& entry) { return entry.second.table == id; });
  schema.erase(id);
}

/// J41. Sorts the chosen partitions of one root into those that the database has, and those that have to return to it.
Result<void> fit_partitions(const ChosenObjects& chosen, const sql::Table& root, const sql::Schema& present,
                            FittedObjects& fitted) {
  const std::vector<sql::Partition> now = sql::partitions_of(present, root.name);
  const bool is_root_there = present.find_table(root.name) != nullptr, is_root_named = !chosen.needed.contains(root.id);
  for (const sql::Partition& partition : sql::partitions_of(chosen.schema, root.name)) {
    const bool is_named = !chosen.needed.contains(partition.id);
    const bool is_in_use = present.find_object(partition.name) != nullptr || present.find_table(partition.name) != nullptr;
    if (!is_root_there && !is_root_named)
      return fail(Code::refused, fmt::format("partition {} cannot return without table {}", partition.name, root.name),
                  "name that with --table");
    if (is_in_use && (is_named || !is_root_there) && !sql::same_name(sql::root_of(present, partition.name), root.name))
      return fail(Code::exists, fmt::format("{} exists, and is no partition of table {}", partition.name, root.name),
                  "rename it first, or restore the partitioned table with --as");
    if (!is_root_there) continue;
    if (is_named && !is_root_named) fitted.wanted_rows[root.id].push_back(partition.condition);
    const bool is_renamed = !is_named && std::ranges::count(now, partition.condition, &sql::Partition::condition) > 0;
    if (!is_in_use && !is_renamed) fitted.partitions.push_back(partition.name);
    erase_with_parts(fitted.fresh, partition.id, partition.name);
  }
  return {};
}

}  // namespace

Result<ChosenObjects> choose_objects(const sql::Schema& saved, const std::vector<std::string>& names, const std::string& as,
                                     const std::string& when, const RenamePolicy& rename_policy) {
  Closure closure{saved};
  std::vector<uint64_t> named;
  for (const std::string& name : names) {
    const sql::Table* const table = saved.find_table(name);
    const sql::SchemaObject* const view = saved.find_object(name);
    if (table == nullptr && view == nullptr)
      return fail(Code::not_found, fmt::format("the backup has no table {} at {}", name, when),
                  "name a moment at which it existed, with --to; ddb-backup history shows when it was dropped");
    const auto partition = sql::Partition::find(saved, name);
    if (const sql::Table* const rows = partition ? saved.find_table(partition->root) : table;
        rows != nullptr && is_migrated(saved, *rows))
      return fail(Code::refused, fmt::format("table {} was being migrated at {}", name, when),
                  "name another moment, or restore everything");
    named.push_back(table != nullptr ? table->id : view->id);
    if (as.empty()) {
      table != nullptr ? closure.add(*table) : closure.add(*view);
      closure.add_parts_of(name);
      if (partition) closure.add_root_of(*partition);
      continue;
    }
    if (partition)
      return fail(Code::usage, name + " is a partition, and cannot get another name",
                  "leave --as out, or name table " + partition->root);
    if (table == nullptr) return fail(Code::usage, name + " is a view, and cannot get another name", "leave --as out");
    const auto renamed = renamed_table(saved, *table, as);
    if (!renamed) return std::unexpected(renamed.error());
    closure.add(*renamed);
    if (auto added = add_policies(saved, *table, *renamed, rename_policy, closure); !added) return std::unexpected(added.error());
  }
  return std::move(closure).take(named);
}

Result<FittedObjects> fit_objects(const ChosenObjects& chosen, const sql::Schema& present, bool merges) {
  FittedObjects fitted{chosen.schema, {}};
  const auto leave_out = [&](uint64_t id, const std::string& name) -> Result<void> {
    if (!merges && !chosen.needed.contains(id))
      return fail(Code::exists, "table " + name + " exists already",
                  "add the rows that it lacks with --missing, or give the restored one another name with --as");
    erase_with_parts(fitted.fresh, id, name);
    return {};
  };
  for (const auto& [id, table] : chosen.schema.tables) {
    const auto sorted = descriptor_of(table).partition_key ? fit_partitions(chosen, table, present, fitted) : Result<void>{};
    if (!sorted) return std::unexpected(sorted.error());
    const sql::Table* const there = present.find_table(table.name);
    if (there == nullptr) continue;
    if (auto left = leave_out(id, table.name); !left) return std::unexpected(left.error());
    fitted.kept.emplace_back(table, *there);
  }
  for (const auto& [id, view] : chosen.schema.objects()) {
    if (present.find_object(view.name) == nullptr && present.find_table(view.name) == nullptr) continue;
    if (auto left = leave_out(id, view.name); !left) return std::unexpected(left.error());
  }
  return fitted;
}

}  // namespace ddb::backup
