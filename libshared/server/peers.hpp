// Outgoing links to the other stores of a cluster, by store id.
//
// A link exists only while it is used. Stores that share a range exchange heartbeats (Q2), so theirs stay; the others need none, and
// would have a number that grows with the square of the cluster.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "net/link.hpp"

namespace ddb::server {

/// Loop's thread only. What cannot be sent is dropped: Raft repeats.
class Peers {
 public:
  /// `down` is told when a link to a store breaks. `identity` must outlive it. An unused link is closed after one to two times `linger`.
  Peers(net::Loop& loop, const net::Identity& identity, std::function<void(StoreId)> down, Duration linger = std::chrono::seconds{30})
      : loop_{loop}, identity_{identity}, down_{std::move(down)}, linger_{linger}, sweep_{loop} {}

  /// Where a store is to be found from now on.
  void set_address(StoreId store, const net::Address& address);
  void send(proto::PeerBatch batch);
  /// FW6: on each link in use.
  void try_long_packets();

  /// Whether `store` is to be found at `address`; any store, if it is zero.
  bool has(const net::Address& address, StoreId store) const;
  bool is_lossy(StoreId store) const;
  /// Of the stores whose links are in use.
  std::vector<std::string> addresses() const;
  /// Of the links in use, also those to stores that are down.
  std::vector<proto::LinkFault> link_faults() const;

 private:
  struct Peer {
    net::Address address;
    std::unique_ptr<net::PeerLink> link{};
    std::optional<std::vector<proto::PeerBatch>> waiting{};  // for the link's first attempt; nullopt: that is over
    bool used = false;                                       // since the last sweep
  };

  void dial(StoreId store, Peer& peer);
  void close_unused();

  net::Loop& loop_;
  const net::Identity& identity_;
  const std::function<void(StoreId)> down_;
  const Duration linger_;
  std::map<StoreId, Peer> peers_;
  net::Timer sweep_;
};

}  // namespace ddb::server
