#include "baseline.hpp"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>

#include "codec/archive.hpp"
#include "migrate/pending.hpp"
#include "migrate/trace.hpp"

namespace ddb::migration {

namespace {

using migrate::Migration;
using Names = std::set<std::string>;
using TextRows = std::vector<std::vector<std::string>>;

/// Of a query whose values are texts.
Result<TextRows> texts_of(sql::Session& session, const std::string& query) {
  class Sink final : public sql::RowSink {
   public:
    Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
    Result<void> row(std::span<const codec::ValueView> values) override {
      auto& texts = rows.emplace_back();
      for (const auto& value : values) {
        const auto* text = std::get_if<std::string_view>(&value);
        texts.emplace_back(text != nullptr ? *text : std::string_view{});
      }
      return {};
    }
    TextRows rows;
  } sink;
  const auto done = session.execute(query, {}, sink);
  if (!done) return std::unexpected(done.error().error);
  return std::move(sink.rows);
}

/// "0012-name" and "12" are both "12"; empty: it begins with no digit.
std::string version_of(std::string_view name) {
  name = name.substr(0, name.find_first_not_of("0123456789"));
  return std::string{name.substr(std::min(name.find_first_not_of('0'), name.empty() ? 0 : name.size() - 1))};
}

Names up_to(const std::vector<Migration>& migrations, std::vector<Migration>::const_iterator last) {
  Names names;
  for (auto at = migrations.begin(); at <= last; ++at) names.insert(at->name);
  return names;
}

std::unexpected<Error> half_done(const std::string& table, const std::string& name) {
  return fail(Code::bad_data, table + " says that migration " + name + " has not finished",
              "repair it with the application's tool, or name the last one that is done with --through");
}

Result<Names> done_by_prisma(sql::Session& session) {
  const auto rows = texts_of(
      session,
      "SELECT migration_name, iif(finished_at IS NULL, '', 'done') FROM _prisma_migrations WHERE rolled_back_at IS NULL");
  if (!rows) return std::unexpected(rows.error());
  Names names;
  for (const auto& row : *rows) {
    if (row[1].empty()) return half_done("_prisma_migrations", row[0]);
    names.insert(row[0]);
  }
  return names;
}

/// Files are called APP.NAME, APP_NAME or APP-NAME; or NAME, and then they are all of the one app that has most of them.
Result<Names> done_by_django(sql::Session& session, const std::vector<Migration>& migrations) {
  const auto rows = texts_of(session, "SELECT app, name FROM django_migrations");
  if (!rows) return std::unexpected(rows.error());
  Names names;
  std::map<std::string, Names> by_app;
  for (const auto& row : *rows) {
    for (const char* between : {".", "_", "-"}) names.insert(row[0] + between + row[1]);
    if (std::ranges::count(migrations, row[1], &Migration::name) > 0) by_app[row[0]].insert(row[1]);
  }
  if (!by_app.empty())
    names.merge(std::ranges::max_element(by_app, {}, [](const auto& app) { return app.second.size(); })->second);
  return names;
}

/// Rails and dbmate keep a row for each version; golang-migrate only the last, and whether it failed.
Result<Names> done_by_versions(sql::Session& session, const sql::Table& table, const std::vector<Migration>& migrations) {
  const bool last_only = table.find_column("dirty") != nullptr;
  const auto rows = texts_of(session, std::string{"SELECT CAST(version AS TEXT), "} +
                                          (last_only ? "iif(dirty, 'dirty', '')" : "''") + " FROM schema_migrations");
  if (!rows) return std::unexpected(rows.error());
  Names names;
  for (const auto& row : *rows) {
    if (!row[1].empty()) return half_done("schema_migrations", row[0]);
    const std::string version = version_of(row[0]);
    const auto is_it = [&](const Migration& one) {
      return one.name == row[0] || (!version.empty() && version_of(one.name) == version);
    };
    const auto file = std::ranges::find_if(migrations, is_it);
    if (file != migrations.end()) names.merge(last_only ? up_to(migrations, file) : Names{file->name});
  }
  return names;
}

struct Applied {
  Names names;
  std::string source;
};

Result<Applied> find_applied(Database& database, const sql::Schema& schema, const std::vector<Migration>& migrations,
                             const std::string& through) {
  if (!through.empty()) {
    auto last = std::ranges::find(migrations, through, &Migration::name);
    if (last == migrations.end() && through.find_first_not_of("0123456789") == std::string::npos)
      last = std::ranges::find(migrations, version_of(through), [](const Migration& one) { return version_of(one.name); });
    if (last == migrations.end()) return fail(Code::not_found, "there is no migration " + through + " among the files");
    return Applied{up_to(migrations, last), "--through"};
  }
  const auto session = database.session();
  if (!session) return std::unexpected(session.error());
  for (const std::string source : {"_prisma_migrations", "django_migrations", "schema_migrations"}) {
    const sql::Table* const table = schema.find_table(source);
    if (table == nullptr) continue;
    auto names = source == "_prisma_migrations"  ? done_by_prisma(**session)
                 : source == "django_migrations" ? done_by_django(**session, migrations)
                                                 : done_by_versions(**session, *table, migrations);
    if (!names) return std::unexpected(names.error());
    if (std::ranges::any_of(migrations, [&](const Migration& one) { return names->contains(one.name); }))
      return Applied{*std::move(names), source};
  }
  return fail(Code::not_found, "no table _prisma_migrations, django_migrations or schema_migrations names one of the files",
              "name the last one that is done with --through");
}

/// A file that is recorded by mistake would never run. Files that do not run on an empty database prove nothing.
Result<void> check_schema(const sql::Schema& schema, std::vector<Migration> done, Dialect dialect) {
  for (Migration& migration : done) migration.down.reset();
  const auto files = in_sqlite(dialect, sql::Schema{}, std::move(done));
  const auto trace = migrate::Trace::open(sql::Schema{}, {});
  if (!files || !trace) return {};
  for (const Migration& migration : *files)
    if (!(*trace)->run(migration.up, migrate::Trace::Takes::definitions)) return {};
  const auto lacks = [](const std::string& what) {
    return fail(Code::refused, "the database has no " + what + ", which the migrations that count as done make",
                "name the last migration that is done with --through, or give --force");
  };
  for (const auto& [id, made] : (*trace)->schema().tables) {
    const sql::Table* const there = schema.find_table(made.name);
    if (there == nullptr) return lacks("table " + made.name);
    for (const sql::Column& column : made.columns)
      if (there->find_column(column.name) == nullptr) return lacks("column " + made.name + "." + column.name);
  }
  return {};
}

/// A record for each, so that each can be reverted by itself.
Result<void> record_all(env::Meta& meta, const std::vector<Migration>& migrations, uint64_t last_order, const std::string& who) {
  const auto since = std::chrono::system_clock::now().time_since_epoch();
  const auto now = static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::milliseconds>(since).count());
  std::vector<env::MetaCompare> absent;
  std::vector<env::MetaOp> puts;
  for (const Migration& migration : migrations) {
    const proto::MigrationRecord record{
        .order = ++last_order, .files = {{migration.name, migration.checksum}}, .started_ms = now, .done_ms = now, .who = who};
    absent.push_back({proto::migration_key(migration.name), Revision{}});
    puts.push_back({.key = proto::migration_key(migration.name), .value = codec::encode(record), .end = {}, .lease = {}});
  }
  const auto written = meta.txn(std::move(absent), std::move(puts));
  if (!written) return std::unexpected(written.error());
  return written->succeeded ? Result<void>{}
                            : fail(Code::try_again, "somebody else has recorded one of them meanwhile", "try again");
}

}  // namespace

