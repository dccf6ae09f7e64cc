// Finishing other transactions: who meets a lock finds out at its anchor, and clears it away (V1-V3).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "proto/postponed.hpp"
#include "txn/resolving.hpp"

namespace ddb::txn {

class Recovery {
 public:
  /// Both outlive it, and every call made through it.
  Recovery(Calls& calls, const Ranges& ranges) : calls_{calls}, ranges_{ranges} {}

  /// Calls back when the locks are gone, or cannot be cleared yet: repeat the request that met them.
  /// An attempt with id zero is a merge: `locked` names the range that stays frozen (replica::MachineHost::orphaned).
  void clear_away(proto::Locked locked, std::function<void()> done);

  /// J3: what anchors have said of when attempts commit.
  const std::vector<proto::Postponed>& postponed() const { return postponed_.all(); }
  uint64_t recovered() const { return recovered_; }  // attempts whose verdict was asked for

 private:
  /// One attempt that is being found out about, and who waits for that.
  struct Case {
    proto::Locked locked;
    std::vector<std::function<void()>> waiters;
    std::optional<std::optional<Timestamp>> verdict;  // its commit timestamp, or that it is aborted: what is left is being cleared
  };
  using CasePtr = std::shared_ptr<Case>;

  void unfreeze(const CasePtr& it);
  void ask_anchor(const CasePtr& it);
  void anchor_answered(const CasePtr& it, const proto::RangeReply& reply);
  void ask_locks(const CasePtr& it, const std::vector<Bytes>& keys);
  void decide(const CasePtr& it, const std::vector<Bytes>& keys, bool committed);
  void finish_committed(const CasePtr& it, const proto::RecoverReply& verdict);
  void finish_aborted(const CasePtr& it);
  void finish(const CasePtr& it, std::optional<Timestamp> commit_ts, const std::vector<Bytes>& keys, LockSearch elsewhere, bool forgets);
  void forget(const CasePtr& it);
  void wake(const CasePtr& it);
  void close(const CasePtr& it);

  Calls& calls_;
  const Ranges& ranges_;
  std::map<proto::Attempt, CasePtr> cases_;
  proto::Postponements postponed_;
  uint64_t recovered_ = 0;
};

}  // namespace ddb::txn
