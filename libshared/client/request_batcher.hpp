// Puts requests to one node into one message (P21).
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "net/loop.hpp"
#include "proto/wire.hpp"

namespace ddb::client {

/// Requests leave in the order in which they were added. Belongs to its loop; destruction drops what waits.
class RequestBatcher {
 public:
  RequestBatcher(net::Loop& loop, std::function<void(proto::Packet&&)> send)
      : loop_{loop}, send_{std::move(send)}, timer_{loop} {}

  void add(proto::ClientRequest&& request, proto::Urgency urgency);
  bool empty() const { return held_.empty(); }
  /// Drops what waits, because its connection has ended.
  void clear() { held_.clear(); }

 private:
  void flush();
  void watch();

  net::Loop& loop_;
  const std::function<void(proto::Packet&&)> send_;
  std::vector<proto::ClientRequest> held_;
  Instant due_{};  // of the first of them
  net::Timer timer_;
  bool is_timer_set_ = false;
  std::shared_ptr<bool> is_posted_ = std::make_shared<bool>(false);  // a flush; it expires with the batcher
};

}  // namespace ddb::client
