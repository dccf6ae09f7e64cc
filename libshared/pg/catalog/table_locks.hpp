// LOCK TABLE: sessions keep each other out by PostgreSQL's table of modes (its documentation, 13.3.1), on whichever gateways they are.
//
// A session has one entry in the metadata store, under its gateway's lease: what it holds, and what it waits for. Who adds to his writes a
// common entry, too, which says that nobody else has added anything since he read them all.
//   TL1. No two entries hold modes of one table that exclude each other.
//   TL2. Whoever begins to wait sees all who wait already. So the last of a circle finds it, and does not begin.
//   TL3. Who asks behind one who waits and excludes him waits, too, unless that one waits for him.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/field_list.hpp"
#include "base/result.hpp"
#include "env/clock.hpp"
#include "env/meta.hpp"
#include "pg/define/lock_mode.hpp"
#include "proto/range.hpp"
#include "sql/catalog/deadlock_detector.hpp"

namespace ddb::pg {

constexpr uint32_t row_locks_listed_max = 20'000;  // by one call of LockContext::row_locks

/// The services of a gateway that cluster-wide locks need. Locks are metadata entries under the gateway's lease. A gateway loses
/// them if it is disconnected or paused until the lease expires.
struct LockContext {
  env::Meta* meta = nullptr;             // nullptr: locks are not available
  std::function<std::string()> gateway;  // its name, see sql::Catalog::gateway_name()
  std::function<void(Duration)> sleep;   // suspends the caller
  /// Calls `heard` with each value written to `key` from revision `from` on, while the gateway serves. Used for NOTIFY.
  std::function<void(std::string key, Revision from, std::function<void(BytesView value)> heard)> watch = {};
  /// Lists the cluster's row locks; with `awaited`, only those of rows with waiters. May be unset.
  std::function<Result<std::vector<proto::RowLock>>(bool awaited)> row_locks = {};

  sql::WaitContext waits() const { return {meta, gateway, row_locks}; }
  /// unavailable: the store does not know the gateway just now.
  Result<LeaseId> lease() const { return waits().lease(); }
};

struct TableLock {
  uint64_t table = 0;  // or view, by its id in the schema; none is zero
  LockMode mode = LockMode::access_exclusive;

  auto operator<=>(const TableLock&) const = default;
  static constexpr auto fields() { return FieldList<&TableLock::table, &TableLock::mode>{}; }
};

/// Those of one session, until its transaction ends. Calls may suspend the caller. Errors: of env::Meta.
class TableLocks {
 public:
  enum class Outcome : uint8_t { taken, busy, deadlock, interrupted };
  struct Answer {
    Outcome outcome = Outcome::taken;
    size_t at = 0;  // the first of `wanted` that it did not get
  };

  /// `owner`: unique among the gateway's sessions.
  TableLocks(LockContext room, uint32_t owner) : room_{std::move(room)}, owner_{owner} {}

  /// All of `wanted`, in this order; it keeps what it got. `patience`: how long it waits at most; nullopt: as long as it takes. conflict: it
  /// has lost what it had. `holds_others`: it has locks of other kinds, through which a circle may go (TL4).
  Result<Answer> take(std::span<const TableLock> wanted, std::optional<Duration> patience, const bool& interrupted,
                      bool holds_others = false);

  size_t mark() const { return held_.size(); }
  /// Gives back what it has taken since mark() returned `kept`.
  Result<void> unlock_since(size_t kept);
  Result<void> end_transaction() { return unlock_since(0); }
  /// That all it has ends with; zero: it has none.
  LeaseId lease() const { return held_.empty() ? LeaseId{} : lease_; }

  /// The sessions that take() waits for just now.
  const std::vector<uint32_t>& blockers() const { return blockers_; }
  struct Listed {
    uint32_t owner = 0;
    TableLock lock;
    bool granted = false;
  };
  /// What anyone in the database holds or waits for.
  Result<std::vector<Listed>> all() const;

 private:
  using Held = std::vector<TableLock>;  // each once, in the order of taking

  Result<void> give_back(Held kept);

  LockContext room_;
  uint32_t owner_;
  Held held_;
  LeaseId lease_;     // of its gateway, since it has some
  bool sure_ = true;  // its entry says that, and no more
  std::vector<uint32_t> blockers_;
  std::string key_;  // of its entry, which may be there; empty: it is not
};

}  // namespace ddb::pg
