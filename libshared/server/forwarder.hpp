// Carries the requests of clients to servers that they cannot reach, and the replies back (FW1, FW2).
#pragma once

#include <functional>
#include <map>

#include "net/link.hpp"
#include "replica/machine.hpp"

namespace ddb::server {

/// Has one connection to the target for each connection of a client; the two end together. Loop's thread only.
class Forwarder {
 public:
  /// Whether a peer of this store is registered at the address: that store, or any if it is zero.
  using IsPeer = std::function<bool(const net::Address&, StoreId)>;
  /// Ends a client's connection, and calls forget().
  using End = std::function<void(replica::ConnectionId)>;

  /// `identity` must outlive it. With an empty `is_peer`, nothing is forwarded.
  Forwarder(net::Loop& loop, const net::Identity& identity, IsPeer is_peer, End end)
      : loop_{loop}, identity_{identity}, is_peer_{std::move(is_peer)}, end_{std::move(end)} {}

  /// Connects to `hello.forward_to`, or ends the client's connection. `client` must exist until forget().
  void open(replica::ConnectionId id, net::Link& client, const proto::Hello& hello);
  bool forwards(replica::ConnectionId id) const { return targets_.contains(id); }
  /// Passes on a request of such a connection, and drops other packets. The caller has checked the client's rights.
  void forward(replica::ConnectionId id, proto::Packet&& packet);
  /// Closes the connection to the target, if there is one.
  void forget(replica::ConnectionId id) { targets_.erase(id); }

 private:
  net::Loop& loop_;
  const net::Identity& identity_;
  const IsPeer is_peer_;
  const End end_;
  std::map<replica::ConnectionId, net::PeerLink> targets_;
};

}  // namespace ddb::server
