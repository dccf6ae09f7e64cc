#include "sql/change/restated_schema.hpp"

#include <algorithm>
#include <set>

#include "base/assert.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/statement.hpp"
#include "sql/parse/text_definition.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema/shadow_reader.hpp"
#include "sql/schema_text/identities.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/policy_text.hpp"

namespace ddb::sql {

namespace {

Result<void> check_name_is_free(const Schema& schema, const std::string& was, const std::string& name) {
  if (same_name(was, name)) return {};
  if (name.starts_with('$') || name.ends_with("$w") || to_lower(name).starts_with("sqlite_"))
    return fail(SqlState::reserved_name, "object name reserved for internal use: " + name);
  if (schema.find_table(name) == nullptr && schema.find_object(name) == nullptr && schema.find_table_of_index(name) == nullptr &&
      owner_of_part(schema, name) == nullptr)
    return {};
  return std::unexpected(
      Error{SqlState::duplicate_table, "table " + name + " already exists"}.with(Cause::duplicate_table, {.name = name}));
}

Result<void> put_record(SchemaObject object, Schema& schema) {
  DDB_ASSERT(object.record.has_value());
  const auto found = schema.objects().find(object.id);
  const SchemaObject* const was = found != schema.objects().end() ? &found->second : nullptr;
  if (object.id != 0 && was == nullptr) return std::unexpected(no_such_table(object.name));
  if (auto free = check_name_is_free(schema, was != nullptr ? was->name : "", object.name); !free) return free;
  object.identity = was != nullptr && was->name == object.name ? was->identity : ObjectIdentity{object.record->kind()};
  if (was == nullptr) object.id = schema.next_id++;
  schema.put(std::move(object));
  return {};
}

Result<void> put_record(Policy policy, Schema& schema) {
  if (!schema.has_relation(policy.table) || (policy.id != 0 && !schema.policies.contains(policy.id)))
    return fail(Code::conflict, "the table of " + policy.trigger + " has changed", "restart the transaction");
  if (const uint64_t namesake = schema.trigger_id(policy.trigger); namesake != 0 && namesake != policy.id)
    return fail(SqlState::duplicate_table, "trigger " + policy.trigger + " already exists");
  if (policy.id == 0) policy.id = schema.next_id++;
  const uint64_t id = policy.id;
  schema.policies.insert_or_assign(id, std::move(policy));
  return {};
}

Result<void> put_record(Trigger trigger, Schema& schema) {
  const auto was = schema.triggers.find(trigger.id);
  if (was == schema.triggers.end() || was->second.name != trigger.name)
    return fail(Code::conflict, "trigger " + trigger.name + " has changed", "restart the transaction");
  trigger.identity.schema.clear();  // it follows the table
  put_trigger(schema, std::move(trigger));
  return {};
}

/// Sets definitions and names, and adds the ids of the tables that change to `tables`.
Result<void> put_restatement(const Restatement& one, Schema& schema, std::set<uint64_t>& tables) {
  if (const auto* const object = std::get_if<SchemaObject>(&one.record)) return put_record(*object, schema);
  if (const auto* const policy = std::get_if<Policy>(&one.record)) return put_record(*policy, schema);
  if (const auto* const trigger = std::get_if<Trigger>(&one.record)) return put_record(*trigger, schema);
  const ParsedStatement s = parse_statement(one.sql);
  if (s.head.object.empty() || !is_blank(s.text.substr(s.tail)))
    return fail(SqlState::syntax_error, "this is no definition: " + one.sql);
  const std::string& name = s.head.object.back();
  if (const auto view = schema.objects().find(one.id); view != schema.objects().end()) {
    if (auto free = check_name_is_free(schema, view->second.name, name); !free) return free;
    const SchemaObject& was = view->second;
    schema.put({one.id, name, was.kind() == ObjectKind::view ? as_ordinary_view(one.sql) : one.sql, oldest_sqlite_for(one.sql),
                name == was.name ? was.identity : ObjectIdentity{}});
    return {};
  }
  if (const auto was = stored_trigger(schema, one.id)) {
    if (const uint64_t namesake = schema.trigger_id(name); namesake != 0 && namesake != one.id)
      return fail(SqlState::duplicate_table, "trigger " + name + " already exists");
    put_trigger(schema, {one.id, name, s.own_name(s.head.on_table), one.sql, oldest_sqlite_for(one.sql),
                         ObjectIdentity{was->identity.kind, "", was->identity.name}});
    return {};
  }
  const auto has_it = [&](const auto& table) { return table.first == one.id || table.second.index(one.id) != nullptr; };
  const auto owner = std::ranges::find_if(schema.tables, has_it);
  if (owner == schema.tables.end()) return std::unexpected(no_such_table(name));
  Table& table = schema.tables.edit(owner->first);
  tables.insert(table.id);
  if (table.id == one.id) return table.sql = one.sql, Result<void>{};
  Index& index = *std::ranges::find(table.indexes, one.id, &Index::id);
  if (auto free = check_name_is_free(schema, index.name, name); !free) return free;
  index.name = name, index.sql = one.sql, index.identity = {index.identity.kind};
  return {};
}

/// The descriptor that SQLite makes of the texts of `table`.
Result<Table> described_again(const Table& table, const Schema& schema) {
  if (auto can = can_declare(table); !can) return std::unexpected(can.error());
  Schema alone{.version = schema.version, .next_id = schema.next_id, .tables = {{table.id, table}}, .views = {}, .triggers = {}};
  const auto shadow = ShadowCatalog::open(alone);
  if (!shadow) return std::unexpected(shadow.error());
  alone.tables.edit(table.id).sql += ' ';  // a table with the same texts would not be read
  const auto read = read_schema((*shadow)->connection(), alone);
  if (!read) return std::unexpected(read.error());
  const Table& after = read->tables.at(table.id);
  if (read->next_id != alone.next_id || after.primary_key != table.primary_key || after.rowid_alias != table.rowid_alias ||
      !std::ranges::equal(after.columns, table.columns, {}, &Column::id, &Column::id))
    return fail(SqlState::invalid_table_definition, "table " + table.name + " would have other columns or keys");
  return after;
}

/// Nobody could load a schema with a trigger that SQLite refuses.
Result<void> check_restated_trigger(const Trigger& trigger, const Schema& schema) {
  Schema part;
  if (const Table* const table = schema.find_table(trigger.table)) part.tables.share(schema.tables, table->id);
  if (const View* const view = schema.find_view(trigger.table)) part.views.emplace(view->id, *view);
  part.triggers.emplace(trigger.id, trigger);
  const auto shadow = ShadowCatalog::open(part);
  return shadow ? Result<void>{} : std::unexpected(shadow.error());
}

}  // namespace

Result<Schema> restated_schema(const Schema& schema, std::span<const Restatement> restatements, uint64_t next_id,
                               const StatedIdentities& stated) {
  Schema after = schema;
  ++after.version;
  if (std::ranges::contains(restatements, uint64_t{0}, &Restatement::id)) after.next_id = next_id;
  std::set<uint64_t> tables;
  for (const Restatement& one : restatements)
    if (auto put = put_restatement(one, after, tables); !put) return std::unexpected(put.error());
  identify_objects(after, schema.namespaces, stated);
  for (const uint64_t id : tables) {
    auto table = described_again(after.tables.at(id), schema);
    if (!table) return std::unexpected(table.error());
    table->version = after.version;
    after.tables.insert_or_assign(id, *std::move(table));
  }
  for (const Restatement& one : restatements) {
    if (!after.triggers.contains(one.id)) continue;
    if (auto fits = check_restated_trigger(after.triggers.at(one.id), after); !fits) return std::unexpected(fits.error());
  }
  return after;
}

}  // namespace ddb::sql
