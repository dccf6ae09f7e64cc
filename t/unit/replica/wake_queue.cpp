// The pace at which replicas wake (Q6).
#include "replica/wake_queue.hpp"

#include <doctest/doctest.h>

using namespace ddb;
using namespace ddb::replica;
using namespace std::chrono_literals;

TEST_CASE("Q6: elections in flight are bounded and those that never end make room") {
  WakeQueue queue;
  Instant now{1h};
  const auto wake_all_allowed = [&] {
    size_t count = 0;
    for (auto ranges = queue.next(now); !ranges.empty(); ranges = queue.next(now)) {
      for (const RangeId range : ranges) queue.erase(range);
      count += ranges.size();
    }
    return count;
  };
  for (uint64_t range = 1; range <= 1000; ++range) queue.add_follower(RangeId{range}, now);
  CHECK(wake_all_allowed() == WakeQueue::elections_max);
  queue.settled(RangeId{7});
  CHECK(wake_all_allowed() == 1);
  queue.add_leader(RangeId{2000});
  CHECK(wake_all_allowed() == 1);
  now += 3s;
  CHECK(wake_all_allowed() == WakeQueue::elections_max);
}
