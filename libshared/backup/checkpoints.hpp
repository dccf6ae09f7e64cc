// Records how far a restore has loaded, so that the next run takes over its rows (J24).
//
//   metadata key          value
//   restore/draft/<id>    Checkpoint, in each database of the restore, under a lease; gateways leave that draft alone
#pragma once

#include <cstdint>
#include <span>
#include <vector>

#include "backup/archive.hpp"
#include "backup/connection.hpp"
#include "sql/catalog/drafts.hpp"

namespace ddb::backup {

/// Stored: append fields only.
struct Checkpoint {
  uint64_t job = 0;     // a digest of the full backup and of the restored objects
  Timestamp at{};       // no change after this moment was loaded
  Position position{};  // everything up to it is durable
  uint64_t bytes = 0;   // of the keys and values up to it

  /// How many bytes are loaded before the next checkpoint, which has to wait for all writes that are under way.
  uint64_t interval() const { return std::clamp<uint64_t>(bytes / 4, 2 << 20, 128 << 20); }
  static constexpr auto fields() {
    return FieldList<&Checkpoint::job, &Checkpoint::at, &Checkpoint::position, &Checkpoint::bytes>{};
  }
};

/// The caller holds the job's ClusterLock. Errors: of env::Meta.
class Checkpoints {
 public:
  Checkpoints(Connection& connection, uint64_t job, Timestamp at) : connection_{connection}, last_{job, at} {}

  /// Adds a database of the restore, with the lease of its gateway there. The ticket must outlive this.
  void add(uint64_t database, LeaseId gateway, sql::DraftTicket& ticket) { databases_.push_back({database, gateway, &ticket}); }
  /// Takes over the drafts of an earlier run, and fills in the tickets. False: no run can be continued; the job's checkpoints are
  /// then removed, and with `replaces_all` also those of other restores into these databases.
  Result<bool> resume(bool replaces_all);
  /// Also try_again: a draft was swept or taken over.
  Result<void> save(const Position& position, uint64_t bytes);
  /// Removes the checkpoints of this run.
  void forget();

  /// Before the first one, its position is the beginning.
  const Checkpoint& last() const { return last_; }

 private:
  struct Database {
    uint64_t number;
    LeaseId gateway;
    sql::DraftTicket* ticket;
  };
  Result<std::optional<Checkpoint>> find(const Database& database, bool replaces_all, std::vector<env::MetaOp>& removals);
  Result<bool> write(const Checkpoint& checkpoint, bool with_drafts);
  Result<bool> write_in(std::span<const Database> databases, const Checkpoint& checkpoint, bool with_drafts);

  Connection& connection_;
  std::vector<Database> databases_;
  Checkpoint last_;
  LeaseId lease_;
};

}  // namespace ddb::backup
