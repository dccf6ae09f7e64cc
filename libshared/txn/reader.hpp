// The reader carries out the reads of one transaction, with and without locks, from their beginning until their answers are
// handed out.
//
// A read waits for read_ts, and is then answered by prefetched rows (PF1), by the cache (E6), or by its range. If an answer moves
// read_ts (K6), all other reads wait until the earlier ones are validated there (K2), and those in transit are sent again (R6).
// What a read has covered goes to the dependencies, and what it has locked to the lock holder.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "env/kv.hpp"
#include "proto/range.hpp"
#include "txn/calls.hpp"
#include "txn/dependencies.hpp"
#include "txn/lock_holder.hpp"
#include "txn/locked_rows.hpp"
#include "txn/options.hpp"
#include "txn/pending_read.hpp"
#include "txn/prefetched_rows.hpp"
#include "txn/ranges.hpp"
#include "txn/read_cache.hpp"
#include "txn/read_indexes.hpp"
#include "txn/recovery.hpp"
#include "txn/revalidator.hpp"
#include "txn/timeline.hpp"
#include "txn/wanted_timestamp.hpp"

namespace ddb::txn {

struct ReadDone {
  uint64_t id = 0;  // as read() gave it
  Result<proto::ReadReply> reply;
};

/// Functions without a comment do what those of Coordinator with the same names do, as far as reads are concerned.
class Reader {
 public:
  using ReadId = uint64_t;

  /// All arguments outlive it.
  Reader(Calls& calls, Recovery& recovery, const Ranges& ranges, const Options& options, Timeline& timeline,
         WantedTimestamp& wanted, LockHolder& locks, Dependencies& dependencies, Revalidator& revalidator);
  Reader(const Reader&) = delete;  // callbacks point to it
  Reader& operator=(const Reader&) = delete;

  ReadId read(Bytes&& key, proto::ReadRequest&& request) {
    return add_read(std::move(key), std::move(request), env::LockMode::none);
  }
  ReadId read_speculatively(Bytes key, proto::ReadRequest request);
  ReadId read_now(Bytes key, bool asked);
  /// As Coordinator::lock(), or as Coordinator::prefetch() if it is a guess.
  ReadId add_lock(std::vector<Bytes> keys, env::Lock mode, bool waits, Guess guess);
  void drop(ReadId id);
  void validate_reads(bool on) { validates_ = on; }
  bool validates_reads() const { return validates_; }
  void read_cells(env::Cells cells) { cells_ = cells; }

  std::optional<env::Lock> lock_to_prefetch(const env::KeyGuess& guess) const;
  const PrefetchedRows& prefetched() const { return prefetched_; }
  void discard_prefetched();

  void next_statement(bool again);
  void choose_snapshot(env::Snapshot source);
  void read_anew();
  /// Hands over the timestamp that the reads have waited for. An error ends them all.
  void timestamp(const Result<Timestamp>& ts);

  /// True if a read waits for a lock, or may do so.
  bool is_waiting() const;
  void stop_waiting(const Error& why);
  /// Adds the keys that the reads under way may have locked, or for which they may have a place in a queue.
  void add_awaited_keys(LockedRows& locked) const;
  /// Ends all reads with an error that says what they have met.
  void give_up();
  /// The commit begins, so no read follows, and a validation that is still under way moves nothing.
  void close() { is_open_ = false; }

  /// Returns the reads that have ended. Those that needed no request are answered now, which may cause further calls.
  std::vector<ReadDone> take();
  bool has_answers() const { return !done_.empty() || !cache_hits_.empty(); }
  /// True if no read is under way.
  bool idle() const { return reads_.empty(); }
  /// U11: tells whether a refusal of the transaction's next request would waste earlier work.
  /// Reads end before the commit, so its restarts do not count here.
  proto::Errand errand() const { return begun_ ? proto::Errand::goes_on : proto::Errand::begins; }
  /// K15: returns the last row that another transaction had locked or changed; empty: none.
  const Bytes& contended() const { return contended_; }

 private:
  ReadId add_read(Bytes key, proto::ReadRequest&& request, env::LockMode lock, Guess guess = Guess::no);
  void send_read(ReadId id);
  void send_waiting_reads();
  bool answers_from_prefetched(ReadId id, PendingRead& read);
  bool leader_can_confirm(const PendingRead& read) const;
  void end_reuse();
  void settle_now(Timestamp at);
  void read_answered(ReadId id, proto::RangeReply&& reply);
  void must_wait(ReadId id, const proto::GiveWay& way);
  void choose(ReadId id, proto::ReadReply reply);
  void leave_choice(ReadId id);
  void take_read(ReadId id, proto::ReadReply&& reply);
  void move_reads(ReadId id, proto::ReadReply reply);
  void finish_read(ReadId id, Result<proto::ReadReply>&& reply);
  ReadCache* cache() const { return usable_cache(options_); }

  Calls& calls_;
  Recovery& recovery_;
  const Ranges& ranges_;
  const Options& options_;
  Timeline& timeline_;
  WantedTimestamp& wanted_;
  LockHolder& locks_;
  Dependencies& dependencies_;
  Revalidator& revalidator_;

  ReadId last_read_ = 0;
  std::map<ReadId, PendingRead> reads_;
  std::vector<std::pair<ReadId, proto::ReadReply>> cache_hits_;  // answered by the next take()
  std::vector<ReadDone> done_;
  PrefetchedRows prefetched_;
  ReadIndexes indexes_;
  bool validates_ = false;
  env::Cells cells_ = env::all_cells;  // see read_cells()
  bool begun_ = false;                 // it has an answer, or continues other work: a refusal would waste that (U11)
  bool moving_ = false;                // reads wait while read_ts is being replaced (K2, P16, P22)
  uint32_t statement_ = 0;             // counts those that are over
  bool is_open_ = true;
  Bytes contended_;
};

}  // namespace ddb::txn
