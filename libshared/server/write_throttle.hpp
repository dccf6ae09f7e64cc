// Holds back the writes of clients while flushes or followers lag behind them (OV10, OV11).
#pragma once

#include <deque>
#include <functional>
#include <vector>

#include "net/loop.hpp"
#include "replica/machine.hpp"
#include "server/memory_plan.hpp"

namespace ddb::server {

/// One queue, in order of arrival. Loop's thread only.
class WriteThrottle {
 public:
  struct Events {
    std::function<size_t()> overlay_bytes;
    std::function<void(replica::RequestToken from, proto::ClientRequest request)> resume;
    /// OV9: several times a second, with the writes that are held, and awaited_node().
    std::function<void(const std::vector<replica::RequestToken>&, NodeId)> waiting;
    /// The follower that a write to this range has to wait for; zero: none. May be empty.
    std::function<NodeId(RangeId)> awaited_follower{};
  };

  WriteThrottle(net::Loop& loop, const Brake& brake, Events events) : brake_{brake}, events_{std::move(events)}, timer_{loop} {}

  /// Resumes the write at once, or in its turn. Returns false, and drops it, if too many bytes are held.
  bool push(replica::RequestToken from, proto::ClientRequest request);
  void closed(replica::ConnectionId connection);

  size_t waiting() const { return held_.size(); }
  /// The follower that the first write waits for; zero: it waits for this store.
  NodeId awaited_node() const { return awaited_; }
  uint64_t delayed() const { return delayed_; }  // writes that were held

 private:
  struct Held {
    replica::RequestToken from;
    proto::ClientRequest request;
  };

  bool admits(const proto::ClientRequest& request);
  void poll();

  const Brake brake_;
  const Events events_;
  net::Timer timer_;
  std::deque<Held> held_;
  size_t held_bytes_ = 0;
  NodeId awaited_{};
  Instant next_write_{};
  Instant next_notice_{};
  uint64_t delayed_ = 0;
};

}  // namespace ddb::server
