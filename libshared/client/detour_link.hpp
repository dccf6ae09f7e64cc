// A connection to a server through a forwarder: carries out what txn::Detour decides (FW1).
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <vector>

#include "net/link.hpp"
#include "txn/detour.hpp"

namespace ddb::client {

/// Events come from the loop, and may destroy this object.
class DetourLink {
 public:
  struct Events {
    std::function<void(const proto::Hello&)> up;    // with the server's Hello; is_active() from now on
    std::function<void(const Error& reason)> down;  // what was sent this way gets no more answers
    std::function<void(proto::Packet&&)> packet;
    std::function<void()> resumed;  // no longer is_active(), but the connection stays open (FW4)
  };

  /// `identity` and `direct`, the link to the server itself, must outlive it.
  DetourLink(net::Loop& loop, const net::Identity& identity, net::PeerLink& direct, net::PeerLinkOptions options, Events events);

  /// As Channel::offer_forwarders().
  void offer(std::function<std::vector<net::Address>()> forwarders);
  /// Gives up the connection, without `down`.
  void close();

  bool is_idle() const { return detour_.is_idle(); }
  bool is_active() const { return detour_.is_active(); }
  /// The link to the forwarder. Only while is_active().
  net::PeerLink& link() { return *link_; }

 private:
  void step();
  void search();
  void ask(const net::Address& forwarder);
  void fail(const Error& reason);

  net::Loop& loop_;
  const net::Identity& identity_;
  net::PeerLink& direct_;
  net::PeerLinkOptions options_;
  const Events events_;
  txn::Detour detour_;
  net::Timer timer_;
  std::function<std::vector<net::Address>()> forwarders_;
  std::list<std::unique_ptr<net::PeerLink>> candidates_;  // during a search
  std::unique_ptr<net::PeerLink> link_;                   // the first of them to come up; null during a search
};

}  // namespace ddb::client
