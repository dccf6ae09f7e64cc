#include "backup/suspect.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "backup/moment.hpp"
#include "backup/row_counts.hpp"
#include "sql/schema/group_layout.hpp"

namespace ddb::backup {

Result<std::vector<std::string>> grouped_tables(env::Meta& meta) {
  const auto databases = read_schemas(meta);
  if (!databases) return std::unexpected(databases.error());
  std::vector<std::string> names;
  for (const DatabaseSchema& database : *databases) {
    for (const auto& [id, table] : database.schema.tables) {
      if (!sql::grouped_copies(table).empty()) names.push_back(qualified_name(database, table));
    }
  }
  return names;
}

std::optional<Error> suspicion(const Head& head, const std::string& name) {
  constexpr size_t names_max = 8;
  if (head.from || head.counts) return std::nullopt;
  MetadataView definitions{*head.definitions};
  auto tables = grouped_tables(definitions);
  if (!tables) return tables.error();
  if (tables->empty()) return std::nullopt;
  if (const size_t all = tables->size(); all > names_max) {
    tables->resize(names_max);
    tables->back() += fmt::format(" and {} more", all - names_max);
  }
  return fail(Code::bad_data,
              fmt::format("{} is suspect: release 0.3.0 may have left out the rows of its grouped or spread tables ({})", name,
                          fmt::join(*tables, ", ")),
              "take a new full backup, see ddb-upgrade(7)")
      .error();
}

}  // namespace ddb::backup
