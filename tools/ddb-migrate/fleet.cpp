#include "fleet.hpp"

#include <fmt/format.h>
#include <fnmatch.h>

#include <algorithm>

#include "migrate/pending.hpp"
#include "sql/catalog/schema_store.hpp"

namespace ddb::migration {

namespace {

constexpr Duration join_interval = std::chrono::milliseconds{20};

struct LastMigration {
  std::optional<std::string> name{};
  std::optional<std::string> phase{};
};

Result<LastMigration> find_last(env::Meta& meta) {
  const auto records = migrate::read_records(meta);
  if (!records) return std::unexpected(records.error());
  const auto last = std::ranges::max_element(*records, {}, [](const auto& entry) { return entry.second.order; });
  if (last == records->end()) return LastMigration{};
  if (last->second.done_ms != 0) return LastMigration{last->first, "done"};
  const auto stored = sql::SchemaStore{meta}.load();
  if (!stored) return std::unexpected(stored.error());
  const sql::OpenMigration* const open = stored->schema.find_open(last->first);
  return open == nullptr ? LastMigration{last->first} : LastMigration{last->first, phase_of(*open)};
}

}  // namespace

Result<void> Fleet::run() {
  auto databases = gateway_.others().list();
  if (!databases) return std::unexpected(databases.error());
  std::erase_if(*databases, [&](const sql::NamedDatabase& one) {
    return one.record.kind != sql::DatabaseKind::own || fnmatch(options_.pattern.c_str(), one.name.c_str(), 0) != 0;
  });
  if (databases->empty())
    return fail(Code::not_found, "no database matches " + options_.pattern, "leave out --databases for the main one");
  context_.out().columns({"database", "migration", "phase", "error"});
  size_t begun = 0, running = options_.jobs;
  bool interrupted = false;
  for (uint32_t job = 0; job < options_.jobs; ++job) {
    gateway_.fibers().spawn([&] {
      while (begun < databases->size() && !interrupted && (failed_ == 0 || options_.keep_going)) visit((*databases)[begun++]);
      --running;
    });
  }
  while (running > 0) interrupted = !gateway_.sleep(join_interval);
  if (!first_error_) return {};
  return fail(first_error_->code,
              fmt::format("{} of {} databases failed, and {} were not begun; the first was {}", failed_, databases->size(),
                          databases->size() - begun, first_error_->message),
              "run the command again to continue");
}

void Fleet::visit(const sql::NamedDatabase& database) {
  sql::DatabaseMeta meta{gateway_.meta(), database.record.number};
  const auto records = migrate::read_records(meta);
  Result<void> done = records ? Result<void>{} : std::unexpected(records.error());
  if (records && task_.is_due(*records)) {
    done = work_in(database.name);
    gateway_.others().close();  // every open database costs the oracle a lease
  }
  const auto last = find_last(meta);
  if (done && !last) done = std::unexpected(last.error());
  if (!done && failed_++ == 0) first_error_ = Error{done.error().code, database.name + ": " + done.error().message, {}, {}};
  const auto [name, phase] = last.value_or(LastMigration{});
  context_.out().row(database.name, name, phase, done ? std::nullopt : std::optional{to_string(done.error())});
  context_.out().flush();
}

Result<void> Fleet::work_in(const std::string& name) {
  bool is_new = false;
  auto opened = gateway_.others().find(name, is_new);
  if (!opened) return std::unexpected(opened.error());
  Database database{gateway_, *std::move(opened)};
  return task_.work(database);
}

const char* phase_of(const sql::OpenMigration& open) {
  if (open.paused) return "paused";
  switch (open.step) {
    case sql::MigrationStep::filling:
    case sql::MigrationStep::proving: return "backfill";
    case sql::MigrationStep::serving: return "read new";
    case sql::MigrationStep::closing:
    case sql::MigrationStep::leaving: return "clean up";
    case sql::MigrationStep::undoing: return "abort";
  }
  return "";
}

}  // namespace ddb::migration
