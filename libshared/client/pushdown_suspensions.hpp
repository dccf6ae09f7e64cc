// The clusters that this process reads without pushdown, because a node was lost under such a read.
//
//   PD1. A node is lost when its connection breaks or hangs before it has answered. Nobody can tell a crash from a kill then, so every
//        such loss suspends pushdown, for all tables. Otherwise the repeated request, its statement's next page or table, or the same statement
//        of another session would kill the next node. A node that answers other requests is only slow, and plain reads would add to its load.
//   PD2. A suspended read is sent as a plain read, and the router applies its selection (plain_read.hpp). A program declines, so its
//        statement runs by rows. No fragments go to other gateways meanwhile, which know nothing of the loss.
//   PD3. A suspension ends by time, so an ordinary kill costs little. One that soon follows another lasts longer. A transaction
//        that has read during it never goes back to pushdown, or a long scan would reach a second node after all.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>

#include "base/ids.hpp"
#include "env/clock.hpp"

namespace ddb::client {

/// Thread-safe: what one thread of a gateway has learnt protects the nodes from the others.
class PushdownSuspensions {
 public:
  static constexpr Duration length_min = std::chrono::seconds{30};
  static constexpr Duration length_max = std::chrono::minutes{32};
  static constexpr Duration relapse_time =
      std::chrono::minutes{1};                                // a loss so soon after the end makes the next four times as long
  static constexpr Duration memory = std::chrono::hours{24};  // of its transactions, after the end

  struct Scope {
    uint64_t cluster = 0;
    bool is_of_keys = false;  // the cells of single keys: most kills meet such a read, which must not slow scans

    auto operator<=>(const Scope&) const = default;
  };

  static PushdownSuspensions& of_process();

  /// A node was lost under a read at `read_ts`. Returns the length of the suspension that begins; nullopt: one is in force.
  std::optional<Duration> suspend(const Scope& scope, Timestamp read_ts, Instant now);
  /// Whether a read must be plain. Zero for `read_ts`: its transaction is known to be short.
  bool withholds(const Scope& scope, Timestamp read_ts, Instant now) { return !is_empty_ && look_up(scope, read_ts, now); }
  /// Whether pushdown is suspended for scans.
  bool has_suspended_scans(uint64_t cluster, Instant now);

  /// The number of suspensions, and of reads that were made plain, since the start.
  uint64_t begun() const { return begun_; }
  uint64_t withheld() const { return withheld_; }

 private:
  struct Suspension {
    Instant end{};
    Duration length{};
    Timestamp oldest{UINT64_MAX};  // of the reads before its end
    Timestamp newest{};

    void note(Timestamp read_ts);
  };

  bool look_up(const Scope& scope, Timestamp read_ts, Instant now);

  std::mutex mutex_;
  std::map<Scope, Suspension> suspensions_;
  std::atomic<bool> is_empty_ = true;  // spares the usual read the mutex
  std::atomic<uint64_t> begun_ = 0;
  std::atomic<uint64_t> withheld_ = 0;
};

}  // namespace ddb::client
