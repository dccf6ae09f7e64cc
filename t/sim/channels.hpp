// The ways of a simulated program to servers: direct, or through a forwarder, as client::Channel chooses them (FW1).
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "network.hpp"
#include "txn/detour.hpp"

namespace sim {

/// There are no connections here. A request and a reply with `hello_id` stand for making one, and for a probe.
class Channels {
 public:
  static constexpr uint64_t hello_id = ~uint64_t{0};

  /// A request under way.
  struct Sent {
    Endpoint way = 0;  // the server, or through() a forwarder
    Instant at{};
    Duration timeout{};
  };

  Channels(World& world, Network& network, Endpoint self) : world_{world}, network_{network}, self_{self} {}

  /// The index of the first of `group`, from `first` on and around, that is not known to be silent; `first` if all are.
  /// The others are offered as forwarders to it, and to those that were passed over.
  size_t choose(const std::vector<Endpoint>& group, size_t first);
  /// The result has a shorter timeout where TCP would notice a cut before.
  Sent send(Endpoint server, ddb::proto::ClientRequest request, Duration timeout);
  /// Calls `expired` after `timeout`, or later while the server says that the request waits for a disk (OV9).
  void await(uint64_t request, Duration timeout, std::function<void()> expired);
  void timed_out(const Sent& sent);
  void received(Endpoint way, const ddb::proto::ClientReply& reply);

 private:
  struct Channel {
    ddb::proto::LinkHealth direct;
    ddb::txn::Detour detour{};
    std::vector<Endpoint> forwarders{};
    Endpoint forwarded = 0;  // the way, while the detour is active
    bool is_stepping = false;
  };

  Channel& channel(Endpoint server);
  void begin_steps(Endpoint server);
  void step(Endpoint server);
  void greet(Endpoint way);
  void watch_for_stall(Endpoint server);
  bool is_cut(Endpoint way);
  void later(Duration delay, World::Event event);

  World& world_;
  Network& network_;
  const Endpoint self_;
  std::map<Endpoint, Channel> channels_;  // by server
  std::map<Endpoint, Instant> heard_;     // by way
  std::map<uint64_t, Instant> extended_;  // deadlines, by request
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace sim
