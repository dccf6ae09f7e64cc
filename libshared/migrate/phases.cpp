#include "migrate/phases.hpp"

#include <algorithm>
#include <utility>

#include "codec/archive.hpp"
#include "codec/database_keys.hpp"
#include "sql/catalog/named_txn.hpp"
#include "sql/catalog/schema_change.hpp"
#include "sql/change/fit_rows.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/statement.hpp"
#include "sql/schema/sides.hpp"

namespace ddb::migrate {

namespace {

constexpr std::string_view gateway_prefix = "gateway/";

env::MetaOp put(const std::string& name, const proto::MigrationRecord& record) {
  return {.key = proto::migration_key(name), .value = codec::encode(record), .end = {}, .lease = {}};
}

env::MetaOp erase(const std::string& name) {
  return {.key = proto::migration_key(name), .value = std::nullopt, .end = {}, .lease = {}};
}

/// Of the transaction that does it all. Names of transactions are the cluster's, and other databases run the same files.
std::string transaction_of(sql::Catalog& catalog, const std::vector<Migration>& migrations) {
  const uint64_t database = catalog.schema()->next_id >> codec::database_id_bits;
  return "migration " + migrations.back().checksum + (database == 0 ? "" : " in " + std::to_string(database));
}

std::vector<std::string> names_of(const std::vector<Migration>& migrations) {
  std::vector<std::string> names;
  for (const Migration& migration : migrations) names.push_back(migration.name);
  return names;
}

/// The last value that a statement returns, as text.
class LastValue final : public sql::RowSink {
 public:
  Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const codec::ValueView> values) override {
    if (const auto* said = std::get_if<std::string_view>(&values.back())) text = *said;
    return {};
  }
  std::string text;
};

}  // namespace

namespace {

constexpr size_t seed_bytes_max = 256 << 10;  // they stand in the metadata meanwhile

/// Its two sides have rows of their own.
bool is_copied(const TableChange& table) { return table.work == Work::copy || !table.up.empty() || !table.down.empty(); }

std::vector<sql::MadeColumn> said(const std::vector<Made>& made) {
  std::vector<sql::MadeColumn> columns;
  for (const Made& one : made) columns.push_back({one.column, one.expression, one.reads});
  return columns;
}

std::vector<sql::Passage> passages_of(const Difference& difference) {
  std::vector<sql::Passage> passages;
  for (const TableChange& table : difference.tables) {
    const bool copied = is_copied(table);
    if (!copied && !table.tightens && !table.loosens) continue;
    passages.push_back({.table = table.table,
                        .up = said(table.up),
                        .down = said(table.down),
                        .tighter = copied || table.tightens,
                        .looser = copied || table.loosens,
                        .copy = copied ? sql::IndexState::delete_only : sql::IndexState::public_});
  }
  return passages;
}

}  // namespace

std::optional<std::string> needs_one_go(const sql::Schema& before, const Difference& difference) {
  size_t seed_bytes = 0;
  for (const std::string& seed : difference.seeds) seed_bytes += seed.size();
  if (seed_bytes > seed_bytes_max) return "it adds many rows to new tables";
  for (const TableChange& table : difference.tables) {
    const sql::Table& was = before.tables.at(table.table);
    const std::string name = "table " + was.name;
    if (!sql::can_be_counterparts(was, difference.after.tables.at(table.table)))
      return "rows of " + name + " are found by their rowid alone on one side, and not on the other";
    if (!table.impossible.empty()) return "old clients could not read new rows of " + name + ": say in a down part what they see";
    if (!table.lacking.empty()) return "nothing says what rows of " + name + " have in a column that is NOT NULL";
  }
  return std::nullopt;
}

Result<void> look_at_rows(env::Kv& kv, const sql::Schema& before, const Difference& difference) {
  const sql::WorkWatch nobody{.guard = [] { return Result<void>{}; }};
  for (const TableChange& table : difference.tables) {
    if (!is_copied(table) && !table.tightens && !table.refers) continue;
    if (auto fit = sql::would_fit(kv, before, difference.after, table.table, said(table.up), nobody); !fit) return fit;
  }
  return {};
}

Result<std::string> Phases::open() const {
  const auto schema = world_.catalog.newest_schema();
  if (!schema) return std::unexpected(schema.error());
  if ((*schema)->open.empty()) return fail(Code::not_found, "no migration is open", "ddb-migrate list shows those that were");
  return (*schema)->open.front().name;
}

Result<proto::MigrationRecord> Phases::record_of(const std::vector<Migration>& migrations) const {
  const auto known = read_records(world_.meta);
  if (!known) return std::unexpected(known.error());
  proto::MigrationRecord record{.order = 1, .files = {}, .started_ms = world_.now_ms, .who = world_.who};
  for (const auto& [name, other] : *known) record.order = std::max(record.order, other.order + 1);
  for (const Migration& migration : migrations) record.files.push_back({migration.name, migration.checksum});
  return record;
}

std::vector<env::MetaOp> Phases::done(const std::string& name, proto::MigrationRecord record) const {
  if (!record.reverts.empty()) return {erase(name), erase(record.reverts)};
  record.done_ms = world_.now_ms;
  return {put(name, record)};
}

