// Describes attempts that have promised to commit later than their locks indicate (J3).
#pragma once

#include <algorithm>
#include <vector>

#include "proto/range.hpp"

namespace ddb::proto {

/// Of the attempts that were heard of last. What is forgotten costs a reader a wait, and nothing else.
class Postponements {
 public:
  static constexpr size_t kept_max = 16;

  /// Keeps the higher timestamp: messages overtake each other. Zero says nothing.
  void note(const Attempt& attempt, Timestamp min_commit_ts) {
    if (!min_commit_ts) return;
    const Postponed known{attempt, std::max(min_commit_ts, of(attempt))};
    std::erase_if(all_, [&](const Postponed& one) { return one.attempt == attempt; });
    if (all_.size() == kept_max) all_.erase(all_.begin());
    all_.push_back(known);
  }

  /// Zero: nothing is known.
  Timestamp of(const Attempt& attempt) const {
    const auto found = std::ranges::find(all_, attempt, &Postponed::attempt);
    return found == all_.end() ? Timestamp{} : found->min_commit_ts;
  }

  const std::vector<Postponed>& all() const { return all_; }

 private:
  std::vector<Postponed> all_;  // the oldest news first
};

}  // namespace ddb::proto
