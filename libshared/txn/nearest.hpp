// Which of several nodes is near: who answers fastest (X4).
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "env/clock.hpp"
#include "env/random.hpp"

namespace ddb::txn {

/// How long nodes took to answer, by their addresses.
class RoundTrips {
 public:
  static constexpr Duration window = std::chrono::seconds{10};
  static constexpr Duration kept = std::chrono::minutes{1};  // then a node may be nearer than it was, or farther

  void note(const std::string& address, Duration took, Instant now);
  /// The least within the last ten seconds in which it was asked; nullopt: that is long ago, or was never.
  std::optional<Duration> least(const std::string& address, Instant now) const;

 private:
  struct Step {
    Instant since{};
    Duration least = Duration::max();
  };
  struct Node {
    Step now;  // half a window
    Step before;
    Instant heard;
  };
  std::map<std::string, Node> nodes_;
};

struct Candidate {
  std::optional<Duration>
      round_trip;        // nullopt: unknown, and so to be found out: taken for the nearest, unless labels say otherwise
  size_t waiting = 0;    // requests that it has yet to answer
  size_t labels = 0;     // of where it stands, that it shares with who asks (Y1)
  bool goes_on = false;  // it was asked last: if it keeps up, it is better for all to be asked again than that another one wakes
  bool spared = false;   // it counts as a millisecond farther away
};

/// The index of whom to ask: the nearest; or, of those that are about as near, the one that goes on unless it has much more to
/// do than another, else the one of two drawn ones that has less. At least one candidate.
size_t nearest(const std::vector<Candidate>& candidates, Random& random);

/// X6: of those that are about as near as the nearest, the one that has least to do. At least one candidate.
size_t idlest_near(const std::vector<Candidate>& candidates);

}  // namespace ddb::txn
