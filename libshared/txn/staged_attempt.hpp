// An attempt of few keys over several ranges: one request to each range, all at the same time where P2 lets them.
#pragma once

#include "txn/attempt.hpp"

namespace ddb::txn {

class StagedAttempt final : public Attempt {
 public:
  StagedAttempt(Calls& calls, Recovery& recovery, const Ranges& ranges, AttemptPlan plan, Events events)
      : Attempt{calls, recovery, ranges, std::move(plan), std::move(events)} {}

  void start() override;
  bool in_doubt() const override { return prepared_; }  // V3: whoever finds all its locks commits it
  void resolve_locks(std::optional<Timestamp> commit_ts, std::function<void(bool)> done) override;

 private:
  proto::DecideRequest decision(Timestamp commit_ts) const override;
  void place(std::vector<Part> parts, bool first);
  void prepare(std::shared_ptr<const Part> part);
  void prepare_answered(const std::shared_ptr<const Part>& part, proto::RangeReply reply);
  void all_prepared();
  void resolve_early();
  void tidy_up(Timestamp commit_ts) override;
  bool is_anchors(const Part& part) const;

  size_t unprepared_ = 0;          // parts that write, without their locks
  bool rides_ = false;             // P18: all ranges that have answered take riders
  bool is_contended_ = false;      // P21: one of them has said so
  std::vector<Bytes> receipts_;    // P19: the keys that are resolved without waiting for the record
  bool has_all_receipts_ = false;  // these requests have succeeded
  bool awaits_both_ = false;       // neither they nor the decision have been answered
};

}  // namespace ddb::txn
