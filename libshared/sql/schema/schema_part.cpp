#include "sql/schema/schema_part.hpp"

#include <algorithm>
#include <deque>
#include <string>
#include <unordered_set>
#include <utility>

#include "sql/parse/head.hpp"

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
  void add_all(const ParsedStatement& s) {
    for (size_t i = 0; i < s.tokens.size(); ++i)
      if (s.is_name(i)) add(s.name(i));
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
  if (s.head.kind == StatementKind::alter) return !s.is(s.symbol(3, ".") ? 5 : 3, "ADD");
  return s.head.tag == "CREATE TABLE" && find_word(s, {0, s.tokens.size()}, "AS") < s.tokens.size();
}

}  // namespace

std::optional<Schema> part_for_definition(const Schema& schema, std::string_view ddl) {
  const ParsedStatement s = parse_statement(ddl);
  const bool resolves = resolves_views(s);
  if (s.head.object.empty() || s.is(1, "VIRTUAL")) return std::nullopt;
  if (resolves && schema.views.size() + schema.triggers.size() > part_objects_max) return std::nullopt;

  MentionedNames names;
  names.add_all(s);
  for (const auto& [id, view] : schema.views)
    if (resolves) names.add_all(parse_statement(view.sql));
  for (const auto& [id, trigger] : schema.triggers) {
    if (resolves) names.add_all(parse_statement(trigger.sql));
    else if (names.has(trigger.name)) names.add(trigger.table);
  }
  // SQLite's own tables and indexes, like the parts of a full-text table, exist because of objects with other names.
  if (names.has_prefix("sqlite_")) return std::nullopt;

  Schema part{.version = schema.version, .next_id = schema.next_id, .tables = {}, .views = {}, .triggers = {}};
  const bool renames = resolves && names.has("RENAME");  // which rewrites the foreign keys of other tables
  for (const auto& [id, table] : schema.tables) {
    if (table.text && names.has_prefix(table.name)) return std::nullopt;
    if (names.has(table.name) || names.has_index_of(table) || (renames && may_name(table.sql, s.head.object.back())))
      part.tables.share(schema.tables, id);
  }
  for (const auto& [id, view] : schema.objects())
    if (names.has(view.name)) part.put(view);
  for (const auto& [id, trigger] : schema.triggers)
    if (names.has(trigger.table)) part.triggers.emplace(id, trigger);
  if (part.tables.size() + part.views.size() + part.triggers.size() > part_objects_max) return std::nullopt;
  return part;
}

}  // namespace ddb::sql