Result<std::string> Phases::start(const std::vector<Migration>& migrations, bool finish, const std::string& reverts) {
  const auto going_on = open();
  if (going_on && !migrations.empty() && migrations.back().name != *going_on)
    return fail(Code::try_again, "migration " + *going_on + " is open", "finish it, or abort it, first; run goes on with it");
  if (going_on) {  // whoever began it may be gone
    if (auto filled = go_on(*going_on); !filled) return std::unexpected(filled.error());
  } else if (going_on.error().code != Code::not_found) {
    return going_on;
  } else {
    if (migrations.empty()) return fail(Code::not_found, "there is nothing to do: all migrations are done");
    std::string name = migrations.back().name;
    bool is_done = false;
    if (auto session = session_for(migrations, is_done); !session) return std::unexpected(session.error());
    const auto why = is_done ? Result<std::optional<std::string>>{"it has gone so"} : only_in_one_go(migrations);
    if (!why) return std::unexpected(why.error());
    if (*why && !finish && !is_done)
      return fail(Code::refused, "migration " + name + " cannot be rolled out in phases: " + **why,
                  "run it in one go, with --finish");
    const auto begun = *why ? in_one_go(name, migrations, reverts) : begin(migrations, reverts);
    if (!begun) return std::unexpected(begun.error());
    if (*why) return name;
  }
  auto name = open();
  if (!name) return name;
  const auto schema = world_.catalog.newest_schema();
  if (!schema) return std::unexpected(schema.error());
  if (!(*schema)->open.empty() && !sql::can_read(**schema, sql::Side::after)) {
    if (!(*schema)->open.front().seeds.empty()) {
      if (auto seeded = seed((*schema)->open.front()); !seeded) return std::unexpected(seeded.error());
      if (auto filled = go_on(*name); !filled) return std::unexpected(filled.error());  // rows of others may refer to them
    }
    if (auto served = world_.catalog.serve_migration(*name, {}, false); !served) return std::unexpected(served.error());
  }
  if (!finish) return name;
  const auto finished = this->finish(*name, false);
  return finished ? name : std::unexpected(finished.error());
}

Result<void> Phases::go_on(const std::string& name) const {
  return world_.catalog.open_migration({.name = name, .files = {}, .next = {}, .record = {}});
}

/// Rows of new tables, once, before anybody reads them.
Result<void> Phases::seed(const sql::OpenMigration& open) const {
  uint64_t newest = 0;  // of the tables: another attempt at this migration has others
  for (const sql::Table& table : open.next.tables) newest = std::max(newest, table.id);
  const std::string transaction = "rows of migration " + open.name + ", " + std::to_string(newest);
  world_.catalog.look_ahead(true);
  const auto insert = [&]() -> Result<void> {
    auto session = world_.session();
    if (!session) return std::unexpected(session.error());
    if (auto named = (*session)->migration(open.name); !named) return named;
    const auto say = [&](const std::string& sql) -> Result<void> {
      const auto said = (*session)->execute(sql);
      return said ? Result<void>{} : std::unexpected(said.error().error);
    };
    LastValue outcome;
    const auto asked = (*session)->execute("PRAGMA transaction_id = " + sql::quote_text(transaction), {}, outcome);
    if (!asked) return std::unexpected(asked.error().error);
    if (outcome.text == "committed") return {};
    if (auto begun = say("BEGIN"); !begun) return begun;
    for (const std::string& one : open.seeds)
      if (auto done = say(one); !done) return done;
    return say("COMMIT");
  };
  const auto inserted = insert();
  world_.catalog.look_ahead(false);
  if (!inserted) return inserted;
  if (auto forgot = world_.catalog.forget_seeds(open.name); !forgot) return forgot;
  return sql::forget_outcome(world_.kv, transaction);
}

Result<std::optional<std::string>> Phases::only_in_one_go(const std::vector<Migration>& migrations) const {
  const auto schema = world_.catalog.newest_schema();
  if (!schema) return std::unexpected(schema.error());
  const auto wanted = difference(**schema, migrations, world_.now);
  if (!wanted) return std::unexpected(wanted.error());
  return needs_one_go(**schema, *wanted);
}

Result<void> Phases::begin(const std::vector<Migration>& migrations, const std::string& reverts) {
  auto record = record_of(migrations);
  if (!record) return std::unexpected(record.error());
  record->reverts = reverts;
  const auto next = [&](const sql::Schema& before) -> Result<sql::MigrationTarget> {
    auto made = difference(before, migrations, world_.now);
    if (!made) return std::unexpected(made.error());
    auto passages = passages_of(*made);
    return sql::MigrationTarget{
        .schema = std::move(made->after), .passages = std::move(passages), .seeds = std::move(made->seeds)};
  };
  const std::string& name = migrations.back().name;
  return world_.catalog.open_migration(
      {.name = name, .files = names_of(migrations), .next = next, .record = {put(name, *record)}});
}

