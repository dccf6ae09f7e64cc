#include "sql/session/group_report.hpp"

#include "sql/row/index_entries.hpp"
#include "sql/schema/group_layout.hpp"

namespace ddb::sql {

namespace {

std::string cost_of_grouped_rows(const Table& table) {
  if (table.group->tenant == 0) return "a scan asks all 16 buckets";
  return table.prepends_tenant() && table.primary_key.empty() ? "a search by rowid alone scans the table" : "";
}

std::string cost_of_grouped_index(const Table& table, const Index& index) {
  if (is_in_group(table, index)) return table.group->tenant == 0 ? "a search asks all 16 buckets" : "";
  return "two-phase commit for INSERT, DELETE and UPDATE of its columns; a search takes a second round trip";
}

std::string name_of_grouped_index(const Table& table, const Index& index) {
  if (!index.sql.empty()) return "index " + index.name;
  if (index.origin == IndexOrigin::partitions) return "PARTITION BY (" + shown_columns(table, index) + ")";
  return (index.origin == IndexOrigin::primary_key ? "PRIMARY KEY (" : "UNIQUE (") + shown_columns(table, index) + ")";
}

}  // namespace

void report_groups(const Schema& schema, const std::function<bool(const Table&)>& shows, Outcome& outcome) {
  for (const char* name : {"group", "table", "tenant", "part", "place", "cost"}) outcome.columns.push_back({name, "TEXT"});
  const auto text = [](const std::string& value) { return value.empty() ? Value{} : Value{value}; };
  for (const auto& [id, table] : schema.tables) {
    if (!shows(table)) continue;
    const auto add = [&](const Table& copy, const std::string& part, bool is_inside, const std::string& cost) {
      const Column* const tenant = copy.group ? copy.column(copy.group->tenant) : nullptr;
      const char* const place = !is_inside ? "outside" : tenant != nullptr ? "tenant" : "bucket";
      outcome.rows.push_back({text(copy.group ? copy.group->name : ""), copy.name, text(tenant != nullptr ? tenant->name : ""),
                              part, text(place), text(cost)});
    };
    if (table.group) add(table, "rows", true, cost_of_grouped_rows(table));
    for (const Index& index : table.indexes)
      if (table.group && index.has_entries())
        add(table, name_of_grouped_index(table, index), is_in_group(table, index), cost_of_grouped_index(table, index));
    if (!table.second.empty() && !grouped_copies(table).empty())
      add(table.second.front(), "second copy", table.second.front().group.has_value(),
          "all is written twice until the move has finished");
  }
  outcome.result.rows = outcome.rows.size();
}

}  // namespace ddb::sql
