#include "range/txn_status_cache.hpp"

#include <algorithm>

namespace ddb::range {

void TxnStatusCache::note(const proto::Attempt& attempt, std::optional<Timestamp> commit_ts) {
  if (find(attempt) != nullptr) return;
  if (newest_.size() == kept_max) newest_.pop_back();
  newest_.insert(newest_.begin(), {attempt, commit_ts});
}

const TxnStatusCache::Verdict* TxnStatusCache::find(const proto::Attempt& attempt) const {
  const auto found = std::ranges::find(newest_, attempt, &Verdict::attempt);
  return found == newest_.end() ? nullptr : &*found;
}

}  // namespace ddb::range