Result<std::string> Phases::revert(const std::string& name, const std::vector<Migration>& all, bool finish) {
  const auto known = read_records(world_.meta);
  if (!known) return std::unexpected(known.error());
  const auto record = known->find(name);
  if (record == known->end() || record->second.done_ms == 0) return fail(Code::not_found, "migration " + name + " is not done");
  std::vector<Migration> back;
  for (auto file = record->second.files.rbegin(); file != record->second.files.rend(); ++file) {
    const auto at = std::ranges::find(all, file->name, &Migration::name);
    if (at == all.end()) return fail(Code::not_found, "the file of migration " + file->name + " is not there");
    if (!at->down) return fail(Code::bad_data, at->up.file + " has no part down", "write one, or a migration that does it");
    back.push_back({.name = at->name + "-down", .checksum = at->checksum + "-down", .up = *at->down, .down = at->up});
  }
  back.back().name = name + "-down";
  return start(back, finish, name);
}

Result<size_t> Phases::advance(const std::string& name, uint32_t percent) {
  const auto range = world_.meta.range(gateway_prefix, prefix_end(gateway_prefix));
  if (!range) return std::unexpected(range.error());
  std::vector<std::string> gateways;
  for (const auto& entry : range->entries) {
    std::string gateway = entry.key.substr(gateway_prefix.size());
    if (gateway.contains('/')) gateways.push_back(std::move(gateway));  // it has an address, so it serves clients
  }
  const size_t count = percent == 0 ? 0 : std::max<size_t>(1, gateways.size() * percent / 100);
  gateways.resize(std::min(gateways.size(), count));
  if (auto served = world_.catalog.serve_migration(name, percent == 100 ? std::vector<std::string>{} : gateways, percent == 100);
      !served)
    return std::unexpected(served.error());
  return gateways.size();
}

Result<void> Phases::finish(const std::string& name, bool force) {
  const auto known = read_records(world_.meta);
  if (!known) return std::unexpected(known.error());
  const auto record = known->find(name);
  return world_.catalog.finish_migration(name, record == known->end() ? std::vector<env::MetaOp>{} : done(name, record->second),
                                         force);
}

Result<void> Phases::abort(const std::string& name) { return world_.catalog.abort_migration(name, {erase(name)}); }

/// A session whose next transaction has the migration's name, so that whoever repeats it does nothing twice. `done`: it has been.
Result<std::unique_ptr<sql::Session>> Phases::session_for(const std::vector<Migration>& migrations, bool& done) const {
  auto session = world_.session();
  if (!session) return session;
  if (const auto off = (*session)->execute("PRAGMA foreign_keys = OFF"); !off) return std::unexpected(off.error().error);
  LastValue outcome;
  const auto named =
      (*session)->execute("PRAGMA transaction_id = '" + transaction_of(world_.catalog, migrations) + "'", {}, outcome);
  if (!named) return std::unexpected(named.error().error);
  done = outcome.text == "committed";
  return session;
}

/// As sqlite3 runs the files, but whole or not at all.
Result<void> Phases::in_one_go(const std::string& name, const std::vector<Migration>& migrations, const std::string& reverts) {
  auto record = record_of(migrations);
  if (!record) return std::unexpected(record.error());
  record->reverts = reverts;
  bool done = false;
  const auto session = session_for(migrations, done);
  if (!session) return std::unexpected(session.error());
  if (done) {
    if (auto settled = world_.catalog.settle(); !settled) return settled;
  } else {
    if (auto ran = run_all(**session, name, migrations); !ran) return ran;
  }
  const auto written = world_.meta.txn({}, this->done(name, *record));
  if (!written) return std::unexpected(written.error());
  return sql::forget_outcome(world_.kv, transaction_of(world_.catalog, migrations));  // it may be taken back, and done again
}

Result<void> Phases::run_all(sql::Session& session, const std::string& name, const std::vector<Migration>& migrations) const {
  const auto say = [&](const char* sql) -> Result<void> {
    const auto done = session.execute(sql);
    return done ? Result<void>{} : std::unexpected(done.error().error);
  };
  if (auto begun = say("BEGIN"); !begun) return begun;
  for (const Migration& migration : migrations)
    if (auto ran = run(session, migration.up); !ran) return ran;
  const auto broken = session.execute("PRAGMA foreign_key_check");
  if (!broken) return std::unexpected(broken.error().error);
  if (broken->rows > 0)
    return fail(Code::failed, "migration " + name + " leaves rows that refer to nothing", "PRAGMA foreign_key_check names them");
  return say("COMMIT");
}

Result<void> Phases::run(sql::Session& session, const Script& script) const {
  sql::StatementSplitter splitter;
  splitter.feed(script.text + "\n;");
  std::string_view statement;
  while (splitter.next(statement)) {
    const auto kind = sql::parse_statement(statement).head.kind;
    if (kind == sql::StatementKind::empty || kind == sql::StatementKind::begin || kind == sql::StatementKind::commit) continue;
    const size_t line = script.line + splitter.line() - 1;
    const auto ran = session.execute(statement);
    if (ran) continue;
    Error error = ran.error().error;
    error.message = script.file + ":" + std::to_string(line) + ": " + error.message;
    return std::unexpected(std::move(error));
  }
  return {};
}

}  // namespace ddb::migrate
