// Who has locked which rows of a range, and who waits for that (K5 to K11): in its leader's memory.
//
//   lock --free--> locked --the transaction ends, or K10--> gone
//    |               ^
//    '--others--> waits --told from time to time whom it waits for, and back again--.
//                    ^--------------------------------------------------------------'
//
// A lock can be lost: its leader crashes, or its gateway is out of touch. So a commit proves the locks on which it relies (K21, K22).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "base/bytes.hpp"
#include "base/memory_budget.hpp"
#include "env/clock.hpp"
#include "proto/range.hpp"
#include "range/lock_floors.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

struct RowLockOptions {
  size_t waiters_max = 10'000;    // for one row; beyond: full
  size_t places_max = 1'000'000;  // of all rows together: beyond, a row that is free is not locked, and P3 decides
  // K20: all ranges of a store share it. While it is used up, transactions with many locks here get no more.
  std::shared_ptr<MemoryBudget> memory = std::make_shared<MemoryBudget>();
  // K10: how long a transaction keeps its locks that does not say that it lives; the second, one whose program never does.
  Duration silence = std::chrono::seconds{10};
  Duration courtesy = std::chrono::milliseconds{500};
  // K12: the same of locks that were handed over. Their transaction may have ended meanwhile, and told the previous leader.
  Duration adopted_silence = std::chrono::seconds{5};
  // K11: how long a request waits before it is told for whom, if its transaction has locks, and else. Less than any client waits for an answer.
  Duration patience_in_doubt = std::chrono::milliseconds{200};
  Duration patience = std::chrono::seconds{1};
  Duration absence = std::chrono::seconds{2};  // how long the place is kept of one that was told, and is to ask again
  // K10: a longer gap between two calls of expire() is a pause of this node. Less than a client waits before it reconnects.
  Duration pause_min = std::chrono::seconds{1};
  bool copies = true;  // K24: followers get a copy of long-held locks
};

class RowLocks {
 public:
  using TaskId = uint64_t;  // not zero
  enum class Answer : uint8_t { locked, waits, busy, full };

  struct Wish {
    Timestamp id;                              // of the transaction
    env::LockMode mode = env::LockMode::none;  // none: by a program that does not say that it lives
    bool in_doubt = false;                     // it has locks elsewhere, for which others may wait
    uint32_t number = 0;                       // as ReadRequest's
    uint64_t session = 0;
    replica::ConnectionId from;
    bool is_leased = false;  // as ReadRequest's
  };

  /// What became of those who waited.
  struct Changes {
    std::vector<TaskId> granted;
    std::vector<TaskId> told;  // to be answered by way()
    std::vector<TaskId> gone;  // nobody is there to hear of it

    void operator+=(Changes&& more);
  };

  explicit RowLocks(const RowLockOptions& options) : options_{options} {}

  /// Locks the row, or makes the lock there stronger. waits: `task` will be among the Changes. Without a task it is busy instead.
  Answer lock(const Bytes& key, const Wish& wish, TaskId task, Instant now);
  /// K6: its last request for the row has turned out to need only this mode, or none.
  Changes weaken(const Bytes& key, Timestamp id, env::LockMode mode, Instant now);
  /// Whom the transaction waits for at that row, or would; nobody: nullopt.
  std::optional<proto::GiveWay> way(const Bytes& key, Timestamp id, env::LockMode mode) const;

  /// K22: other leaders may have accepted any proof up to `ts`. It comes before the two calls below, in each term and after a merge.
  void raise_floors(Timestamp ts) { floors_.raise_all(ts); }
  void age_floors() { floors_.age(); }
  size_t floor_bytes() const { return floors_.bytes(); }
  /// K22: returns the floor of a lock that was granted. For its holder it stays the same from the first call on.
  Timestamp fix_floor(const Bytes& key, Timestamp id, env::LockMode mode);
  /// K21: checks the locks of a transaction that commits at `at` or later, and raises their floors. Returns the first failure.
  std::optional<proto::UnprovenLock> prove(const std::vector<proto::LockProof>& proofs, Timestamp id, Timestamp at);

