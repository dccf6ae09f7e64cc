// Who has locked which rows of a range, and who waits for that (K5 to K11): in its leader's memory.
//
//   lock --free--> locked --the transaction ends, or K10--> gone
//    |               ^
//    '--others--> waits --told from time to time whom it waits for, and back again--.
//                    ^--------------------------------------------------------------'
//
// Locks make others wait, and nothing else rests on them: whoever has one, has lost one or has never asked for one reads under R1 to R4 and
// commits under P3 to P5 all the same. A lost lock (a leader that crashed, a gateway out of touch) costs an error at worst.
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

  /// The transaction lives, and waits for these. Who waits for it hears of that by the next expire().
  void keep(Timestamp id, std::vector<proto::Waiting> waits, Instant now);
  /// All that the transaction has here.
  Changes leave(Timestamp id, Instant now);
  /// The same, if its program does not say that it lives.
  Changes leave_courtesy(Timestamp id, Instant now);
  /// At one row, if it was locked by request `number` at the latest; zero: by any.
  Changes leave(Timestamp id, const Bytes& key, uint32_t number, Instant now);
  /// Of all whose requests came over the connection.
  Changes closed(replica::ConnectionId connection, Instant now);
  Changes expire(Instant now);
  /// Forgets what lies outside the span. Who waited there.
  std::vector<TaskId> shrink(const env::KeySpan& to);
  std::vector<TaskId> clear();

  /// In the order of keys; of one row in the order in which they come to it. `awaited`: only of rows that somebody waits for.
  std::vector<proto::RowLock> list(const env::KeySpan& span, size_t most, Instant now, bool awaited = false) const;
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
  };
  /// Those who have it locked first, then the others in the order in which they are served.
  using Row = std::vector<Place>;
  using Rows = std::map<Bytes, Row>;

  struct Owner {
    replica::ConnectionId from;
    uint64_t session = 0;
    bool lives = false;  // its program says so
    Instant until{};
    std::set<Bytes> keys{};  // where it has places
    std::vector<proto::Waiting> waits{};
    MemoryReservation memory;  // for its places
  };

  static bool fits(const Row& row, Timestamp id, env::LockMode mode);
  static Place* held_by(Row& row, Timestamp id);
  void add(const Bytes& key, Row& row, Place place);
  void serve(const Bytes& key, Instant now, Changes& out);
  Changes drop_if(const Bytes& key, const auto& unwanted, Instant now);

  const RowLockOptions options_;
  Rows rows_;                          // none is empty
  std::set<Bytes> awaited_;            // of these: where somebody waits, or is to come back
  std::map<Timestamp, Owner> owners_;  // each has a place
  size_t places_ = 0;
  size_t waiters_ = 0;  // places that are not granted
};

}  // namespace ddb::range
