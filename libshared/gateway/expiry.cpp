#include "gateway/expiry.hpp"

#include <algorithm>
#include <charconv>

#include "sql/catalog/schema_store.hpp"

namespace ddb::gateway {

namespace {

constexpr Duration expiry_nap_max = std::chrono::milliseconds{100};

Result<void> add_expiry_rules(env::Meta& meta, const std::string& database, std::vector<ExpiringColumn>& found) {
  const auto stored = sql::SchemaStore{meta}.load();
  if (!stored)
    return stored.error().code == Code::not_found ? Result<void>{} : std::unexpected(stored.error());  // it was dropped
  for (const auto& [id, table] : stored->schema.tables)
    for (sql::ExpiryRule& rule : sql::expiry_rules(table)) found.push_back({database, table.name, std::move(rule)});
  return {};
}

}  // namespace

Result<ExpirySettings> read_expiry_settings(env::Meta& meta) {
  const auto entries = meta.range(config_expire_interval, prefix_end(config_expire_rate));
  if (!entries) return std::unexpected(entries.error());
  ExpirySettings settings;
  for (const env::MetaEntry& entry : entries->entries) {
    uint32_t number = 0;
    if (std::from_chars(entry.value.data(), entry.value.data() + entry.value.size(), number).ec != std::errc{}) continue;
    if (entry.key == config_expire_rate) settings.rows_per_second = number;
    if (entry.key == config_expire_interval) settings.interval = std::chrono::seconds{number};
  }
  return settings;
}

Result<std::vector<ExpiringColumn>> find_expiry_rules(env::Meta& meta) {
  const auto databases = sql::Databases{meta}.list();
  if (!databases) return std::unexpected(databases.error());
  std::vector<ExpiringColumn> found;
  if (auto added = add_expiry_rules(meta, "", found); !added) return std::unexpected(added.error());
  for (const sql::NamedDatabase& database : *databases) {
    if (database.record.kind != sql::DatabaseKind::own) continue;
    sql::DatabaseMeta own{meta, database.record.number};
    if (auto added = add_expiry_rules(own, database.name, found); !added) return std::unexpected(added.error());
  }
  return found;
}

ExpiryOutcome Expirer::run(const ExpiringColumn& column) {
  const auto other = column.database.empty() ? nullptr : gateway_.others().find_listed(column.database);
  if (!other) return {{}, std::unexpected(other.error())};
  paced_at_ = net::Loop::now();
  longest_step_ = {};
  ExpiryOutcome outcome;
  outcome.done = run_in(*other ? **other : gateway_.main(), column, outcome.counts);
  outcome.search_time = std::max<Duration>(longest_step_, net::Loop::now() - paced_at_);
  return outcome;
}

Result<void> Expirer::run_in(OpenDatabase& database, const ExpiringColumn& column, sql::ExpiryCounts& counts) {
  const auto schema = database.catalog().schema();
  const sql::Table* const table = schema->find_table(column.table);
  if (table == nullptr || std::ranges::count(sql::expiry_rules(*table), column.rule) == 0) return {};
  const auto now = gateway_.kv().now();
  if (!now) return std::unexpected(now.error());
  std::unique_ptr<sql::Session> session;
  sql::SessionOptions as_owner;
  as_owner.role = schema->access ? schema->access->owner_of(table->id) : sql::everybody;
  as_owner.yield = [&] {
    if (session && options_.is_stopping()) session->interrupt();
  };
  auto opened = gateway_.session_in(database, std::move(as_owner));
  if (!opened) return std::unexpected(opened.error());
  session = *std::move(opened);
  // A batch does not exceed the rows of a second.
  const uint64_t batch_rows =
      options_.rows_per_second == 0 ? options_.batch_rows : std::min<uint64_t>(options_.batch_rows, options_.rows_per_second);
  sql::TableExpiry expiry{*session,
                          *table,
                          column.rule,
                          static_cast<int64_t>(now->millis()) * 1000,
                          {.batch_rows = static_cast<uint32_t>(batch_rows), .pace = [this](size_t rows) { return pace(rows); }}};
  auto done = options_.dry_run ? expiry.count() : expiry.erase();
  counts = expiry.counts();
  return done;
}

/// Time that was not used is not saved up for a burst.
bool Expirer::pace(size_t rows) {
  const Duration cost =
      options_.rows_per_second == 0 ? Duration{} : std::chrono::microseconds{rows * 1'000'000 / options_.rows_per_second};
  const Instant began = net::Loop::now();
  paid_at_ = std::max(paid_at_ + cost, began);
  for (Instant now = began; now < paid_at_ && !options_.is_stopping(); now = net::Loop::now())
    if (!gateway_.sleep(std::min<Duration>(paid_at_ - now, expiry_nap_max))) return false;
  longest_step_ = std::max<Duration>(longest_step_, began - std::exchange(paced_at_, net::Loop::now()));
  return !options_.is_stopping();
}

}  // namespace ddb::gateway