  /// The transaction lives, and waits for these. Who waits for it hears of that by the next expire().
  void keep(Timestamp id, std::vector<proto::Waiting> waits, Instant now);
  /// All that the transaction has here.
  Changes leave(Timestamp id, Instant now);
  /// The same, if its program does not say that it lives.
  Changes leave_courtesy(Timestamp id, Instant now);
  /// At one row, if it was locked by request `number` at the latest; zero: by any.
  Changes leave(Timestamp id, const Bytes& key, uint32_t number, Instant now);
  /// K7: releases the written rows that have no proof. The transaction keeps the others until committed().
  Changes prepared(const proto::PrepareRequest& request, Instant now);
  Changes committed(Timestamp id, Instant now);
  /// K10: ends the waits that came over the connection, and those of its locks that are not leased.
  Changes closed(replica::ConnectionId connection, Instant now);
  Changes expire(Instant now);
  /// Forgets what lies outside the span. Who waited there.
  std::vector<TaskId> shrink(const env::KeySpan& to);
  std::vector<TaskId> clear();

  /// In the order of keys; of one row in the order in which they come to it. `awaited`: only of rows that somebody waits for.
  std::vector<proto::RowLock> list(const env::KeySpan& span, size_t most, Instant now, bool awaited = false) const;
  /// K12: as list(), with the floors of leased locks. These do not expire here before `valid_until`, so the floors stay true.
  std::vector<proto::RowLock> hand_over(const env::KeySpan& span, size_t most, Instant now, Instant valid_until);
  /// K24: a bounded number of the locks that have been held for a while.
  std::vector<proto::RowLock> copy(Instant now) const;
  /// K12: as another leader had them. Who holds one here already keeps it.
  void adopt(const std::vector<proto::RowLock>& locks, Instant now);

  bool empty() const { return rows_.empty(); }
  size_t waiters() const { return waiters_; }

 private:
  struct Place {
    Timestamp id;
    env::LockMode mode = env::LockMode::none;    // not none
    env::LockMode before = env::LockMode::none;  // that it had before request `number`
    bool granted = false;
    bool in_doubt = false;
    uint32_t number = 0;
    Instant since{};
    std::vector<TaskId> tasks{};     // who wait there: one, or more where the request was repeated
    std::optional<Instant> until{};  // with tasks: they are told then. Else it is to come back until then, or loses its place
    ModeFloors floors{};             // K22: of each mode that it holds, when it got that; zero: unknown
  };
  /// Those who have it locked first, then the others in the order in which they are served.
  using Row = std::vector<Place>;
  using Rows = std::map<Bytes, Row>;

  struct Owner {
    replica::ConnectionId from;
    uint64_t session = 0;
    bool lives = false;  // its program says so
    bool is_leased = false;
    bool is_prepared = false;
    Instant until{};
    std::set<Bytes> keys{};  // where it has places
    std::vector<proto::Waiting> waits{};
    MemoryReservation memory;  // for its places
  };

  static bool fits(const Row& row, Timestamp id, env::LockMode mode);
  static Place* held_by(Row& row, Timestamp id);
  Place* held_by(const Bytes& key, Timestamp id);
  void notice_pause(Instant now);
  void add(const Bytes& key, Row& row, Place place);
  void serve(const Bytes& key, Instant now, Changes& out);
  Changes drop_if(const Bytes& key, const auto& unwanted, Instant now);

  const RowLockOptions options_;
  Rows rows_;                          // none is empty
  std::set<Bytes> awaited_;            // of these: where somebody waits, or is to come back
  std::map<Timestamp, Owner> owners_;  // each has a place
  size_t places_ = 0;
  size_t waiters_ = 0;  // places that are not granted
  LockFloors floors_;
  Instant awake_at_{};        // when this node was last seen running, while there are locks
  Instant resuming_until_{};  // until then, connections close because of its last pause
};

}  // namespace ddb::range
