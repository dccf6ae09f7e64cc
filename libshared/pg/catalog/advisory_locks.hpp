// Advisory locks: numbers that one session has alone, or several share, on whichever gateways. Migrations keep each other out by them.
//
//   metadata key                            value
//   advisory_lock/<name>                    its holder, under that one's lease; or "shared", without a lease
//   advisory_lock/<name>/shared/<holder>    that holder, under its lease
//
// Each taker compares and writes the first key, so a free lock costs one request. "shared" may outlast a gateway that dies, and counts
// only while there are keys below it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "env/clock.hpp"
#include "env/meta.hpp"
#include "pg/catalog/table_locks.hpp"

namespace ddb::pg {

/// Those of one session. Its calls may suspend the caller. Errors: of env::Meta.
///
/// They end with the lease that the gateway had when it took them, and others may have them then. The session hears so when it next commits,
/// or asks for one of them.
class AdvisoryLocks {
 public:
  /// Behind the name of a lock, in all calls, this means its shared mode.
  static constexpr std::string_view shared_suffix = "/shared";

  struct Taken {
    std::string name;
    uint32_t owner = 0;  // of the session, whichever gateway it is on
  };

  /// `owner`: unique among the gateway's sessions.
  AdvisoryLocks(LockContext room, uint32_t owner) : room_{std::move(room)}, owner_{owner}, tables_{room_, owner} {}

  /// Where they are: another database has others.
  const env::Meta* place() const { return room_.meta; }

  /// One that the session has already it has once more. False: another has it. conflict: it had it, and has lost it.
  Result<bool> take(const std::string& name, bool until_commit);
  /// The same, as soon as nobody else has it. `patience`: how long it waits at most; nullopt: as long as it takes. Errors: busy, deadlock, and
  /// failed: "interrupted".
  Result<void> wait_for(const std::string& name, bool until_commit, std::optional<Duration> patience = {});
  /// False: the session has not taken it, or not so often, or has lost it.
  Result<bool> give_back(const std::string& name);
  /// Releases the session's locks. Those of its transaction stay.
  Result<void> give_all_back();

  struct Mark {
    size_t of_transaction = 0;
    size_t tables = 0;
    size_t counts = 0;
  };
  Mark mark() const { return {of_transaction_.size(), tables_.mark(), counts_.size()}; }
  /// Releases the locks that the transaction has taken since the mark, LOCK TABLE's among them. Those of the session stay.
  Result<void> unlock_since(const Mark& mark);
  Result<void> end_transaction() { return unlock_since({}); }
  /// Makes the session hold each lock as often as at the mark, which is of the running statement. Locks that it has taken since pass to
  /// the transaction, so a repetition need not wait for them again. False: it has released one, and cannot get it back at once.
  bool count_as_at(const Mark& mark);

  /// Of LOCK TABLE; interrupt() ends a wait of theirs, too.
  TableLocks& tables() { return tables_; }
  Result<TableLocks::Answer> lock_tables(std::span<const TableLock> wanted, std::optional<Duration> patience) {
    return tables_.take(wanted, patience, interrupted_, holds_any());
  }
  /// Waits until `blockers` names no session any more. `patience` and errors: as wait_for().
  Result<void> wait_out(const std::function<Result<std::vector<uint32_t>>()>& blockers, std::optional<Duration> patience);
  /// The advisory lock that it waits for; nullopt: none.
  const std::optional<Taken>& awaited() const { return awaited_; }
  /// The sessions that it waits for, at an advisory lock, in LOCK TABLE or in wait_out().
  std::vector<uint32_t> blockers() const { return waited_out_.empty() ? tables_.blockers() : waited_out_; }

  /// How often it holds locks that outlast transactions.
  uint64_t lasting() const;
  /// The oldest lease that a lock depends on, including those of LOCK TABLE; zero: there are none.
  LeaseId lease() const {
    return held_.empty() ? tables_.lease() : tables_.lease() ? std::min(oldest_, tables_.lease()) : oldest_;
  }
  /// Some of these, or of LOCK TABLE's, are gone with a lease. From then on it does not have them.
  Result<bool> has_lost();

  /// By anyone in the database.
  Result<std::vector<Taken>> all_taken() const;

  /// pg_sleep(). failed: "interrupted".
  Result<void> sleep(Duration time);

  /// Lets others have the thread. failed: "interrupted".
  Result<void> yield();

  /// A wait ends soon; the next statement may wait again. From the loop's thread.
  void interrupt() { interrupted_ = true; }
  /// `holds_rows`: the session has row locks, so others may wait for it.
  void begin_statement(bool holds_rows = false) { interrupted_ = false, holds_rows_ = holds_rows, counts_.clear(); }

 private:
  struct Held {
    uint64_t by_session = 0;  // how often
    bool by_transaction = false;
    Revision revision;
    LeaseId lease;
    Bytes key;

    bool is_unused() const { return by_session == 0 && !by_transaction; }
  };
  bool holds_any() const { return holds_rows_ || lease(); }
  void hold(const std::string& name, Held& held, bool until_commit);
  Result<std::vector<uint32_t>> try_take(const std::string& name, bool until_commit);
  Result<void> erase_unused();
  Result<void> wait_while(const std::function<Result<bool>()>& is_blocked, std::optional<Duration> patience);
  void erase_together();
  void find_oldest();
  Result<bool> erase(std::map<std::string, Held>::iterator lock);

  LockContext room_;
  uint32_t owner_;
  std::map<std::string, Held> held_;
  LeaseId oldest_;                                       // of these; the ids of leases rise
  std::vector<std::string> of_transaction_;              // names, in the order of taking
  std::vector<std::pair<std::string, int64_t>> counts_;  // what the running statement has added to Held::by_session
  TableLocks tables_;
  bool interrupted_ = false;
  bool holds_rows_ = false;
  std::optional<Taken> awaited_;
  std::vector<uint32_t> waited_out_;
};

}  // namespace ddb::pg
