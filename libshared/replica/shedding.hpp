// Load shedding: refuses a fraction of new requests while the queueing delay is too long (U11).
//
//   calm --requests waited over 100 ms for a second--> counting --for another one--> refusing --all of it is borne--> calm
//
// Each second tells how much work the core can do, and how much there was; of the hottest ranges so much is refused in the next one
// that the rest is borne, and those that wait by now as well. Nothing is refused of what goes on with something that was begun.
#pragma once

#include <map>
#include <optional>

#include "base/ids.hpp"
#include "env/clock.hpp"

namespace ddb::replica {

class Shedding {
 public:
  static constexpr Duration patience = std::chrono::milliseconds{100};
  static constexpr Duration term = std::chrono::seconds{1};  // each has shares of its own

  explicit Shedding(Instant now) : ends_{now + term} {}

  /// A request has waited so long for the core, and is next; `begins`: it may be refused. The time after which it is worth asking
  /// again; nullopt: it is let in.
  std::optional<Duration> turn_away(RangeId range, bool begins, Duration waited, Instant now);
  /// The core has worked so long for the range.
  void worked(RangeId range, Duration time);

  bool counts() const { return counting_; }
  /// Of the range's new work, in this term.
  double refused_share(RangeId range) const;

 private:
  struct Work {
    Duration core{};
    uint64_t taken = 0;  // requests that begin something
    uint64_t refused = 0;
    uint64_t others = 0;
    double share = 0;   // that is refused
    double credit = 0;  // of the next one that is
  };

  void end_term(Instant now);
  void share_out(double waited, double seconds);

  bool counting_ = false;
  std::map<RangeId, Work> ranges_;  // while counting
  Instant ends_;
  Duration least_ = Duration::max();  // that any request of this term has waited
  double before_ = 0;                 // the same of the last one, in seconds
  double capacity_ = 0;               // of the core, in seconds a second
};

}  // namespace ddb::replica
