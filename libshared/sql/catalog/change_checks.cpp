#include "sql/catalog/change_checks.hpp"

#include "sql/catalog/past.hpp"
#include "sql/parse/size_limit_error.hpp"
#include "sql/schema/group_layout.hpp"

namespace ddb::sql {

Result<void> none_is_moving(const Schema& before, const Schema& after) {
  for (const auto& [id, table] : before.tables) {
    const auto at = after.tables.find(id);
    if (table.second.empty() || at == after.tables.end() || at->second == table) continue;
    if (is_regrouping(table))
      return fail(Code::try_again, "table " + table.name + " is joining or leaving a group",
                  "try again when that has finished; if its gateway is gone, upkeep or ddb-route finish does it");
    return fail(Code::try_again, "table " + table.name + " is being clustered by its new primary key",
                "try again when that has finished; if its gateway is gone, upkeep or ddb-route finish does it");
  }
  return {};
}

bool is_lasting_failure(const Error& error) {
  return error.code == Code::too_long || error.code == Code::exists || error.code == Code::bad_data ||
         error.code == Code::failed || is_size_limit_error(error);
}

std::vector<std::pair<uint64_t, uint32_t>> sure_columns_dropped(const Schema& before, const Schema& after) {
  std::vector<std::pair<uint64_t, uint32_t>> dropped;
  for (const auto& [id, table] : before.tables) {
    const auto at = after.tables.find(id);
    if (at == after.tables.end() || &at->second == &table) continue;
    for (const Column& column : table.columns)
      if (column.generated != Generated::no && !column.unsure && at->second.column(column.id) == nullptr)
        dropped.emplace_back(id, column.id);
  }
  return dropped;
}

Result<void> stamp_now(env::Kv& kv, const Schema& before, Schema& after) {
  const auto now = kv.now();
  if (!now) return std::unexpected(now.error());
  stamp(before, after, *now);
  return {};
}

}  // namespace ddb::sql