Result<void> baseline(Report* out, Database& database, const std::vector<Migration>& migrations, Dialect dialect,
                      const Baseline& order, const std::string& who) {
  const auto schema = database.catalog().newest_schema();
  if (!schema) return std::unexpected(schema.error());
  if (!(*schema)->open.empty())
    return fail(Code::try_again, "migration " + (*schema)->open.front().name + " is open", "finish it, or abort it, first");
  const auto records = migrate::read_records(database.meta());
  if (!records) return std::unexpected(records.error());
  const auto pending = migrate::pending(migrations, *records);
  if (!pending) return std::unexpected(pending.error());
  const auto applied = find_applied(database, **schema, migrations, order.through);
  if (!applied) return std::unexpected(applied.error());

  const auto is_recorded = [&](const Migration& one) {
    return std::ranges::count(pending->migrations, one.name, &Migration::name) == 0;
  };
  std::vector<Migration> done, fresh;
  for (const Migration& one : migrations) {
    if (is_recorded(one) || applied->names.contains(one.name)) done.push_back(one);
    if (!is_recorded(one) && applied->names.contains(one.name)) fresh.push_back(one);
  }
  if (auto fits = order.force || fresh.empty() ? Result<void>{} : check_schema(**schema, done, dialect); !fits) return fits;
  uint64_t last_order = 0;
  for (const auto& [name, record] : *records) last_order = std::max(last_order, record.order);
  if (auto written = order.dry_run || fresh.empty() ? Result<void>{} : record_all(database.meta(), fresh, last_order, who);
      !written)
    return written;

  if (out == nullptr) return {};
  out->columns({"migration", "state", "source"});
  for (const Migration& one : migrations) {
    const bool is_done = is_recorded(one) || applied->names.contains(one.name);
    out->row(database.name(), one.name, is_done ? "done" : "pending", is_recorded(one) ? "ddb-migrate" : applied->source);
  }
  return {};
}

}  // namespace ddb::migration
