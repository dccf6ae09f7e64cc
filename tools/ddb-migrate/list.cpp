#include "list.hpp"

#include <algorithm>
#include <utility>

#include "cli/text.hpp"
#include "client/kv_client.hpp"
#include "migrate/pending.hpp"
#include "sql/catalog/databases.hpp"
#include "sql/catalog/find_database.hpp"

namespace ddb::migration {

namespace {

std::string names_of(const std::vector<proto::MigrationFile>& files) {
  std::string names;
  for (const auto& file : files) names += (names.empty() ? "" : ",") + file.name;
  return names;
}

}  // namespace

Result<void> list(cli::Context& context, server::Cluster& cluster, const std::string& database,
                  const std::vector<std::string>& names) {
  client::ClusterClient client{cluster.loop(), cluster.options()};
  client::LoopScheduler scheduler{cluster.loop()};
  client::MetaClient meta{client.oracle(), scheduler};
  const auto number = sql::find_database_number(meta, database);
  if (!number) return std::unexpected(number.error());
  sql::DatabaseMeta own{meta, *number};
  const auto records = *number == 0 ? migrate::read_records(meta) : migrate::read_records(own);
  if (!records) return std::unexpected(records.error());
  for (const std::string& name : names)
    if (!records->contains(name)) return fail(Code::not_found, "no migration " + name + " was started");
  std::vector<std::pair<std::string, proto::MigrationRecord>> sorted{records->begin(), records->end()};
  std::ranges::sort(sorted, {}, [](const auto& named) { return named.second.order; });
  auto& out = context.out();
  out.columns({"order", "name", "files", "started", "done", "who"});
  for (const auto& [name, record] : sorted) {
    if (!names.empty() && std::ranges::find(names, name) == names.end()) continue;
    out.row(record.order, name, names_of(record.files), cli::utc(record.started_ms),
            record.done_ms == 0 ? std::nullopt : std::optional{cli::utc(record.done_ms)}, record.who);
  }
  return {};
}

}  // namespace ddb::migration
