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
  /// Until start(), it admits everything, because recovery must apply what is committed (A5).
  UpkeepThrottle(net::Loop& loop, const MemoryPlan& plan) : plan_{plan}, timer_{loop} {}

  /// `resume` has the followers ask again.
  void start(std::function<size_t()> overlay_bytes, std::function<void()> resume) {
    overlay_bytes_ = std::move(overlay_bytes);
    resume_ = std::move(resume);
  }

  bool may_propose() override { return !resume_ || overlay_bytes_() < plan_.large_writes().slows_at; }

  bool may_apply() override {
    if (!resume_) return true;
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
  std::function<size_t()> overlay_bytes_;
  std::function<void()> resume_;
  net::Timer timer_;
  Instant slice_end_{};
};

}  // namespace ddb::server
