// Applies the changes of one side to the other, exactly once (MV1).
#pragma once

#include <limits>

#include "move/batch.hpp"
#include "move/move.hpp"
#include "move/refused_rows.hpp"

namespace ddb::move {

/// A transaction of the target holds whole transactions of the source. The caller has the Turn. After a Failure, make a new one.
class Follower {
 public:
  /// Follows in the direction of the move's phase. `move` must outlive it.
  explicit Follower(Move& move);

  /// Returns when the target has committed exactly the transactions below `end`. Throws try_again if it had to go further (MV10).
  void run_until(Position end);
  /// Applies what comes in a tenth of a second or fills a batch, and the rest of the last transaction.
  void step(Position end = std::numeric_limits<Position>::max());

  /// What the target has committed.
  Position position() const { return state_.position; }
  /// How many transactions with changes this object has applied.
  uint64_t transactions() const { return transactions_; }
  /// The longest time between a commit of the source and that of the target, since the last call.
  std::chrono::microseconds take_lag() { return std::exchange(lag_, {}); }
  /// Throws refused if PostgreSQL's schema is not the one that was copied (MV5).
  void check_schema();

 private:
  Event next_event();
  void take(Event event);
  bool wants(const Table& table);
  void complete(Change& change);
  void begin();
  void flush();
  void insert(const Statement& statement, std::span<const Row> rows);
  void outlast_refused_rows();
  void commit(Position end);
  [[noreturn]] void diverged(const Table& table, const std::string& how);

  Move& move_;
  Connection target_;
  State state_;  // as the target has it
  const Fingerprint schema_;
  std::map<std::string, Position> copied_at_;  // by table (MV2)
  std::unique_ptr<EventSource> source_;
  Batch batch_;
  RefusedRows refused_;

  Position reached_;                                 // all transactions below are in the batch or in the target
  Begin current_;                                    // the source's latest transaction
  Begin witness_;                                    // the latest one that has ended (MV11)
  bool current_counts_ = false;                      // it is open, and one of its changes was taken
  bool begun_ = false;                               // the target has an open transaction
  bool flushed_ = false;                             // that has a batch already, and should end soon
  std::optional<std::chrono::microseconds> oldest_;  // the time of the first transaction since the target's last commit
  Clock::time_point committed_{};
  uint64_t transactions_ = 0;
  std::chrono::microseconds lag_{};
};

}  // namespace ddb::move
