// From a key to the node that answers for it.
#pragma once

#include <map>
#include <memory>

#include "client/channel.hpp"
#include "client/range_cache.hpp"
#include "proto/admin.hpp"

namespace ddb::client {

struct RouterOptions {
  Duration attempt_timeout = std::chrono::milliseconds{1500};  // a node that is silent this long is left
  ChannelOptions channel{};
  Figures* figures = nullptr;  // counts there; outlives it
  std::string locality{};      // where this process stands (X4)
};

/// Sends each request once, to the replica that most likely leads, and learns from the answer. Whether to send it
/// again is the caller's to decide (txn::Coordinator); when, is decided here: after a pause that grows with `repeats`.
/// A replica behind a broken link is reached through another one (FW1).
/// A read of the past goes to the nearest replica (X4), and on to the leader if that one cannot answer (X5).
/// A read with pushdown is tried on one node first (PD4), and sent as a plain read after the loss of a node (PD1).
class Router {
 public:
  Router(RangeCache& cache, net::Loop& loop, const net::Identity& identity, const RouterOptions& options = {});
  ~Router();
  Router(const Router&) = delete;
  Router& operator=(const Router&) = delete;

  /// To the range that holds `key`. Calls back by `deadline` at the latest. A Redirect has been learnt from already.
  /// Errors: wrong_range, too_long: the request does not lie within that range, or in a frame; unavailable, try_again: it
  /// was not sent; unknown_outcome: it was, and there is no answer.
  /// U11: what a node refuses that has too much to do is sent again after a while, if that is no large part of all that is sent. Else,
  /// after the same while, the refusal is the answer, to be passed on: see proto::time_to_come_back.
  /// OV4: after `expires`, the node may answer a read with try_again instead of evaluating it.
  /// OV9: a request that waits for a node's disk is not repeated. If it is a large one, `extend` may give it a new deadline.
  void send(const Bytes& key, std::shared_ptr<const proto::RangeRequestBody> body, uint32_t repeats, Instant deadline,
            Done<proto::RangeReply> done, proto::Errand errand = proto::Errand::goes_on, Instant expires = Instant::max(), Extend extend = {},
            proto::Urgency urgency = proto::Urgency::now);

  /// PD1: a node was lost under a read of `range`, and pushdown is suspended for `length`.
  using Suspended = std::function<void(const std::string& address, RangeId range, Duration length)>;
  void on_suspension(Suspended tell);

  /// Whether a connected node runs a program below this level (UP4).
  bool has_node_below(uint32_t level) const;

  /// The node that is believed to lead the range of `key` has answered within a few milliseconds lately.
  bool leads_near(BytesView key) const;

  /// The last attempt to connect to the node has failed, or it has stopped answering.
  bool cannot_reach(NodeId node) const;
  /// OV9: the node, or a leader that it follows, has said lately that requests wait for its disk.
  bool has_slow_disk(NodeId node) const;
  /// Channel::refusal() of the connection to the node.
  std::optional<Error> refusal(NodeId node) const;
  /// Channel::link_fault() of all addresses that were ever asked, also those of nodes that are down or have left.
  std::vector<proto::LinkFault> link_faults() const;

  /// Of the answer whose callback is running.
  struct Answerer {
    std::string address;
    const char* reason = "";  // of a read of the past: that this is the nearest, or why the nearest could not answer
  };
  Answerer answerer() const;

  /// To the process at `address` itself; once.
  void ask(const net::Address& address, const proto::AdminRequest& request, Duration timeout, Done<proto::AdminReply> done);

  /// Requests that were not answered yet.
  size_t under_way() const;

  RangeCache& cache();

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace ddb::client
