// A11, for a node that runs only as long as its client. Nobody has removed old versions since its last run, so on a full disk its first writes
// wait for that instead of being refused. Reads and deletions do not wait.
#pragma once

#include <cstdint>
#include <utility>
#include <vector>

#include "server/request_queue.hpp"

namespace ddb::server {

class StoreHost;

/// Loop's thread only. To the store, a request that has waited here is merely a late one (V5).
class FirstWrites {
 public:
  FirstWrites(net::Loop& loop, StoreHost& host, RequestQueue& queue) : host_{host}, queue_{queue}, timer_{loop} {}

  /// True: it has taken the request, and pushes it to the queue within a few seconds.
  bool hold(replica::RequestToken from, proto::ClientRequest& request);

 private:
  void poll();

  StoreHost& host_;
  RequestQueue& queue_;
  net::Timer timer_;
  bool is_over_ = false;
  Instant deadline_{};
  Instant freed_by_{};  // when the space of what was collected so far will be known to be free
  std::vector<std::pair<replica::RequestToken, proto::ClientRequest>> held_;
  size_t bytes_ = 0;
};

}  // namespace ddb::server
