#include "fleet.hpp"

#include <fmt/format.h>
#include <fnmatch.h>

#include <algorithm>

#include "base/brief.hpp"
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

Result<std::vector<sql::NamedDatabase>> matching_databases(env::Meta& meta, const std::string& pattern) {
  auto databases = sql::Databases{meta}.list();
  if (!databases) return std::unexpected(databases.error());
  std::erase_if(*databases, [&](const sql::NamedDatabase& one) {
    return one.record.kind != sql::DatabaseKind::own || fnmatch(pattern.c_str(), one.name.c_str(), 0) != 0;
  });
  if (databases->empty())
    return fail(Code::not_found, "no database matches " + pattern, "leave out --databases for the main one");
  return databases;
}

Result<void> Fleet::run() {
  const auto databases = matching_databases(gateway_.meta(), options_.pattern);
  if (!databases) return std::unexpected(databases.error());
  const bool keeps_going = options_.keep_going || task_.only_looks;
  if (!task_.only_looks) context_.out().columns({"database", "migration", "phase", "error"});
  size_t begun = 0, running = options_.jobs;
  bool interrupted = false;
  for (uint32_t job = 0; job < options_.jobs; ++job) {
    gateway_.fibers().spawn([&] {
      while (begun < databases->size() && !interrupted && (failed_.empty() || keeps_going)) visit((*databases)[begun++]);
      --running;
    });
  }
  while (running > 0) interrupted = !gateway_.sleep(join_interval);
  if (!first_error_) return {};
  std::ranges::sort(failed_);
  if (failed_.size() > 1) context_.note("failed: " + brief_list(failed_, " ", failed_.size()));
  return fail(first_error_->code,
              fmt::format("{} of {} databases failed, and {} were not begun; the first was {}", failed_.size(), databases->size(),
                          databases->size() - begun, first_error_->message),
              task_.only_looks ? ""
              : keeps_going    ? "run the command again to continue"
                               : "run the command again to continue, or add --keep-going");
}

void Fleet::visit(const sql::NamedDatabase& database) {
  sql::DatabaseMeta meta{gateway_.meta(), database.record.number};
  const auto records = migrate::read_records(meta);
  Result<void> done = records ? Result<void>{} : std::unexpected(records.error());
  if (records && task_.is_due(*records)) {
    done = work_in(database.name);
    gateway_.others().close();  // every open database costs the oracle a lease
  }
  if (!task_.only_looks) done = print_state(database.name, meta, std::move(done));
  if (done) return;
  if (task_.only_looks) context_.note(database.name + ": " + to_string(done.error()));
  if (failed_.empty()) first_error_ = Error{done.error().code, database.name + ": " + done.error().message, {}, {}};
  failed_.push_back(database.name);
}

/// Returns `done`, or the error of reading the state.
Result<void> Fleet::print_state(const std::string& name, env::Meta& meta, Result<void> done) {
  const auto last = find_last(meta);
  if (done && !last) done = std::unexpected(last.error());
  const auto [migration, phase] = last.value_or(LastMigration{});
  context_.out().row(name, migration, phase, done ? std::nullopt : std::optional{to_string(done.error())});
  context_.out().flush();
  return done;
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
