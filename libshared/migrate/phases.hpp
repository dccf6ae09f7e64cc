// The phases of an online migration: both schemas are served over the same rows, and then only the new one.
//
//   start --> filling --> serving --advance--> serving at more gateways --finish--> done
//                '-----------'------abort--> as it was
//
// What two schemas cannot share, rows of new tables for one, goes in one transaction, as the files have it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/result.hpp"
#include "env/meta.hpp"
#include "migrate/difference.hpp"
#include "migrate/pending.hpp"
#include "sql/catalog/catalog.hpp"
#include "sql/catalog/migration_attempt.hpp"
#include "sql/session.hpp"

namespace ddb::migrate {

/// Why both schemas cannot be served at once; nullopt: they can.
std::optional<std::string> needs_one_go(const sql::Schema& before, const Difference& difference);

/// Of a change's tables, those whose rows may not fit: looks at all of them, as would_fit() does.
Result<void> look_at_rows(env::Kv& kv, const sql::Schema& before, const Difference& difference);

/// One at a time, in a fiber of its gateway. Whoever repeats a step goes on where the last one has left off.
/// Each call works on one attempt, and fails with not_found once another process has finished or aborted that (JB8).
class Phases {
 public:
  /// What it works with; all must outlive it.
  struct World {
    sql::Catalog& catalog;
    env::Kv& kv;
    env::Meta& meta;
    std::function<Result<std::unique_ptr<sql::Session>>()> session;
    std::string who;      // user@host
    uint64_t now_ms = 0;  // Unix time
    std::string now;      // the same, as SQL says it
  };
  explicit Phases(World world) : world_{std::move(world)} {}

  /// All of `pending` as one migration, until both schemas are served; its name. `finish`: to its end, also where only one go will do.
  /// Nothing pending: goes on with what is open. refused: why it needs that; try_again: another one is open; else as Catalog::open_migration() and difference().
  Result<std::string> start(const Pending& pending, bool finish) { return start(pending.migrations, finish, {}); }
  /// Takes back one that is done: what its files have as their parts down is a migration by itself. `all`: that there are. bad_data: one
  /// has none; not_found: it is not done, or its files are not there.
  Result<std::string> revert(const std::string& name, const std::vector<Migration>& all, bool finish);
  /// Whoever works on it stops, and nobody goes on before it is taken back.
  Result<void> pause(const std::string& name, bool paused);
  /// How many gateways in a hundred give the new schema to clients that do not say; at least one, but for 0. How many do now.
  Result<size_t> advance(const sql::MigrationAttempt& attempt, uint32_t percent);
  /// `force`: though clients ask for the old schema by name; else refused.
  Result<void> finish(const std::string& name, bool force);
  Result<void> abort(const std::string& name);

  /// The one that is open. not_found: none is.
  Result<std::string> open() const;
  /// The present attempt at this migration. It must not outlive World::meta.
  Result<sql::MigrationAttempt> attempt_at(const std::string& name) const;

 private:
  /// Identifies an attempt, because it does not change while that is open. Nullopt: the migration has none.
  using Record = std::optional<proto::MigrationRecord>;
  sql::MigrationAttempt attempt_of(const std::string& name, Record record) const;
  Result<Record> join(const std::string& name, const std::vector<Migration>& migrations) const;
  Result<std::string> roll_out(const std::string& name, const Record& record, bool finish);
  Result<void> finish(const std::string& name, const Record& record, bool force);
  Result<void> check_pending(const proto::MigrationRecord& record) const;
  Result<void> commit(sql::Session& session, const sql::MigrationAttempt::Fence& fence) const;
  Result<std::unique_ptr<sql::Session>> session_for(const std::vector<Migration>& migrations, bool& done) const;
  Result<std::string> start(const std::vector<Migration>& migrations, bool finish, const std::string& reverts);
  Result<void> go_on(const sql::MigrationAttempt& attempt) const;
  Result<void> seed(const sql::MigrationAttempt& attempt, const sql::OpenMigration& open) const;
  Result<std::optional<std::string>> only_in_one_go(const std::vector<Migration>& migrations) const;
  Result<Record> begin(const std::vector<Migration>& migrations, const std::string& reverts);
  Result<void> in_one_go(const std::string& name, const std::vector<Migration>& migrations, const std::string& reverts);
  Result<void> run_all(sql::Session& session, const std::string& name, const std::vector<Migration>& migrations) const;
  Result<void> run(sql::Session& session, const Script& script) const;
  Result<proto::MigrationRecord> record_of(const std::vector<Migration>& migrations) const;
  std::vector<env::MetaOp> done(const std::string& name, proto::MigrationRecord record) const;

  World world_;
};

}  // namespace ddb::migrate
