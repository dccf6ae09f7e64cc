// Caches the outcomes of transaction attempts whose locks are being resolved (K4).
#pragma once

#include <deque>
#include <optional>

#include "proto/range.hpp"

namespace ddb::range {

/// In a leader's memory, as resolves tell it: the newest few, for it is needed only while they go on.
class TxnStatusCache {
 public:
  static constexpr size_t kept_max = 64;

  struct Verdict {
    proto::Attempt attempt;
    std::optional<Timestamp> commit_ts;  // nullopt: it is aborted
  };

  void note(const proto::Attempt& attempt, std::optional<Timestamp> commit_ts);
  /// Null: not heard of. Valid until the next note().
  const Verdict* find(const proto::Attempt& attempt) const;
  void clear() { newest_.clear(); }

 private:
  std::deque<Verdict> newest_;  // in front
};

}  // namespace ddb::range
