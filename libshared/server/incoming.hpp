// Takes connections, cuts them into requests and peers' batches, and carries replies back.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "net/link.hpp"
#include "proto/permission.hpp"
#include "replica/store.hpp"
#include "server/forwarder.hpp"
#include "server/request_times.hpp"

namespace ddb::server {

/// One listening address. Loop's thread only. Destruction closes every connection.
class Incoming {
 public:
  struct Events {
    std::function<void(replica::RequestToken, proto::ClientRequest)> request;
    std::function<void(const proto::PeerBatch&)> peers;
    std::function<void(replica::ConnectionId)> closed;
    std::function<void(const proto::FoundingMessage&)> founding;  // may be empty: none is expected
    std::function<void(const std::string& line)> refused;         // who was not let in, or asked for what he may not (SE3)
    Forwarder::IsPeer is_peer{};                                  // to whom connections are forwarded (FW2); empty: nobody
    std::function<void()> doubted{};                              // a client doubts that long packets pass (FW6); may be empty
  };

  /// `identity` must outlive it. Errors: as net::Listener::open.
  static Result<std::unique_ptr<Incoming>> open(net::Loop& loop, const net::Address& address, bool insecure, proto::Asked what,
                                                const net::Identity& identity, Events events);
  ~Incoming();

  const net::Address& address() const { return listener_->address(); }
  void reply(replica::StoreReply reply);  // dropped when the connection is gone
  /// OV9: tells the senders of these requests that they wait for the disk of `node`; zero: of this server.
  void tell_waiting(const std::vector<replica::RequestToken>& requests, bool is_stalled, NodeId node = {});
  std::string peer(replica::ConnectionId connection) const;  // its other end, as HOST:PORT; empty: it is gone

  /// Measures requests from now on.
  const RequestTimes& time_requests() { return times_.emplace(what_); }

 private:
  Incoming(net::Loop& loop, proto::Asked what, const net::Identity& identity, Events events)
      : loop_{loop}, what_{what}, identity_{identity}, events_{std::move(events)} {}
  void accept(net::ConnectionPtr connection);
  void greeted(replica::ConnectionId from, const proto::Hello& hello);
  void end_forwarded(replica::ConnectionId id);
  void received(replica::ConnectionId from, proto::Packet&& packet);
  bool permits(replica::ConnectionId from, const proto::Packet& packet);

  net::Loop& loop_;
  const proto::Asked what_;
  const net::Identity& identity_;
  const Events events_;
  std::map<replica::ConnectionId, std::unique_ptr<net::Link>> links_;
  Forwarder forwarder_{loop_, identity_, events_.is_peer, [this](replica::ConnectionId id) { end_forwarded(id); }};
  replica::ConnectionId last_;
  std::optional<RequestTimes> times_;
  std::unique_ptr<net::Listener> listener_;
};

}  // namespace ddb::server
