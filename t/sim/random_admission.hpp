// Holds back the removal of versions at random, as a store does while its flushes lag (OV12).
#pragma once

#include <functional>

#include "range/upkeep_admission.hpp"
#include "world.hpp"

namespace sim {

class RandomAdmission final : public ddb::range::UpkeepAdmission {
 public:
  explicit RandomAdmission(World& world) : world_{world} {}

  bool may_propose() override { return world_.chance(0.8); }
  bool may_apply() override {
    if (world_.chance(0.5)) return true;
    resume_later();
    return false;
  }

  /// Set by the process: it has the store's fetched() called after a while.
  std::function<void()> resume_later;

 private:
  World& world_;
};

}  // namespace sim
