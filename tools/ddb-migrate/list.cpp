#include "list.hpp"

#include <algorithm>
#include <utility>

#include "cli/text.hpp"
#include "client/kv_client.hpp"
#include "fleet.hpp"
#include "migrate/pending.hpp"
#include "report.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/catalog/find_database.hpp"

namespace ddb::migration {

namespace {

std::string names_of(const std::vector<proto::MigrationFile>& files) {
  std::string names;
  for (const auto& file : files) names += (names.empty() ? "" : ",") + file.name;
  return names;
}

Result<void> list_database(Report& out, env::Meta& meta, const std::string& database, uint64_t number,
                           const std::vector<std::string>& names) {
  sql::DatabaseMeta own{meta, number};
  const auto records = migrate::read_records(number == 0 ? meta : own);
  if (!records) return std::unexpected(records.error());
  for (const std::string& name : names)
    if (!out.is_of_many() && !records->contains(name)) return fail(Code::not_found, "no migration " + name + " was started");
  std::vector<std::pair<std::string, proto::MigrationRecord>> sorted{records->begin(), records->end()};
  std::ranges::sort(sorted, {}, [](const auto& named) { return named.second.order; });
  out.columns({"order", "name", "files", "started", "done", "who"});
  for (const auto& [name, record] : sorted) {
    if (!names.empty() && std::ranges::find(names, name) == names.end()) continue;
    out.row(database, record.order, name, names_of(record.files), cli::utc(record.started_ms),
            record.done_ms == 0 ? std::nullopt : std::optional{cli::utc(record.done_ms)}, record.who);
  }
  return {};
}

}  // namespace

Result<void> list(cli::Context& context, server::Cluster& cluster, const std::string& database, const std::string& pattern,
                  const std::vector<std::string>& names) {
  client::ClusterClient client{cluster.loop(), cluster.options()};
  client::LoopScheduler scheduler{cluster.loop()};
  client::MetaClient meta{client.oracle(), scheduler};
  Report out{context, !pattern.empty()};
  if (pattern.empty()) {
    const auto number = sql::find_database_number(meta, database);
    return number ? list_database(out, meta, database, *number, names) : std::unexpected(number.error());
  }
  const auto databases = matching_databases(meta, pattern);
  if (!databases) return std::unexpected(databases.error());
  for (const sql::NamedDatabase& one : *databases)
    if (auto listed = list_database(out, meta, one.name, one.record.number, names); !listed) return listed;
  return {};
}

}  // namespace ddb::migration
