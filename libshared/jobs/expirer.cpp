#include "jobs/expirer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <map>

#include "jobs/load_notice.hpp"
#include "jobs/pg_deleter.hpp"
#include "pg/catalog/expiry_dependents.hpp"
#include "pg/translate/routine.hpp"
#include "pg/type/datetime.hpp"
#include "pg/type/types.hpp"
#include "pg/type/zone.hpp"
#include "proto/cluster_time.hpp"
#include "sql/access/owners.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/row/sql_clock.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::jobs {

namespace {

constexpr Duration expiry_nap_max = std::chrono::milliseconds{100};

constexpr const char* nameless = "ddb";  // for the main database, and for the user if a table has no owner

/// The defaults of sessions that can reach the database. The main one has every name that no other has (DB1).
Result<std::vector<sql::SessionDefaults>> defaults_in(gateway::Gateway& gateway, const std::string& database) {
  auto defaults = sql::read_defaults(gateway.meta());
  if (!defaults || defaults->empty()) return defaults;
  if (!database.empty()) {
    std::erase_if(*defaults, [&](const auto& one) { return !one.database.empty() && one.database != database; });
    return defaults;
  }
  const auto all = gateway.others().list();
  if (!all) return std::unexpected(all.error());
  std::erase_if(*defaults, [&](const sql::SessionDefaults& one) {
    const auto named = std::ranges::find(*all, one.database, &sql::NamedDatabase::name);
    return named != all->end() && named->record.kind == sql::DatabaseKind::own;
  });
  for (sql::SessionDefaults& one : *defaults)
    if (!one.database.empty()) one.database = nameless;
  return defaults;
}

/// JB4: gives the latest moment that a local time means in UTC, or in any zone that sessions begin with.
Result<sql::LocalToUtc> latest_reading(const std::vector<sql::SessionDefaults>& defaults) {
  std::map<std::string, pg::Zone> zones;
  for (const sql::SessionDefaults& one : defaults) {
    for (const auto& [name, value] : one.settings) {
      if (!sql::same_name(name, "timezone")) continue;
      pg::Settings settings;
      if (!settings.begin_with(name, value))
        return fail(Code::failed, "this machine does not know the time zone " + value, "install tzdata");
      zones.emplace(value, settings.zone());
    }
  }
  return [zones](int64_t local) {
    int64_t latest = local;
    for (const auto& [name, zone] : zones)
      latest = std::max(latest, zone.to_moment(local - pg::unix_microseconds_at_2000) + pg::unix_microseconds_at_2000);
    return latest;
  };
}

/// JB4, CK4.
Result<int64_t> present_ms(gateway::Gateway& gateway, const RunOptions& options) {
  const auto pause = [&] { return gateway.sleep(expiry_nap_max) && !options.is_stopping(); };
  const auto time = options.dry_run ? proto::ClusterTime{} : proto::await_undisputed_time(gateway.meta(), pause);
  const auto now = time ? gateway.kv().now() : std::unexpected(time.error());
  if (!now) return std::unexpected(now.error());
  const auto present = static_cast<int64_t>(std::min(now->millis(), unix_millis()));
  return time->trusted_ms == 0 || proto::clocks_agree(present, time->trusted_ms) ? present : std::min(present, time->trusted_ms);
}

PgDeleter::Login login_of(uint64_t owner, const sql::Schema& main, const sql::Job& job,
                          const std::vector<sql::SessionDefaults>& defaults) {
  const sql::Role* const role = main.access ? main.access->find(owner) : nullptr;
  const std::string user = role != nullptr ? role->name : nameless, database = job.database.empty() ? nameless : job.database;
  return {owner, user, database, sql::settings_of(defaults, database, sql::DefaultsRole::named(user, main.access.get()))};
}

bool has_rule_of(const sql::Job& job, const sql::Schema& schema) {
  const sql::Table* const table = schema.find_table(job.table);
  return table != nullptr && table->id == job.table_id && std::ranges::count(sql::expiry_rules(*table), job.rule) > 0;
}

/// The statement that sets the job's rule, without anything to await.
std::string plain_rule_of(const sql::Job& job) {
  return fmt::format("ALTER TABLE {} ALTER {} EXPIRE AFTER {}", sql::quote_name(job.table), sql::quote_name(job.rule.column),
                     sql::quote_text(job.rule.text()));
}

/// JB5: ends the wait for good, so that a foreign key can be dropped later. In a transaction, or it could undo a user's change of the rule.
Result<void> stop_awaiting(gateway::Gateway& gateway, gateway::OpenDatabase& database, const sql::Job& job) {
  const auto opened = gateway.session_in(database, {});
  if (!opened) return std::unexpected(opened.error());
  sql::Session& session = **opened;
  session.lock_timeout(sql::expiry_lock_timeout);
  const std::string statement = plain_rule_of(job);
  if (const auto begun = session.execute("BEGIN"); !begun) return std::unexpected(begun.error().error);
  session.note_effect();
  if (const auto locked = session.lock_definition(statement); !locked) return std::unexpected(locked.error().error);
  const auto schema = session.schema();
  if (!schema) return std::unexpected(schema.error());
  if (!has_rule_of(job, **schema)) return {};
  auto done = session.execute(statement);
  if (done) done = session.execute("COMMIT");
  return done ? Result<void>{} : std::unexpected(done.error().error);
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

uint64_t unix_millis() { return static_cast<uint64_t>(sql::time_of_day() / std::chrono::milliseconds{1}); }

RunResult Expirer::run(gateway::OpenDatabase& database, const sql::Job& job) {
  const auto schema = database.catalog().schema();
  if (!has_rule_of(job, *schema)) return {};
  const auto is_loading = options_.dry_run ? false : is_being_loaded(gateway_.meta(), database.meta(), job.table_id);
  if (!is_loading) return {std::unexpected(is_loading.error())};
  if (*is_loading)
    return {.done = fail(Code::try_again, "no row expires until the load that began before the table was created has ended",
                         "ddb-status events shows it"),
            .awaits_load = true};
  const bool awaits = job.rule.awaited > 0 && !options_.dry_run;
  if (awaits && pg::count_expiry_dependents(*schema, schema->tables.at(job.table_id)) < job.rule.awaited)
    return {.done = fail(Code::try_again, "no row expires until the foreign keys and triggers of its dump are loaded",
                         "if they will not come, run " + plain_rule_of(job)),
            .awaits_load = true};
  longest_step_ = {};
  RunResult result;
  result.done = expire(database, *schema, job, result.counts);
  result.search_time = std::max<Duration>(longest_step_, net::Loop::now() - paced_at_);
  if (awaits) (void)stop_awaiting(gateway_, database, job);  // else the next run does
  return result;
}

Result<void> Expirer::expire(gateway::OpenDatabase& database, const sql::Schema& schema, const sql::Job& job,
                             sql::ExpiryCounts& counts) {
  const sql::Table& table = schema.tables.at(job.table_id);
  const uint64_t owner = schema.access ? schema.access->owner_of(table.id) : sql::everybody;
  const auto now_ms = present_ms(gateway_, options_);
  paced_at_ = net::Loop::now();  // a wait for the clocks is no search
  const auto defaults = now_ms ? defaults_in(gateway_, job.database) : std::unexpected(now_ms.error());
  if (!defaults) return std::unexpected(defaults.error());
  const bool is_utc =
      job.rule.ticks_per_second != 0 || pg::declared_type(table.find_column(job.rule.column)->type).oid == pg::oid::timestamptz;
  const auto to_utc = is_utc ? sql::LocalToUtc{} : latest_reading(*defaults);
  if (!to_utc) return std::unexpected(to_utc.error());
  std::unique_ptr<sql::Session> session;
  sql::SessionOptions as_owner;
  as_owner.role = owner;
  as_owner.yield = [&] {
    if (session && options_.is_stopping()) session->interrupt();
  };
  auto opened = gateway_.session_in(database, std::move(as_owner));
  if (!opened) return std::unexpected(opened.error());
  session = *std::move(opened);
  // A batch does not exceed the rows of a second.
  const uint64_t batch_rows =
      options_.rows_per_second == 0 ? options_.batch_rows : std::min<uint64_t>(options_.batch_rows, options_.rows_per_second);
  sql::ExpiryOptions options{
      .batch_rows = static_cast<uint32_t>(batch_rows), .pace = [this](size_t rows) { return pace(rows); }, .to_utc = *to_utc};
  if (std::ranges::any_of(schema.triggers, [](const auto& one) { return pg::trigger_command(one.second).has_value(); }))
    options.deleter = std::make_shared<PgDeleter>(gateway_, database, login_of(owner, *gateway_.schema(), job, *defaults),
                                                  options_.is_stopping);
  sql::TableExpiry expiry{*session, table, job.rule, *now_ms * 1000, std::move(options)};
  auto done = options_.dry_run ? expiry.count() : expiry.erase();
  counts = expiry.counts();
  if (const auto main = gateway_.schema();
      !done && owner != sql::everybody && main->access && main->access->find(owner) == nullptr)
    return std::unexpected(sql::owner_is_missing(table.name));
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

}  // namespace ddb::jobs
