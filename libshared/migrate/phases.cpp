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
sql::TxnName transaction_of(sql::Catalog& catalog, const std::string& checksum) {
  const uint64_t database = catalog.schema()->next_id >> codec::database_id_bits;
  return {"migration " + checksum + (database == 0 ? "" : " in " + std::to_string(database)), database};
}

std::vector<std::string> names_of(const std::vector<Migration>& migrations) {
  std::vector<std::string> names;
  for (const Migration& migration : migrations) names.push_back(migration.name);
  return names;
}

Result<std::optional<proto::MigrationRecord>> read_record(env::Meta& meta, const std::string& name) {
  const auto entry = meta.range(proto::migration_key(name), {});
  const auto records = entry ? records_of(*entry) : std::unexpected(entry.error());
  if (!records) return std::unexpected(records.error());
  return records->empty() ? std::nullopt : std::optional{records->begin()->second};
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

sql::MigrationAttempt Phases::attempt_of(const std::string& name, Record record) const {
  return {name, [&meta = world_.meta, name, own = std::move(record)]() -> Result<void> {
            const auto now = read_record(meta, name);
            if (!now) return std::unexpected(now.error());
            if (*now == own) return {};
            return fail(Code::not_found,
                        "this attempt at migration " + name + " is not open any more: another process has aborted or finished it",
                        "see ddb-migrate list");
          }};
}

Result<sql::MigrationAttempt> Phases::attempt_at(const std::string& name) const {
  const auto record = read_record(world_.meta, name);
  if (!record) return std::unexpected(record.error());
  return attempt_of(name, *record);
}

/// Returns the record of an open migration that another process has begun, unless that has other files than `migrations`.
Result<Phases::Record> Phases::join(const std::string& name, const std::vector<Migration>& migrations) const {
  auto record = read_record(world_.meta, name);
  if (!record || migrations.empty()) return record;
  if (migrations.back().name == name &&
      (!*record || std::ranges::equal((*record)->files, migrations, {}, &proto::MigrationFile::checksum, &Migration::checksum)))
    return record;
  return fail(Code::try_again, "migration " + name + " is open", "finish it, or abort it, first; run goes on with it");
}

/// Fails if another process has run or reverted these files since they were found pending.
Result<void> Phases::check_pending(const proto::MigrationRecord& record) const {
  const auto known = read_records(world_.meta);
  if (!known) return std::unexpected(known.error());
  const auto shares_file = [&](const auto& other) {
    constexpr auto name = &proto::MigrationFile::name;
    return std::ranges::find_first_of(record.files, other.second.files, {}, name, name) != record.files.end();
  };
  if (std::ranges::none_of(*known, shares_file) && (record.reverts.empty() || known->contains(record.reverts))) return {};
  return fail(Code::try_again, "another process has run migration " + record.files.back().name + " meanwhile",
              "see ddb-migrate list");
}

/// The transaction's name does not stop a process that hangs, because its successor forgets the name. So the commit needs the
/// gateway's lease from before the fence was asked.
Result<void> Phases::commit(sql::Session& session, const sql::MigrationAttempt::Fence& fence) const {
  const auto own = world_.meta.range(std::string{gateway_prefix} + world_.catalog.gateway_name(), {});
  if (!own) return std::unexpected(own.error());
  if (auto current = fence(); !current) return current;
  if (own->entries.empty()) return fail(Code::try_again, "this process has lost its lease", "run the command again");
  session.only_under(own->entries.front().lease);
  const auto committed = session.execute("COMMIT");
  return committed ? Result<void>{} : std::unexpected(committed.error().error);
}

Result<proto::MigrationRecord> Phases::record_of(const std::vector<Migration>& migrations) const {
  const auto known = read_records(world_.meta);
  if (!known) return std::unexpected(known.error());
  const auto now = world_.kv.now();
  if (!now) return std::unexpected(now.error());
  proto::MigrationRecord record{.order = 1, .files = {}, .started_ms = world_.now_ms, .who = world_.who, .attempt = now->value};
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
  auto going_on = open();
  if (going_on) {  // whoever began it may be gone
    const auto record = join(*going_on, migrations);
    if (!record) return std::unexpected(record.error());
    if (auto filled = go_on(attempt_of(*going_on, *record)); !filled) return std::unexpected(filled.error());
    return roll_out(*going_on, *record, finish);
  }
  if (going_on.error().code != Code::not_found) return going_on;
  if (migrations.empty()) return fail(Code::not_found, "there is nothing to do: all migrations are done");
  const std::string& name = migrations.back().name;
  // A killed process, or release 0.4.0, may have left the name of the opposite direction. Its next run would be skipped.
  const std::string& first = migrations.front().checksum;
  const auto opposite = transaction_of(world_.catalog, reverts.empty() ? first + "-down" : first.substr(0, first.rfind('-')));
  const auto left = sql::find_outcome(world_.kv, opposite);
  if (!left) return std::unexpected(left.error());
  if (auto forgot = left->known ? sql::forget_outcome(world_.kv, opposite) : Result<void>{}; !forgot)
    return std::unexpected(forgot.error());
  bool is_done = false;
  if (auto session = session_for(migrations, is_done); !session) return std::unexpected(session.error());
  const auto why = is_done ? Result<std::optional<std::string>>{"it has gone so"} : only_in_one_go(migrations);
  if (!why) return std::unexpected(why.error());
  if (!*why) {
    const auto record = begin(migrations, reverts);
    return record ? roll_out(name, *record, finish) : std::unexpected(record.error());
  }
  if (!finish && !is_done)
    return fail(Code::refused, "migration " + name + " cannot be rolled out in phases: " + **why,
                "run it in one go, with --finish");
  if (auto ran = in_one_go(name, migrations, reverts); !ran) return std::unexpected(ran.error());
  return name;
}

/// Seeds and serves a migration that is filled, and returns its name.
Result<std::string> Phases::roll_out(const std::string& name, const Record& record, bool finish) {
  sql::MigrationAttempt attempt = attempt_of(name, record);
  attempt.is_starting = true;
  const auto schema = world_.catalog.newest_schema();
  if (!schema) return std::unexpected(schema.error());
  if (auto current = attempt.check(); !current) return std::unexpected(current.error());
  if (!(*schema)->open.empty() && !sql::can_read(**schema, sql::Side::after)) {
    if (!(*schema)->open.front().seeds.empty()) {
      if (auto seeded = seed(attempt, (*schema)->open.front()); !seeded) return std::unexpected(seeded.error());
      if (auto filled = go_on(attempt); !filled) return std::unexpected(filled.error());  // rows of others may refer to them
    }
    if (auto served = world_.catalog.serve_migration(attempt, {}, false); !served) return std::unexpected(served.error());
  }
  if (auto finished = finish ? this->finish(name, record, false) : Result<void>{}; !finished)
    return std::unexpected(finished.error());
  return name;
}

Result<void> Phases::go_on(const sql::MigrationAttempt& attempt) const {
  return world_.catalog.open_migration({.name = attempt.name, .files = {}, .next = {}, .fence = attempt.fence});
}

/// Rows of new tables, once, before anybody reads them.
Result<void> Phases::seed(const sql::MigrationAttempt& attempt, const sql::OpenMigration& open) const {
  uint64_t newest = 0;  // of the tables: another attempt at this migration has others
  for (const sql::Table& table : open.next.tables) newest = std::max(newest, table.id);
  const std::string transaction = "rows of migration " + open.name + ", " + std::to_string(newest);
  const auto lacks_seeds = [&]() -> Result<void> {
    const auto schema = world_.catalog.newest_schema();
    if (!schema) return std::unexpected(schema.error());
    if (auto current = attempt.check(); !current) return current;
    if (!(*schema)->open.empty() && !(*schema)->open.front().seeds.empty()) return {};
    return fail(Code::try_again, "another process is working on migration " + open.name, "ddb-migrate wait");
  };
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
    return commit(**session, lacks_seeds);
  };
  const auto inserted = insert();
  world_.catalog.look_ahead(false);
  if (!inserted) return inserted;
  if (auto forgot = world_.catalog.forget_seeds(attempt); !forgot) return forgot;
  return sql::forget_outcome(world_.kv, transaction);
}

