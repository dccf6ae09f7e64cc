// Caches the outcomes of transaction attempts whose locks are being resolved (K4).
#pragma once

#include <optional>
#include <vector>

#include "proto/range.hpp"

namespace ddb::range {

/// A leader fills it from resolve requests. It keeps only the newest entries, which are needed only during resolution.
class TxnStatusCache {
 public:
  static constexpr size_t kept_max = 64;

  struct Verdict {
    proto::Attempt attempt;
    std::optional<Timestamp> commit_ts;  // nullopt: it is aborted
  };

  void note(const proto::Attempt& attempt, std::optional<Timestamp> commit_ts);
  /// Returns null for an unknown attempt. The pointer is valid until the next note().
  const Verdict* find(const proto::Attempt& attempt) const;
  void clear() { newest_ = std::vector<Verdict>{}; }
  size_t bytes() const { return newest_.capacity() * sizeof(Verdict); }

 private:
  std::vector<Verdict> newest_;  // newest first
};

}  // namespace ddb::range
