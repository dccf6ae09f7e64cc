#include "sql/schema/schema_part.hpp"

#include <algorithm>
#include <deque>
#include <string>
#include <unordered_set>
#include <utility>

#include "sql/parse/head.hpp"
#include "sql/parse/possible_names.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

namespace {

/// A part is built anew for each statement. Beyond this size a whole shadow, which is kept, costs less.
constexpr size_t part_objects_max = 64;

/// Every word of some statements that could be a name, without regard to case.
class MentionedNames {
 public:
  void add(std::string name) {
    if (!has(name)) set_.insert(names_.emplace_back(std::move(name)));
  }
  void add_all(std::string_view sql) {
    for_each_name(sql, [this](std::string_view name) { add(std::string{name}); });
  }
  bool has(std::string_view name) const { return set_.contains(name); }
  bool has_prefix(std::string_view prefix) const {
    return std::ranges::any_of(names_, [&](std::string_view name) { return same_name(name.substr(0, prefix.size()), prefix); });
  }
  bool has_index_of(const Table& table) const {
    return std::ranges::any_of(table.indexes, [&](const Index& index) { return has(index.name); });
  }

 private:
  std::deque<std::string> names_;
  std::unordered_set<std::string_view, SchemaNames::Hash, SchemaNames::Same> set_;  // refers to names_
};

/// RENAME and DROP COLUMN check all views and triggers, and CREATE TABLE AS may read views. Other definitions only store texts.
bool resolves_views(const ParsedStatement& s) {
  if (s.head.kind == StatementKind::alter) return s.head.added.empty();
  return !s.head.create_as.select.empty();
}

}  // namespace

std::optional<Schema> part_for_definition(const Schema& schema, std::string_view ddl) {
  const ParsedStatement s = parse_statement(ddl);
  const bool resolves = resolves_views(s);
  if (s.head.object.empty() || s.is(1, "VIRTUAL")) return std::nullopt;
  if (resolves && schema.views.size() + schema.triggers.size() > part_objects_max) return std::nullopt;

  MentionedNames names;
  names.add_all(ddl);
  for (const auto& [id, view] : schema.views)
    if (resolves) names.add_all(view.sql);
  for (const auto& [id, trigger] : schema.triggers) {
    if (resolves) names.add_all(trigger.sql);
    else if (names.has(trigger.name)) names.add(trigger.table);
  }
  for (const auto& [id, policy] : schema.policies)
    if (names.has(policy.trigger)) names.add(std::string{schema.relation_name(policy.table)});
  // SQLite's own tables and indexes, like the parts of a full-text table, exist because of objects with other names.
  if (names.has_prefix("sqlite_")) return std::nullopt;

  Schema part{.version = schema.version, .next_id = schema.next_id, .tables = {}, .views = {}, .triggers = {}};
  const bool renames = resolves && s.is(s.head.name.last, "RENAME");  // which rewrites the foreign keys of other tables
  const auto refers_to_it = [&](const TableDescriptor::ForeignKey& key) { return same_name(key.parent, s.head.object.back()); };
  for (const auto& [id, table] : schema.tables) {
    if (table.text && names.has_prefix(table.name)) return std::nullopt;
    if (names.has(table.name) || names.has_index_of(table) ||
        (renames && std::ranges::any_of(descriptor_of(table).foreign_keys, refers_to_it)))
      part.tables.share(schema.tables, id);
  }
  for (const auto& [id, view] : schema.objects())
    if (names.has(view.name)) part.put(view);
  for (const auto& [id, trigger] : schema.triggers)
    if (names.has(trigger.table)) part.triggers.emplace(id, trigger);
  for (const auto& [id, policy] : schema.policies)
    if (part.has_relation(policy.table)) part.policies.emplace(id, policy);
  if (part.tables.size() + part.views.size() + part.triggers.size() + part.policies.size() > part_objects_max)
    return std::nullopt;
  return part;
}

}  // namespace ddb::sql