Result<std::optional<std::string>> Phases::only_in_one_go(const std::vector<Migration>& migrations) const {
  const auto schema = world_.catalog.newest_schema();
  if (!schema) return std::unexpected(schema.error());
  const auto wanted = difference(**schema, migrations, world_.now);
  if (!wanted) return std::unexpected(wanted.error());
  return needs_one_go(**schema, *wanted);
}

Result<Phases::Record> Phases::begin(const std::vector<Migration>& migrations, const std::string& reverts) {
  auto record = record_of(migrations);
  if (!record) return std::unexpected(record.error());
  record->reverts = reverts;
  const auto next = [&](const sql::Schema& before) -> Result<sql::MigrationTarget> {
    if (auto due = check_pending(*record); !due) return std::unexpected(due.error());
    auto made = difference(before, migrations, world_.now);
    if (!made) return std::unexpected(made.error());
    auto passages = passages_of(*made);
    return sql::MigrationTarget{
        .schema = std::move(made->after), .passages = std::move(passages), .seeds = std::move(made->seeds)};
  };
  const std::string& name = migrations.back().name;
  Record own = *record;
  const auto join_other = [&]() -> Result<void> {
    auto theirs = join(name, migrations);
    if (!theirs) return std::unexpected(theirs.error());
    own = *std::move(theirs);
    return {};
  };
  const auto opened = world_.catalog.open_migration({.name = name,
                                                     .files = names_of(migrations),
                                                     .next = next,
                                                     .record = {put(name, *record)},
                                                     .fence = [&] { return attempt_of(name, own).check(); },
                                                     .join = join_other});
  if (!opened) return std::unexpected(opened.error());
  return own;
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

Result<size_t> Phases::advance(const sql::MigrationAttempt& attempt, uint32_t percent) {
  const auto range = world_.meta.range(gateway_prefix, prefix_end(gateway_prefix));
  if (!range) return std::unexpected(range.error());
  std::vector<std::string> gateways;
  for (const auto& entry : range->entries) {
    std::string gateway = entry.key.substr(gateway_prefix.size());
    if (gateway.contains('/')) gateways.push_back(std::move(gateway));  // it has an address, so it serves clients
  }
  const size_t count = percent == 0 ? 0 : std::max<size_t>(1, gateways.size() * percent / 100);
  gateways.resize(std::min(gateways.size(), count));
  if (auto served =
          world_.catalog.serve_migration(attempt, percent == 100 ? std::vector<std::string>{} : gateways, percent == 100);
      !served)
    return std::unexpected(served.error());
  return gateways.size();
}

Result<void> Phases::pause(const std::string& name, bool paused) {
  const auto attempt = attempt_at(name);
  return attempt ? world_.catalog.pause_migration(*attempt, paused) : std::unexpected(attempt.error());
}

Result<void> Phases::finish(const std::string& name, bool force) {
  const auto record = read_record(world_.meta, name);
  return record ? finish(name, *record, force) : std::unexpected(record.error());
}

Result<void> Phases::finish(const std::string& name, const Record& record, bool force) {
  return world_.catalog.finish_migration(attempt_of(name, record), record ? done(name, *record) : std::vector<env::MetaOp>{},
                                         force);
}

Result<void> Phases::abort(const std::string& name) {
  const auto attempt = attempt_at(name);
  return attempt ? world_.catalog.abort_migration(*attempt, {erase(name)}) : std::unexpected(attempt.error());
}

/// A session whose next transaction has the migration's name, so that whoever repeats it does nothing twice. `done`: it has been.
Result<std::unique_ptr<sql::Session>> Phases::session_for(const std::vector<Migration>& migrations, bool& done) const {
  auto session = world_.session();
  if (!session) return session;
  if (const auto off = (*session)->execute("PRAGMA foreign_keys = OFF"); !off) return std::unexpected(off.error().error);
  LastValue outcome;
  const auto named = (*session)->execute(
      "PRAGMA transaction_id = '" + transaction_of(world_.catalog, migrations.back().checksum).name + "'", {}, outcome);
  if (!named) return std::unexpected(named.error().error);
  done = outcome.text == "committed";
  return session;
}

/// As sqlite3 runs the files, but whole or not at all.
Result<void> Phases::in_one_go(const std::string& name, const std::vector<Migration>& migrations, const std::string& reverts) {
  auto record = record_of(migrations);
  if (!record) return std::unexpected(record.error());
  record->reverts = reverts;
  const Bytes key = proto::migration_key(reverts.empty() ? name : reverts);
  const auto before = world_.meta.range(key, {});
  if (!before) return std::unexpected(before.error());
  const env::MetaCompare unchanged{key, before->entries.empty() ? Revision{} : before->entries.front().mod_revision};
  bool done = false;
  const auto session = session_for(migrations, done);
  if (!session) return std::unexpected(session.error());
  if (done) {
    if (auto settled = world_.catalog.settle(); !settled) return settled;
  } else {
    if (auto ran = run_all(**session, name, migrations); !ran) return ran;
    if (auto committed = commit(**session, [&] { return check_pending(*record); }); !committed) return committed;
  }
  const auto written = world_.meta.txn({unchanged}, this->done(name, *record));
  if (!written) return std::unexpected(written.error());
  if (!written->succeeded) return {};  // another process has recorded it
  // It may be taken back, and done again.
  return sql::forget_outcome(world_.kv, transaction_of(world_.catalog, migrations.back().checksum));
}

/// Leaves the transaction open.
Result<void> Phases::run_all(sql::Session& session, const std::string& name, const std::vector<Migration>& migrations) const {
  if (const auto begun = session.execute("BEGIN"); !begun) return std::unexpected(begun.error().error);
  for (const Migration& migration : migrations)
    if (auto ran = run(session, migration.up); !ran) return ran;
  const auto broken = session.execute("PRAGMA foreign_key_check");
  if (!broken) return std::unexpected(broken.error().error);
  if (broken->rows > 0)
    return fail(Code::failed, "migration " + name + " leaves rows that refer to nothing", "PRAGMA foreign_key_check names them");
  return {};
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
