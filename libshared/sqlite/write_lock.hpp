// A connection's hold on the write lock of its database: a row lock (K5) on a key that nobody writes. The lock only orders transactions.
// Each is still validated at its commit, so a lock that is lost costs an error at worst.
//
//   free --a first query, WL6--> early --a write--> held <--the next statement-- lent
//   free --a write--------------------------------> held --WL3 or WL4----------> lent
//   early --its time is up--> free                  all --the transaction ends--> free
//
// WL1. A writer takes the lock before its first write, and keeps it until it ends. Then it moves its snapshot to the present. If a read has
//      changed, that first write fails, and no later statement. Otherwise A reads k, B changes k, A writes, and A's COMMIT fails.
// WL2. The holder draws rowids above all that were given before (sql::RowIds::begin_turn()). So they rise in commit order.
// WL3. A holder that is idle lends the lock if the next one cannot harm it: its row locks protect all that it has told the program, and it
//      has drawn no AUTOINCREMENT id. So two programs can keep changes of different rows open.
// WL4. A thread would wait in vain for a holder that it has left idle itself. That holder lends the lock unless it has shown unlocked rows.
//      It does so even then to a transaction that has lent the lock before, which must be able to end.
// WL5. Who waits for the lock does not keep the holder waiting for a row: it gives up its rows, and is repeated. A first write that meets a
//      locked row gives the lock back instead, because the owner of that row may have lent it, and was there first.
// WL6. In a process that writes, a transaction takes the lock for a short time before its first query, unless the last one that began so
//      only read. A file's reader writes microseconds later and seldom meets another writer; here it would often fail by WL1.
#pragma once

#include <atomic>
#include <memory>
#include <string_view>
#include <thread>

#include "env/kv.hpp"
#include "net/loop.hpp"
#include "sqlite/cluster_client.hpp"

namespace ddb::sqlite {

/// Needs the loop lock.
class WriteLock {
 public:
  /// WL3, and how long the lock is held early (WL6).
  static constexpr Duration idle_before_lending = std::chrono::milliseconds{200};
  /// Where writers take turns, the shortest wait for the lock, also without a busy timeout: the holder may be about to lend it.
  static constexpr Duration least_wait = 2 * idle_before_lending;
  /// The same for a transaction that has lent it.
  static constexpr Duration least_wait_of_writer = std::chrono::seconds{5};
  /// And that of the holder for a row, whose owner may be about to give it up (WL5).
  static constexpr Duration least_wait_for_row = 3 * least_wait;

  /// All must outlive it. `interrupted` ends its waits.
  WriteLock(ClusterClient& home, const Seat& seat, const std::atomic<bool>& interrupted);
  ~WriteLock() { release(); }
  WriteLock(const WriteLock&) = delete;
  WriteLock& operator=(const WriteLock&) = delete;

  /// The database's rule. Errors: of env::Meta, at the first call in a process.
  Result<Writers> writers() { return home_.writers(seat_); }
  bool is_held() const { return state_ == State::held; }
  bool is_early() const { return state_ == State::early; }
  bool is_lent() const { return state_ == State::lent; }

  /// Errors: busy if it is not free within `wait`; those of the cluster.
  Result<void> take(Duration wait);
  /// WL6. Goes on without the lock if that is not free soon.
  void take_early(std::string_view query);
  /// Its transaction lets go of the lock, and does not get it back unasked.
  void release();
  /// The same at the end of a transaction.
  void end_transaction();

  enum class Lending : uint8_t { never, within_thread, when_idle };
  /// Around each statement of an open transaction.
  void begin_statement() { is_idle_ = false; }
  void end_statement(Lending lending);

 private:
  enum class State : uint8_t { free, early, held, lent };
  static constexpr size_t begins_readers_max = 1024;

  Result<void> acquire(Duration wait);
  /// WL4: the holder that this one may take the lock from; nullptr: none.
  WriteLock* lender() const;
  void lend();
  void lend_if_idle();

  ClusterClient& home_;
  const Seat& seat_;
  SharedDatabase& shared_;
  const std::atomic<bool>& interrupted_;
  State state_ = State::free;
  std::unique_ptr<env::KvTxn> lock_;  // while early or held
  Lending lending_ = Lending::never;
  bool is_idle_ = false;
  Instant idle_since_{};
  std::thread::id thread_;  // of its last statement
  net::Timer idle_timer_;
  uint64_t first_query_ = 0;  // its digest; zero: the transaction has had none
  bool wanted_to_write_ = false;
};

}  // namespace ddb::sqlite
