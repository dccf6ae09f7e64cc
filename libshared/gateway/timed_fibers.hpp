// Fibers that measure what a statement waits for, for the log of slow statements.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "client/fiber.hpp"

namespace ddb::gateway {

/// The time in which a statement did not compute.
struct Pauses {
  Duration cluster{};   // for answers of nodes and oracles, which includes waits for locked rows
  Duration turn{};      // while other sessions had the thread
  Duration sleep{};     // between attempts, in pg_sleep(), and until the client had read its rows
  uint32_t rounds = 0;  // how often it waited for the cluster
};

/// Without charge() they read no clock.
class TimedFibers final : public client::Fibers {
 public:
  using Fibers::Fibers;

  /// The calling fiber's waits are added to `pauses`, until it calls this with nullptr, which it must before it ends.
  void charge(Pauses* pauses) { charged_ = pauses; }

  bool park(const std::shared_ptr<Parking>& parking) override { return park_for(&Pauses::cluster, parking); }

  bool park_for(Duration Pauses::* part, const std::shared_ptr<Parking>& parking) {
    if (charged_ == nullptr) return Fibers::park(parking);
    Pauses* const own = std::exchange(charged_, nullptr);  // other fibers run meanwhile
    const Instant since = net::Loop::now();
    const bool woken = Fibers::park(parking);
    own->*part += net::Loop::now() - since;
    if (part == &Pauses::cluster) ++own->rounds;
    charged_ = own;
    return woken;
  }

 private:
  Pauses* charged_ = nullptr;  // of the running fiber
};

}  // namespace ddb::gateway
