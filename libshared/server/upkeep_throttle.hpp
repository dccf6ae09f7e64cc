// Holds back the removal of old and aborted versions while flushes lag, or while it has had the loop for long (OV12).
#pragma once

#include <functional>
#include <utility>

#include "net/loop.hpp"
#include "range/upkeep_admission.hpp"
#include "server/memory_plan.hpp"

namespace ddb::server {

/// Loop's thread only.
class UpkeepThrottle final : public range::UpkeepAdmission {
 public:
  /// `resume` has the followers ask again.
  UpkeepThrottle(net::Loop& loop, const MemoryPlan& plan, std::function<size_t()> overlay_bytes, std::function<void()> resume)
      : plan_{plan}, overlay_bytes_{std::move(overlay_bytes)}, resume_{std::move(resume)}, timer_{loop} {}

  bool may_propose() override { return overlay_bytes_() < plan_.large_writes().slows_at; }

  bool may_apply() override {
    const Instant now = net::Loop::now();
    if (!timer_.pending()) {
      slice_end_ = now + slice;
      timer_.after(slice, [this] { resume_(); });
    }
    return now < slice_end_ && overlay_bytes_() < plan_.small_writes().slows_at;
  }

 private:
  /// The next slice begins only after the timer, so the loop serves others in between.
  static constexpr Duration slice = std::chrono::milliseconds{20};

  const MemoryPlan plan_;
  const std::function<size_t()> overlay_bytes_;
  const std::function<void()> resume_;
  net::Timer timer_;
  Instant slice_end_{};
};

}  // namespace ddb::server
