// Runs work that reads the state so that it is repeated later, instead of waiting for the disk (OV6).
#pragma once

#include <algorithm>
#include <memory>

#include "env/state.hpp"

namespace ddb::env {

/// Belongs to one piece of work, over all its attempts.
class DiskWait {
 public:
  /// Returns true if `work` has run without a miss. After false, its results must be discarded, and the next attempt is due once
  /// is_pending() is false; until then `work` is not called.
  [[nodiscard]] bool attempt(State& state, Priority priority, const auto& work) {
    if (is_pending()) return false;
    compute(state, priority, [&] { return work(), 0; });
    return !has_missed();
  }

  /// As attempt(), but always calls `work`, and returns its result, which must be discarded if has_missed().
  auto compute(State& state, Priority priority, const auto& work) {
    Fetcher* const fetcher = spent_ < spent_max ? state.fetcher() : nullptr;
    const uint32_t allowed = std::clamp(spent_, misses_min, misses_max);
    if (fetcher != nullptr) fetcher->begin(allowed);
    auto result = work();
    const uint32_t misses = state.misses();
    fetch_ = fetcher != nullptr ? fetcher->end(priority) : nullptr;
    spent_ = misses > 0 ? spent_ + std::clamp(misses, misses_min, allowed) : 0;
    return result;
  }

  /// True if the last attempt has missed.
  bool has_missed() const { return fetch_ != nullptr; }
  /// True while the disk reads what the last attempt has missed.
  bool is_pending() const { return fetch_ != nullptr && !fetch_->is_done; }
  /// Tells that the next attempt will not repeat all reads of the last one.
  void note_progress() { spent_ = 0; }

 private:
  // Of one attempt. The limit rises, because each attempt repeats the reads of those before it.
  static constexpr uint32_t misses_min = 256;
  static constexpr uint32_t misses_max = 2'048;
  /// Work whose pages do not fit in memory together would never end, so after this many misses it does wait for the disk.
  static constexpr uint32_t spent_max = 256 * misses_min;

  std::shared_ptr<const Fetch> fetch_;
  uint32_t spent_ = 0;  // misses since the last progress; an attempt counts as at least misses_min
};

}  // namespace ddb::env
