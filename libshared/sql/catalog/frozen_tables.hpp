// Tables that a transaction takes away from those who still write them under the schema before (SC2).
//
//   B: copies t --announces (SC12)--> no commit on t is under way --t is unchanged since the copy--> commits, publishes
//   A: writes t ........ commits before that, and B fails; or waits for B's outcome, and starts again if B has committed
//
// SC15. An announced transaction freezes the tables that it drops or renames, of which it drops or renames a column, or whose triggers or
//       column types (changed_types.hpp) it changes. A gateway takes the announcement only when the commits that touch these have ended, and
//       begins no other until it knows the outcome; afterwards they have to find their tables unchanged. A transaction is announced if it has
//       touched such a table, or gives its name to another. If it has scanned one, it commits only if no row of it has changed since, at
//       every isolation level. Otherwise B copies t and drops it, A commits a row to t in between or under the version before, and that row
//       is lost.
// SC16. Once a table has been frozen, commits that touch it first share the lock on its definition (SC13), until a minute after an attempt
//       that failed. So the next attempt keeps writers waiting while it copies. Otherwise a busy table could never be rebuilt.
#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "env/kv.hpp"
#include "env/meta.hpp"
#include "sql/catalog/schema_store.hpp"

namespace ddb::sql {

/// Released programs that know less (SC11) commit to frozen tables.
constexpr uint32_t level_of_frozen_tables = 5;

/// Ids of the tables of `before` that a change to `after` freezes.
std::set<uint64_t> frozen_tables(const Schema& before, const Schema& after);
/// Those of the transaction that `stored` announces; empty: there is none, or it is over. Errors of env::Meta, and bad_data.
Result<std::set<uint64_t>> frozen_tables(env::Meta& meta, const StoredSchema& stored);
/// Whether a transaction that has touched these tables has to be announced for the sake of those that it freezes.
bool needs_freeze(const Schema& before, const Schema& after, const std::set<uint64_t>& touched);

/// Finds out whether rows of tables have changed since they were scanned. Errors: of env::KvTxn. Not thread-safe.
class ScannedTables {
 public:
  /// `name`: unique to the transaction that has scanned them. `kv` must outlive it.
  ScannedTables(env::Kv& kv, std::string name) : kv_{kv}, name_{std::move(name)} {}

  /// Has the ranges count its rows as of `since`, which takes its time: before the table is frozen.
  Result<void> add(const Table& table, Timestamp since);
  bool empty() const { return tables_.empty(); }
  /// Once, when they are frozen. conflict: names a table that has changed.
  Result<void> check_unchanged();

 private:
  struct Scanned {
    uint64_t id = 0;
    std::string name;
    std::unique_ptr<env::KvTxn> reader;
  };

  env::Kv& kv_;
  std::string name_;
  std::vector<Scanned> tables_;
};

}  // namespace ddb::sql
