#include "plan.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>

#include "fleet.hpp"
#include "gateway/gateway.hpp"
#include "lint.hpp"
#include "migrate/difference.hpp"
#include "migrate/estimate.hpp"
#include "migrate/pending.hpp"
#include "migrate/phases.hpp"
#include "net/loop.hpp"
#include "read_files.hpp"
#include "report.hpp"
#include "sizes.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/spans.hpp"
#include "sql/schema/sides.hpp"

namespace ddb::migration {

namespace {

using migrate::Action;
using migrate::Change;
using migrate::Object;
using migrate::TableChange;

constexpr Duration probe_max = std::chrono::milliseconds{200};
constexpr uint32_t probed_at_once = 4096;

/// What the plans of all databases share.
struct Planning {
  Report report;
  client::ClusterClient cluster;
  const std::vector<migrate::Migration> migrations;
  const Dialect dialect;
  const bool reads_rows;
  std::optional<Sizes> sizes{};  // from the first table that needs them
};

/// One plan, from a database's schema to its lines.
class Planner {
 public:
  Planner(Planning& shared, Database& database) : shared_{shared}, database_{database}, gateway_{database.gateway()} {}

  Result<void> plan() {
    auto left = pending();
    if (!left) return std::unexpected(left.error());
    for (const std::string& name : left->late) note(name + " comes before a migration that is done, and is run after it");
    // One that is open goes first: what is pending comes after it.
    const auto present = database_.catalog().schema();
    const sql::Schema schema = sql::migrated(*present);
    for (const auto& open : present->open)
      std::erase_if(left->migrations,
                    [&](const auto& migration) { return std::ranges::find(open.files, migration.name) != open.files.end(); });
    if (left->migrations.empty()) note("there is nothing to do");
    const auto translated = in_sqlite(shared_.dialect, schema, std::move(left->migrations));
    if (!translated) return std::unexpected(translated.error());
    auto difference = migrate::difference(schema, *translated, time_of_start());
    if (!difference) return std::unexpected(difference.error());
    for (const auto& remark : difference->remarks) note(to_string(remark.place) + ": " + remark.text);
    if (auto measured = measure(schema, *difference); !measured) return measured;
    if (auto possible = look_for_obstacles(schema, *difference); !possible) return possible;
    print(schema, *difference);
    if (const auto why = migrate::needs_one_go(schema, *difference))
      note("this cannot be rolled out in phases, and takes --finish: " + *why);
    return shared_.reads_rows ? migrate::look_at_rows(database_.kv(), schema, *difference) : Result<void>{};
  }

 private:
  void note(const std::string& text) { shared_.report.note(database_.name(), text); }

  Result<migrate::Pending> pending() {
    const auto records = migrate::read_records(database_.meta());
    if (!records) return std::unexpected(records.error());
    return migrate::pending(shared_.migrations, *records);
  }

  /// Tables of which rows matter.
  Result<void> measure(const sql::Schema& before, const migrate::Difference& difference) {
    std::optional<Sizes>& sizes = shared_.sizes;
    auto session = database_.session();
    if (!session) return std::unexpected(session.error());
    for (const TableChange& change : difference.tables) {
      if (change.work == migrate::Work::share && change.lacking.empty()) continue;
      const sql::Table& table = before.tables.at(change.table);
      // A database in a directory has only just been opened: a read waits until somebody leads its ranges.
      if (!sizes) {
        if (const auto read = (*session)->execute("SELECT 1 FROM main." + sql::quote_name(table.name) + " LIMIT 1"); !read)
          return std::unexpected(read.error().error);
        sizes.emplace(shared_.cluster, gateway_.fibers(), gateway_.meta());
      }
      const auto size = sizes->of(table, **session);
      if (!size) return std::unexpected(size.error());
      sizes_[change.table] = *size;
      const auto pace = read_some(table);
      if (!pace) return std::unexpected(pace.error());
      paces_[change.table] = *pace;
    }
    return {};
  }

  /// As the work will, for a moment.
  Result<migrate::ReadPace> read_some(const sql::Table& table) {
    const auto snapshot = gateway_.kv().begin({.isolation = env::Isolation::snapshot});
    if (!snapshot) return std::unexpected(snapshot.error());
    migrate::ReadPace pace;
    const Instant began = net::Loop::now();
    for (std::optional<env::KeySpan> rest = sql::span_of_prefix(sql::row_prefix(table)); rest && pace.took < probe_max;) {
      const auto page = (*snapshot)->scan({.span = *rest, .reverse = false, .rows_max = probed_at_once, .ahead = 1});
      if (!page) return std::unexpected(page.error());
      pace.rows += page->rows.size();
      pace.took = net::Loop::now() - began;
      rest = page->rest;
    }
    return pace;
  }

  static std::string place_of(const migrate::Difference& difference, uint64_t table, const std::string& name) {
    const auto own = std::ranges::find_if(difference.changes,
                                          [&](const Change& change) { return change.table == table && change.name == name; });
    return own == difference.changes.end() ? "" : to_string(own->place) + ": ";
  }

