// The simulated network: packets between endpoints, late, lost, twice, or cut off one way.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>

#include "codec/archive.hpp"
#include "proto/wire.hpp"
#include "world.hpp"

namespace sim {

using Endpoint = uint32_t;  // of a process or a client; never reused
using Packet = std::shared_ptr<const ddb::proto::Packet>;

/// FW1: the address of `target` on a connection through `forwarder`. The target, in turn, hears from through(forwarder, client).
constexpr Endpoint through(Endpoint forwarder, Endpoint target) { return forwarder << 16 | target; }
constexpr Endpoint far_end(Endpoint address) { return address & 0xffff; }
constexpr Endpoint next_hop(Endpoint address) { return address == far_end(address) ? address : address >> 16; }

class Network {
 public:
  using Receive = std::function<void(Endpoint from, const Packet&)>;

  explicit Network(World& world) : world_{world} {}

  void attach(Endpoint endpoint, Receive receive) { receivers_[endpoint] = std::move(receive); }
  /// `forward` gets the packets to through(endpoint, to).
  using Forward = std::function<void(Endpoint from, Endpoint to, const Packet&)>;
  void attach_forwarder(Endpoint endpoint, Forward forward) { forwarders_[endpoint] = std::move(forward); }
  void detach(Endpoint endpoint) { receivers_.erase(endpoint); }

  /// Packets to this endpoint keep their order, and one that is lost takes all behind it along, as on a broken
  /// connection, until the endpoint itself speaks again. What it says is never doubled.
  void keep_order(Endpoint endpoint) { ordered_.insert(endpoint); }

  void send(Endpoint from, Endpoint to, ddb::proto::Packet body) {
    const auto packet = std::make_shared<const ddb::proto::Packet>(std::move(body));
    if (ordered_.contains(from)) broken_.erase({to, from});
    if (ordered_.contains(to)) return send_ordered(from, to, packet);
    if (lost(next_hop(from), next_hop(to)) || is_too_long(next_hop(from), next_hop(to), *packet)) return;
    deliver(from, to, packet);
    if (world_.chance(duplication) && !ordered_.contains(from)) deliver(from, to, packet);
  }

  void cut(Endpoint from, Endpoint to) { cut_.insert({from, to}); }
  void heal() { cut_.clear(); }

  /// Until `until`, and despite heal(), the link drops this share of its packets. Below 1 they are sent again, as by TCP.
  void degrade(Endpoint from, Endpoint to, double share, Instant until) { degraded_[{from, to}] = {share, until, {}}; }
  /// Until `until`, the link drops long packets. Others wait behind each until its connection is replaced.
  void lose_long_packets(Endpoint from, Endpoint to, Instant until) { degraded_[{from, to}] = {0, until, {}, true}; }
  /// Packets from and to `endpoint` wait until `until`, as if its process did not run.
  void hold(Endpoint endpoint, Instant until) { held_[endpoint] = until; }

  // What TCP finds out: the link drops all packets, or waits to send one again.
  bool is_cut(Endpoint from, Endpoint to) {
    const Degraded* link = find_degraded(from, to);
    return (link != nullptr && link->share >= 1) || cut_.contains({from, to});
  }
  bool is_stalled(Endpoint from, Endpoint to) {
    const Degraded* link = find_degraded(from, to);
    return link != nullptr && link->blocked_until > world_.now();
  }

  double loss = 0;
  double duplication = 0;
  double slow = 0.01;  // of packets: these take up to a second
  Duration oracle_distance{};  // packets between the oracle and others take this much longer
  std::set<Endpoint> oracles;

 private:
  struct Degraded {
    double share = 0;
    Instant until;
    Instant blocked_until;  // by a packet that is being sent again
    bool loses_long = false;
  };

  Degraded* find_degraded(Endpoint from, Endpoint to) {
    const auto found = degraded_.find({from, to});
    return found != degraded_.end() && world_.now() < found->second.until ? &found->second : nullptr;
  }

  bool lost(Endpoint from, Endpoint to) { return is_cut(from, to) || world_.chance(loss); }

  bool is_too_long(Endpoint from, Endpoint to, const ddb::proto::Packet& packet) {
    constexpr size_t bytes_max = 1400;
    Degraded* const link = find_degraded(from, to);
    if (link == nullptr || !link->loses_long || ddb::codec::encode(packet).size() <= bytes_max) return false;
    link->blocked_until = world_.now() + 1s;
    return true;
  }

  /// How long a packet waits for retransmissions, whose timeout doubles each time, and for held endpoints.
  Duration backlog(Endpoint from, Endpoint to) {
    Instant leaves = world_.now();
    if (Degraded* link = find_degraded(from, to)) {
      const bool is_first = link->blocked_until <= leaves;
      for (Duration timeout = 200ms; is_first && timeout < 4s && world_.chance(link->share); timeout *= 2) leaves += timeout;
      leaves = link->blocked_until = std::max(leaves, link->blocked_until);
    }
    for (const Endpoint end : {from, to})
      if (const auto held = held_.find(end); held != held_.end()) leaves = std::max(leaves, held->second);
    return leaves - world_.now();
  }

  void send_ordered(Endpoint from, Endpoint to, const Packet& packet) {
    if (lost(from, to)) broken_.insert({from, to});
    if (broken_.contains({from, to})) return;
    Instant& last = last_delivery_[{from, to}];
    last = std::max(last + 1us, world_.now() + world_.between(30us, 3ms));
    world_.after(last - world_.now(), [this, from, to, packet] { arrive(from, to, packet); });
  }

  void arrive(Endpoint from, Endpoint to, const Packet& packet) {
    const auto found = receivers_.find(next_hop(to));
    if (found == receivers_.end()) return;
    to == far_end(to) ? found->second(from, packet) : forwarders_.at(next_hop(to))(from, far_end(to), packet);
  }

  void deliver(Endpoint from, Endpoint to, const Packet& packet) {
    const Duration delay = world_.chance(slow) ? world_.between(5ms, 1s) : world_.between(30us, 3ms);
    const Duration distance = oracles.contains(next_hop(from)) != oracles.contains(next_hop(to)) ? oracle_distance : Duration{};
    world_.after(delay + distance + backlog(next_hop(from), next_hop(to)), [this, from, to, packet] { arrive(from, to, packet); });
  }

  World& world_;
  std::map<Endpoint, Receive> receivers_;
  std::map<Endpoint, Forward> forwarders_;
  std::set<std::pair<Endpoint, Endpoint>> cut_;
  std::map<std::pair<Endpoint, Endpoint>, Degraded> degraded_;
  std::map<Endpoint, Instant> held_;
  std::set<Endpoint> ordered_;
  std::set<std::pair<Endpoint, Endpoint>> broken_;
  std::map<std::pair<Endpoint, Endpoint>, Instant> last_delivery_;
};

}  // namespace sim
