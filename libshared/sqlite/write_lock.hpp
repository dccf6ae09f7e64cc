// A connection's hold on the write lock of its database (gateway/database_lock.hpp). Clients of other protocols keep to WL8
// (gateway/writer_turn.hpp) and HR1.
//
//   free --a first query, WL6--> early --a write--> held <--the next statement-- lent
//   free --a write--------------------------------> held --WL3, WL4 or WL7-----> lent
//   early --its time is up--> free                  all --the transaction ends--> free
//
// WL1. A writer takes the lock before its first write, and keeps it until it ends. Then it moves its snapshot to the present. If a read has
//      changed, that first write fails, and no later statement. Otherwise A reads k, B changes k, A writes, and A's COMMIT fails.
// WL2. The holder draws rowids above all that were given before (sql::RowIds::begin_turn()). So they rise in commit order.
// WL3. A holder that is idle lends the lock if the next one cannot harm it: its row locks protect all that it has told the program, and it
//      has drawn no AUTOINCREMENT id. So two programs can keep changes of different rows open.
// WL4. A thread would wait in vain for a holder that it has left idle itself. That holder lends the lock unless it has shown unlocked rows.
//      It does so even then to a transaction that has lent the lock before, which must be able to end.
//      For a connection with a busy timeout, a holder of its process that stays idle is *stalled*, and lends in more cases: see Lending.
//      Otherwise a program whose holder waits for that connection would stand still for the whole timeout.
// WL5. Who waits for the lock does not keep the holder waiting for a row: it gives up its rows, and is repeated. A first write that meets a
//      locked row gives the lock back instead, because the owner of that row may have lent it, and was there first.
// WL6. In a process that writes, a transaction takes the lock for a short time before its first query, unless the last one that began so
//      only read. A file's reader writes microseconds later and seldom meets another writer; here it would often fail by WL1.
// WL7. A holder that meets a locked row lends the lock while it waits, if WL3 allows that. The row's owner needs the lock to end, and would
//      otherwise have to give up its rows by WL5. A transaction that has written waits far beyond its busy timeout, for a row and for the lock.
// WL9. In locking_mode EXCLUSIVE a holder never lends the lock, and keeps it between its transactions: held --> kept --a write--> held.
#pragma once

#include <atomic>
#include <memory>
#include <string_view>
#include <thread>

#include "gateway/database_lock.hpp"
#include "net/loop.hpp"
#include "sqlite/cluster_client.hpp"
#include "sqlite/turn_rowids.hpp"

namespace ddb::sqlite {

/// Needs the loop lock.
class WriteLock {
 public:
  /// WL3, and how long the lock is held early (WL6).
  static constexpr Duration idle_before_lending = gateway::idle_before_lending;
  /// Where writers take turns, the shortest wait for the lock, also without a busy timeout: the holder may be about to lend it.
  static constexpr Duration least_wait = 2 * idle_before_lending;

  /// All must outlive it. `interrupted` ends its waits.
  WriteLock(ClusterClient& home, const Seat& seat, const std::atomic<bool>& interrupted);
  ~WriteLock() { return_rowids(), release(); }
  WriteLock(const WriteLock&) = delete;
  WriteLock& operator=(const WriteLock&) = delete;

  Writers writers() const { return seat_.database->writers(); }
  /// WL7: the shortest wait of a transaction that has written. It ends at all because the other writer may be waiting for this program.
  Duration least_wait_of_writer() const;
  /// WL9. Concurrent writers do not take the lock, so they cannot be excluded.
  bool is_exclusive() const { return wants_exclusive_ && writers() != Writers::concurrent; }
  void set_exclusive(bool on);
  /// WL7.
  bool lends_for_row() const;
  bool is_held() const { return state_ == State::held; }
  bool is_early() const { return state_ == State::early; }
  bool is_lent() const { return state_ == State::lent; }

  TurnRowids& rowids() { return rowids_; }

  /// `statement` is about to run. Errors: busy if the lock is not free within `wait`; those of the cluster.
  Result<void> take(Duration wait, std::string_view statement);
  /// WL6. Goes on without the lock if that is not free soon.
  void take_early(std::string_view query);
  /// Its transaction takes the lock back with its next statement, if it has written.
  void lend();
  /// Its transaction lets go of the lock, and does not get it back unasked.
  void release();
  /// The same at the end of a transaction.
  void end_transaction();

  /// To whom an idle holder lends the lock.
  enum class Lending : uint8_t {
    never,
    within_thread,  // WL4; once it is stalled, also to other threads
    when_idle,      // WL3
    when_stalled,   // WL4: only then, and only within its thread
  };
  /// Around each statement of an open transaction.
  void begin_statement();
  void end_statement(Lending lending);

 private:
  enum class State : uint8_t { free, early, held, lent, kept };
  static constexpr size_t begins_readers_max = 1024;

  Result<void> acquire(Duration wait);
  /// WL4: the holder that this one may take the lock from; nullptr: none.
  WriteLock* lender() const;
  bool shares_thread_with_lender() const;
  void return_rowids();
  void lend_if_idle();
  void watch_holder(net::Timer& timer, std::thread::id waiter);

  ClusterClient& home_;
  const Seat& seat_;
  SharedDatabase& shared_;
  const std::atomic<bool>& interrupted_;
  State state_ = State::free;
  std::unique_ptr<gateway::DatabaseLock> lock_;  // while early, held or kept
  Lending lending_ = Lending::never;
  bool wants_exclusive_ = false;
  bool is_idle_ = false;
  Instant idle_since_{};
  std::thread::id thread_;  // of its last statement
  net::Timer idle_timer_;
  uint64_t first_query_ = 0;  // its digest; zero: the transaction has had none
  bool wanted_to_write_ = false;
  TurnRowids rowids_;
};

}  // namespace ddb::sqlite