  /// What no cluster could do.
  Result<void> look_for_obstacles(const sql::Schema& before, const migrate::Difference& difference) const {
    for (const TableChange& change : difference.tables) {
      const sql::Table &was = before.tables.at(change.table), &is = difference.after.tables.at(change.table);
      for (const uint32_t id : change.impossible) {
        const std::string name = is.name + "." + was.column(id)->name;
        return fail(Code::bad_data,
                    place_of(difference, change.table, name) + "old clients cannot be served: " + name +
                        " is NOT NULL without a DEFAULT, and new rows have none",
                    "write a part down that says what it is made of");
      }
      for (const uint32_t id : change.lacking) {
        if (sizes_.at(change.table).rows == 0) continue;
        const std::string name = is.name + "." + is.column(id)->name;
        return fail(Code::bad_data,
                    place_of(difference, change.table, name) + name + " is NOT NULL, and " +
                        std::to_string(sizes_.at(change.table).rows) + " rows have no value for it",
                    "give it a DEFAULT, or UPDATE it in the same file");
      }
    }
    return {};
  }

  /// Of what changes, as long as both schemas are served.
  static std::string old_view(const sql::Schema& before, const migrate::Difference& difference, const Change& change) {
    if (change.object == Object::table && change.action == Action::drop) return "keep it";
    if (change.action == Action::rename && change.object != Object::index)
      return "see " + change.detail.substr(std::string_view{"was "}.size());
    if (change.object == Object::constraint && change.action == Action::add) return "have to fit as well";
    if (change.object != Object::column) return "";
    if (change.action == Action::add) return "do not see it";
    if (change.detail == "NOT NULL") return "have to fit as well";
    if (change.action != Action::drop) return "see it as before";
    const auto table = std::ranges::find(difference.tables, change.table, &TableChange::table);
    const sql::Column* column = before.tables.at(change.table).find_column(change.name.substr(change.name.rfind('.') + 1));
    if (column == nullptr || table == difference.tables.end()) return "";
    if (column->generated != sql::Generated::no) return "see it as before";
    const auto made = std::ranges::find(table->down, column->id, &migrate::Made::column);
    if (made != table->down.end()) return "see " + made->expression;
    return "see " + (column->default_sql.empty() ? "NULL" : column->default_sql) + " in new rows";
  }

  /// Begun ones count.
  uint64_t minutes(const Change& change, uint64_t rows) const {
    const Duration takes = migrate::estimate(change.work, rows, paces_.at(change.table));
    return static_cast<uint64_t>(std::chrono::ceil<std::chrono::minutes>(takes).count());
  }

  void print(const sql::Schema& before, const migrate::Difference& difference) {
    Report& out = shared_.report;
    out.columns({"object", "name", "change", "detail", "rows_are", "rows", "bytes", "old_clients", "minutes"});
    for (const Change& change : difference.changes) {
      const auto size = sizes_.find(change.table);
      const bool touched = change.work != migrate::Work::share && size != sizes_.end();
      out.row(database_.name(), name_of(change.object), change.name, name_of(change.action), change.detail, name_of(change.work),
              touched ? std::optional{size->second.rows} : std::nullopt, touched ? size->second.bytes : std::nullopt,
              old_view(before, difference, change), touched ? std::optional{minutes(change, size->second.rows)} : std::nullopt);
    }
  }

  Planning& shared_;
  Database& database_;
  gateway::Gateway& gateway_;
  std::map<uint64_t, Size> sizes_;  // by table id
  std::map<uint64_t, migrate::ReadPace> paces_;
};

}  // namespace

Result<void> plan(cli::Context& context, server::Cluster& cluster, const std::string& database, const std::string& pattern,
                  const std::vector<std::string>& files, Dialect dialect, bool rows) {
  auto migrations = read_migrations(context, files, dialect);
  if (!migrations) return std::unexpected(migrations.error());
  Planning shared{{context, !pattern.empty()}, {cluster.loop(), cluster.options()}, *std::move(migrations), dialect, rows};
  gateway::Gateway gateway{cluster.loop(), cluster.options()};
  gateway.list_sessions();
  const auto has_pending = [&](const Fleet::Records& records) {
    const auto pending = migrate::pending(shared.migrations, records);
    return !pending || !pending->migrations.empty();
  };
  const FleetOptions options{.pattern = pattern, .jobs = 1};  // so that rows come in the order of the names
  const Fleet::Task task{
      .is_due = has_pending, .work = [&](Database& one) { return Planner{shared, one}.plan(); }, .only_looks = true};
  return gateway.run([&] {
    if (auto opened = gateway.open({}, database); !opened) return opened;
    Database one{gateway};
    auto done = pattern.empty() ? task.work(one) : Fleet{context, gateway, options, task}.run();
    gateway.close();
    return done;
  });
}

}  // namespace ddb::migration
