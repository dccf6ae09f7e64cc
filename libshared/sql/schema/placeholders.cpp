#include "sql/schema/placeholders.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "sql/parse/head.hpp"
#include "sql/parse/possible_names.hpp"
#include "sql/row/function_library.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema_text/policy_text.hpp"
#include "sql/schema_text/sqlite_features.hpp"

namespace ddb::sql {

namespace {

using LowerNames = std::set<std::string>;

/// The text may be newer than our grammar, so any word counts.
bool mentions_any(std::string_view sql, const LowerNames& names) {
  bool found = false;
  if (!names.empty()) for_each_name(sql, [&](std::string_view name) { found |= names.contains(to_lower(name)); });
  return found;
}

LowerNames with_dependent_views(LowerNames names, const Schema& schema) {
  for (size_t known = 0; std::exchange(known, names.size()) != names.size();)
    for (const auto& [id, view] : schema.views)
      if (mentions_any(view.sql, names)) names.insert(to_lower(view.name));
  return names;
}

/// In Table::stage_sql; zero: the stage does not have the index.
size_t position_in_stage(const Table& table, const Index& index) {
  const auto is_staged = [&](const Index& one) { return one.unique && !one.sql.empty() && one.id <= index.id; };
  return is_staged(index) ? std::ranges::count_if(table.indexes, is_staged) : 0;
}

}  // namespace

Result<std::vector<std::string>> drop_unrelated_placeholders(sqlite3* shadow, const Schema& schema, std::string_view table) {
  const auto is_replaced = [](const auto& entry) { return !can_declare(entry.second); };
  LowerNames failing;
  for (const auto& entry : schema.views)
    if (is_replaced(entry)) failing.insert(to_lower(entry.second.name));
  std::vector<std::string> creates;
  if (failing.empty() && std::ranges::none_of(schema.triggers, is_replaced)) return creates;
  const LowerNames related = with_dependent_views({to_lower(table)}, schema);
  std::erase_if(failing, [&](const std::string& view) { return related.contains(view); });
  failing = with_dependent_views(std::move(failing), schema);
  const auto needs_both = [&](const auto& entry) {
    return mentions_any(entry.second.sql, failing) && mentions_any(entry.second.sql, related);
  };
  const TriggerMap triggers = stored_triggers(schema);
  if (std::ranges::any_of(schema.views, needs_both) || std::ranges::any_of(triggers, needs_both)) return creates;
  std::string drops;
  const auto drop = [&](const std::string& type, const auto& objects) {
    for (const auto& entry : objects) {
      if (!is_replaced(entry) && !mentions_any(entry.second.sql, failing)) continue;
      if (mentions_any(entry.second.sql, related)) continue;
      drops += "DROP " + type + " IF EXISTS main." + quote_name(entry.second.name) + ";";
      creates.push_back(declarable_sql(entry.second));
    }
  };
  drop("VIEW", schema.views);
  drop("TRIGGER", triggers);
  if (auto dropped = run_with_library(shadow, drops); !dropped) return std::unexpected(dropped.error());
  return creates;
}

Result<void> restore_definitions(Table& table, const Table& before) {
  if (!has_placeholder(table.sql) && std::ranges::none_of(table.indexes, has_placeholder, &Index::sql)) return {};
  if (table.sql != declarable_sql(before)) return can_declare(before);
  table.sql = before.sql;
  table.oldest_sqlite = before.oldest_sqlite;
  table.columns = before.columns;
  table.stage_sql.front() = before.stage_sql.front();
  for (Index& index : table.indexes) {
    const Index* const old = before.index(index.id);
    if (old == nullptr) continue;
    index = *old;
    table.stage_sql.at(position_in_stage(table, index)) = before.stage_sql.at(position_in_stage(before, index));
  }
  return {};
}

}  // namespace ddb::sql
