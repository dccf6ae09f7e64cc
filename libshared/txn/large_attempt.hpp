// An attempt of any number of keys, in one range or many (P2: above a set number of keys there is no STAGING).
//
//   recording   the first piece alone, with a PENDING record: who met a lock without one would end the attempt (V2)
//   preparing   the other pieces, a few at a time, in every range at once; readers of the past need not wait for it (J3)
//   validating  all that was read, once, at a fresh C (P7)
//   deciding    COMMITTED(C), which names spans instead of keys (P9); the client hears of it
//   resolving   tentative versions in one step for each range (T1); other locks piece by piece
//
// Until it is deciding, nobody can commit it: so it ends committed, or cleanly refused.
#pragma once

#include "txn/attempt.hpp"

namespace ddb::txn {

class LargeAttempt final : public Attempt {
 public:
  /// The plan's writes are in key order.
  LargeAttempt(Calls& calls, Recovery& recovery, const Ranges& ranges, AttemptPlan plan, const PieceBounds& bounds, Events events)
      : Attempt{calls, recovery, ranges, std::move(plan), std::move(events)},
        bounds_{bounds},
        pieces_{ranges, plan_.writes, plan_.spilled, bounds} {}

  void start() override;
  bool in_doubt() const override { return deciding_; }
  bool may_postpone() const override { return !over_ && !pieces_.all_done(); }
  void resolve_locks(std::optional<Timestamp> commit_ts, std::function<void(bool)> done) override;

 private:
  proto::DecideRequest decision(Timestamp commit_ts) const override;
  void send_next();
  void prepare(const Pieces::Piece& piece);
  void prepare_answered(const Pieces::Piece& piece, proto::RangeReply reply);

  const PieceBounds bounds_;
  Pieces pieces_;
  std::vector<env::KeySpan> locked_;  // of each piece that is prepared
  bool tentative_ = false;            // some range keeps its writes so (T1)
};

}  // namespace ddb::txn
