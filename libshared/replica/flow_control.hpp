// Decides whether large writes wait for followers that lag (OV11).
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "base/ids.hpp"
#include "env/clock.hpp"

namespace ddb::replica {

class Replica;
class Store;

/// Of a voter that answers its leader, lacks entries, and is not left behind (SK10).
struct FollowerLag {
  ReplicaId id;
  NodeId node;
  LogIndex match;
  size_t bytes = 0;        // of the committed entries that it lacks
  bool is_ailing = false;  // its store has reported that its disk stalls (A8)
};

/// Empty unless `replica` leads. Counts no further than `bytes_max`.
std::vector<FollowerLag> follower_lags(const Replica& replica, size_t bytes_max);
/// The same for a range of `store`, with `is_ailing` set, and without followers whose disks are full: these get no entries (A7).
std::vector<FollowerLag> awaited_lags(const Store& store, RangeId range, size_t bytes_max);

/// One for each store. It looks only at the ranges that have had large writes.
class FlowControl {
 public:
  using Lags = std::function<std::vector<FollowerLag>(RangeId range, size_t bytes_max)>;
  /// A follower that has taken no entry for so long is not waited for. It takes none during a slow flush (OV10).
  static constexpr Duration patience = std::chrono::seconds{60};
  static constexpr Duration patience_if_ailing = std::chrono::seconds{10};

  /// `window_bytes`: by how much the slowest followers of all ranges may lag together.
  FlowControl(size_t window_bytes, Lags lags) : window_bytes_{window_bytes}, lags_{std::move(lags)} {}

  /// The node of the follower that lags most, if a large write to `range` has to wait; zero: it may begin.
  NodeId awaited_node(RangeId range, Instant now);

 private:
  struct Seen {
    LogIndex match;
    Instant since;
  };
  using Followers = std::map<ReplicaId, Seen>;

  FollowerLag largest_lag(RangeId range, Followers& followers, Instant now) const;

  const size_t window_bytes_;
  const Lags lags_;
  std::map<RangeId, Followers> watched_;
};

}  // namespace ddb::replica
