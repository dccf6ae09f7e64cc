// One attempt to commit by locks, from C0 on: P2 to P7. Here is what comes once all locks are there; before that, there are two kinds:
//
//   StagedAttempt  of few keys, over several ranges: all locks at the same time, and STAGING
//   LargeAttempt   of any number of keys: PENDING first, then locks in bounded requests
//
//   validating     ranges that were only read, at C0; locks elsewhere meanwhile
//   preparing      the anchor too, with the record
//   refreshing     some lock is above C0: a fresh C, and all that was read validated at C (P7)
//   deciding       COMMITTED at the anchor, where the client has to wait for it
//
// STAGING with all locks at C0 is a commit: the client hears of it before the record says so.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "txn/lock_proofs.hpp"
#include "txn/pieces.hpp"
#include "txn/read_cache.hpp"
#include "txn/recovery.hpp"
#include "txn/steps.hpp"
#include "txn/cell_reads.hpp"

namespace ddb::txn {

struct AttemptPlan {
  proto::Attempt attempt;
  Timestamp read_ts;
  Writes writes;  // the first one's key is the anchor
  std::vector<env::KeySpan> read_spans;
  Steps steps{};  // of these
  bool makes_room = false;  // A11
  const ReadCache* cache = nullptr;  // E6
  Spilled spilled{};  // only of a LargeAttempt
  ProofList proofs{};  // K21
  bool sends_riders = false;  // P18
};

class Attempt : public std::enable_shared_from_this<Attempt> {
 public:
  struct Events {
    std::function<void(Timestamp)> committed;
    /// No verdict yet (P11): to be settled. Nothing more is sent.
    std::function<void(Error)> failed;
    std::function<void()> want_timestamp;  // fresh, for timestamp()
  };

  virtual ~Attempt() = default;

  virtual void start() = 0;
  void timestamp(Timestamp fresh);
  /// V4: the coordinator is at work. To be called now and then.
  void renew();
  /// J3: C has yet to be asked for, and nobody else can commit the attempt.
  virtual bool may_postpone() const { return false; }
  /// J3: if it may, it commits above `given`, a timestamp from the oracle. The next renewal says so.
  void postpone(Timestamp given);
  /// It never commits below this.
  Timestamp min_commit_ts() const { return min_commit_ts_; }
  /// Nobody hears of it any more.
  void abandon() { over_ = true; }
  /// A request that may leave locks, or the record, was sent.
  bool has_prepared() const { return prepared_; }
  /// It may be committed, or may yet be, though nobody has said so.
  virtual bool in_doubt() const = 0;
  /// Settled at the anchor: the locks, as far as they were asked for, may go. `done` once they have, or cannot (false).
  virtual void resolve_locks(std::optional<Timestamp> commit_ts, std::function<void(bool)> done) = 0;

 protected:
  Attempt(Calls& calls, Recovery& recovery, const Ranges& ranges, AttemptPlan plan, Events events)
      : calls_{calls}, recovery_{recovery}, ranges_{ranges}, plan_{std::move(plan)}, events_{std::move(events)} {}

  virtual proto::DecideRequest decision(Timestamp commit_ts) const = 0;

  proto::PrepareRequest prepare_request(std::vector<env::Write> writes, std::vector<env::KeySpan> read_spans = {}) const;
  void validate(std::vector<env::KeySpan> spans, Timestamp at, std::function<void()> passed);
  void decide(Timestamp commit_ts);
  void decided(const proto::RangeReply& reply);
  void commit(Timestamp commit_ts);
  /// Once the record says COMMITTED.
  virtual void tidy_up(Timestamp commit_ts);
  void fail(Error error);
  void meet(const proto::Locked& locked, std::function<void()> again);
  bool reroute();
  const std::vector<env::Write>& writes() const { return *plan_.writes; }
  const Bytes& anchor() const { return writes().front().key; }

  Calls& calls_;
  Recovery& recovery_;
  const Ranges& ranges_;
  const AttemptPlan plan_;
  const Events events_;

  Timestamp min_commit_ts_ = plan_.attempt.c0;
  bool prepared_ = false;
  bool recorded_ = false;  // the record is there
  bool deciding_ = false;  // COMMITTED was asked for
  bool over_ = false;      // the verdict is out, or somebody else's matter
  int reroutes_ = 0;
  std::vector<Bytes> resolved_;  // keys whose locks have gone with the decision

 private:
  void refresh(Timestamp at);

  Timestamp promised_;  // J3: never above min_commit_ts_
  bool renewing_ = false;
  bool told_ = false;  // that it is committed
};

}  // namespace ddb::txn
