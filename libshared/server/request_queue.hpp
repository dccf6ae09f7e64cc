// The queue of client requests that wait for the core. Flows share its time equally, each in order of arrival (OV5).
//
// Between two slices of that the loop looks after connections, the disk and other nodes: so nobody takes a leader for dead whom many
// clients ask, and it is known how long they wait (U11).
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "net/loop.hpp"
#include "proto/wire.hpp"
#include "replica/machine.hpp"

namespace ddb::server {

/// Whether an encoded RangeRequest is a ReadRequest, by its first bytes.
bool is_read_request(BytesView body);
/// Whether an encoded RangeRequest is a CommitRequest or a PrepareRequest, by its first bytes.
bool is_write_request(BytesView body);

/// Loop's thread only.
class RequestQueue {
 public:
  static constexpr Duration slice = std::chrono::milliseconds{5};
  static constexpr size_t bytes_max = 64 << 20;

  struct Waited {
    Duration own{};
    Duration longest{};  // of the requests at the heads of all flows, lately
  };
  using Take = std::function<void(replica::RequestToken from, proto::ClientRequest request, Waited waited)>;

  /// `take` is called from push() while there is time for that, and else from the loop.
  RequestQueue(net::Loop& loop, Take take) : loop_{loop}, take_{std::move(take)} {}
  ~RequestQueue() { *alive_ = false; }
  RequestQueue(const RequestQueue&) = delete;
  RequestQueue& operator=(const RequestQueue&) = delete;

  /// False: it is full.
  bool push(replica::RequestToken from, proto::ClientRequest request);
  /// Nobody waits for the answers any more.
  void closed(replica::ConnectionId connection);

 private:
  /// The sender's flow, and whether its requests are large. One of those can take as long as a thousand small ones.
  using Flow = std::pair<uint32_t, bool>;
  struct Waiting {
    replica::RequestToken from;
    proto::ClientRequest request;
    Instant since;
  };

  void begin_slice(Instant now);
  void go_on();

  net::Loop& loop_;
  const Take take_;
  std::map<Flow, std::deque<Waiting>> flows_;  // an empty one stays until its turn
  std::multimap<Duration, Flow> turns_;        // each flow once, by the time that it was served
  Duration served_{};                          // of the flow that had the last turn; new ones begin there
  size_t bytes_ = 0;
  std::optional<Instant> begun_;  // the slice that runs
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace ddb::server
