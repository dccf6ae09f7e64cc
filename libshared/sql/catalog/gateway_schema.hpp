// The schema as one gateway holds it: the version in force, who uses which, and the lease that lets it (SC1-SC3, catalog.hpp).
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <vector>

#include "base/result.hpp"
#include "env/meta.hpp"
#include "sql/catalog/catalog.hpp"
#include "sql/catalog/gateway_lease.hpp"
#include "sql/catalog/job_claims.hpp"
#include "sql/catalog/schema_store.hpp"
#include "sql/catalog/spin_lock.hpp"
#include "sql/schema/sides.hpp"

namespace ddb::sql {

/// Thread-safe. No lock is held across a metadata request.
class GatewaySchema {
 public:
  /// `entered` is called with each new lease.
  GatewaySchema(env::Meta& meta, const CatalogOptions& options, std::function<void()> entered = {});

  /// All of it, as it is stored.
  std::shared_ptr<const Schema> schema() const;
  /// As a session sees it whose client was written for the migration `named` (side_for), if it can be read.
  std::shared_ptr<const Schema> seen_by(const std::string& named) const;

  /// Holds a lease, or takes a new one with the schema as it is then (SC3).
  Result<void> ensure_lease();
  void leave() { (void)lease_.leave(); }
  /// Renews what is due, and takes over other gateways' changes.
  Result<void> tick();
  void look_soon() { told_of_change_ = true; }
  /// Sessions here may name the open migration before its schema can be read.
  void look_ahead(bool ahead) { ahead_ = ahead; }

  struct Pinned {
    uint64_t id = 0;
    Side side = Side::before;
    std::shared_ptr<const Schema> schema;
  };
  /// Errors as side_for()'s.
  Result<Pinned> pin(const std::string& named);
  Result<Pinned> pin(Side side);
  /// As SchemaPin::enter_commit(). False: a table that it has touched is frozen, by a transaction whose outcome is not known here (SC15).
  Result<bool> enter_commit(uint64_t pin, LeaseId under);
  void release(uint64_t pin);
  bool has_pins() const;
  /// As SchemaPin::touch().
  void touch(uint64_t pin, uint64_t table);
  /// As SchemaPin::left().
  Duration left(uint64_t pin) const;
  /// SC12: key of the record of the transaction that is committing, as far as this gateway knows; empty: none.
  Bytes committing() const;
  /// True if that key is not empty. It takes no lock.
  bool has_committing() const { return in_doubt_; }
  /// SC12: a version after this one was committed together with rows.
  bool is_behind_rows(uint64_t version) const { return version < with_rows_; }

  /// The newest version there is, once every living gateway is at it (SC1).
  Result<StoredSchema> settled();
  /// Before `after` is published, or anything committed that hangs on that: `before` as it is then. nullopt: another change came first.
  /// refused: a living gateway's program does not know `after`.
  Result<std::optional<StoredSchema>> make_way(StoredSchema before, const Schema& after);
  /// Publishes the version after `before`. False: another gateway's change came first.
  Result<bool> save(const StoredSchema& before, const Schema& after, const std::vector<env::KeySpan>& dropped,
                    AlsoInMeta also = {});
  /// As SchemaStore::save_head. `frozen`: the tables of the transaction that it announces (SC15).
  Result<Revision> save_head(const StoredSchema& before, StoredSchema after, AlsoInMeta also,
                             const std::set<uint64_t>& frozen = {});
  /// The newest version there is, whoever is at it.
  Result<StoredSchema> newest();
  /// Until every living gateway is at this version; try_again when one stays behind for too long.
  Result<void> wait_for(uint64_t version);
  /// SC20: until the commits that are under way here have ended, and all other living gateways are at `version`; zero: at any.
  /// deadlock: that takes longer than a lease, so a commit probably waits for a row that the caller has locked.
  Result<void> await_commits(uint64_t version);
  /// refused: a living gateway's program does not know the level (schema_level.hpp); it is named.
  Result<void> all_know(uint32_t level) { return lease_.all_know(level); }
  /// In an adopted database, stores the tables that only `after` has by rowid, unless an earlier release may use them. Returns whether
  /// it has changed any. May wait.
  bool lay_out_new_tables(const Schema& before, Schema& after);
  /// Tells other gateways which version this one uses, as tick() does.
  Result<void> announce();

  SchemaStore& store() { return store_; }
  JobClaims& job_claims() { return job_claims_; }
  /// Of this gateway, as long as it lives; see GatewayLease.
  LeaseId lease() const { return lease_.id(); }
  std::string name() const { return lease_.name(); }

 private:
  struct Pin {
    uint64_t version = 0;
    uint64_t epoch = 0;  // of the lease
    Instant since{};     // when its version was superseded; zero: it is current
    bool committing = false;
    std::vector<uint64_t> touched = {};  // ids of tables
    std::vector<uint64_t> shared = {};   // SC16: those of them whose definitions it was told to lock
    bool overtaken = false;              // SC15: one of them was frozen while it was committing
  };
  /// The last time that a table was frozen.
  struct Freeze {
    uint64_t version = 0;  // of the announcement
    Instant ended{};       // when the outcome became known here; zero: it is not
  };

  Result<StoredSchema> load();
  bool may_split_access(const StoredSchema& before, const Schema& after);
  void copy_to_nodes();
  Result<void> renew();
  Result<void> enter();
  Result<void> reload();
  Result<void> refresh();
  Pinned hold(Side side);  // under mutex_
  StoredSchema current() const;
  void take_over(StoredSchema stored, const std::set<uint64_t>& frozen = {});
  void freeze(const std::set<uint64_t>& tables, uint64_t version);  // under mutex_, as the next two
  void thaw(Instant now);
  Result<bool> passes_frozen(Pin& pin);
  uint64_t version_in_use();
  bool needs_version(const Pin& pin) const;  // under mutex_, as the next
  bool has_changed(uint64_t table, uint64_t since_version) const;
  uint64_t oldest_committing() const;

  const CatalogOptions& options_;
  const std::function<void()> entered_;
  env::Meta& meta_;
  SchemaStore store_;
  GatewayLease lease_;
  JobClaims job_claims_{meta_, lease_};
  SingleFlight renewal_{options_.park, Interruptible::yes};  // SC22
  SingleFlight loading_{options_.park};
  Instant refreshed_{};  // tick() alone
  std::atomic<bool> told_of_change_ = false;
  std::atomic<bool> ahead_ = false;
  std::atomic<bool> surpassed_ = false;  // SC11
  std::atomic<bool> in_doubt_ = false;   // committing_ is not empty
  std::atomic<uint64_t> with_rows_ = 0;  // the last version that was or may have been committed together with rows
  mutable SpinLock mutex_;               // of what follows
  std::shared_ptr<const Schema> schema_ = std::make_shared<const Schema>();
  Sides sides_ = sides_of(schema_);
  Revision revision_;
  uint64_t next_id_ = 1;  // may be ahead of schema_'s: of ids that are given out and not in it yet
  Bytes committing_;
  SchemaLevel level_;
  bool has_split_access_ = false;
  std::map<uint64_t, Pin> pins_;
  std::vector<uint64_t> spare_touched_;  // empty; the next pin takes its memory
  std::map<uint64_t, uint64_t>
      changed_;                        // by table id: the version since which who touches it has something else to see or to do
  std::map<uint64_t, Freeze> frozen_;  // by table id: those that are frozen, or were lately
  uint64_t next_pin_ = 1;
};

}  // namespace ddb::sql
