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
    /// OV9: several times a second, with the writes that are held.
    std::function<void(const std::vector<replica::RequestToken>&)> waiting;
    /// Whether followers let a write to this range begin. Empty: always.
    std::function<bool(RangeId)> followers_admit{};
  };

  WriteThrottle(net::Loop& loop, const Brake& brake, Events events) : brake_{brake}, events_{std::move(events)}, timer_{loop} {}

  /// Resumes the write at once, or in its turn. Returns false, and drops it, if too many bytes are held.
  bool push(replica::RequestToken from, proto::ClientRequest request);
  void closed(replica::ConnectionId connection);

  size_t waiting() const { return held_.size(); }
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
  Instant next_write_{};
  Instant next_notice_{};
  uint64_t delayed_ = 0;
};

}  // namespace ddb::server
