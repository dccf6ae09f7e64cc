// Packets over a connection: the Hello exchange, then proto::Packet both ways. PeerLink keeps one up.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "net/connection.hpp"
#include "proto/link_health.hpp"

namespace ddb::net {

/// Who this process is; read whenever a Hello leaves or arrives, so the owner may fill it in later.
struct Identity {
  uint64_t cluster = 0;  // zero: not known yet
  StoreId store;         // zero: a client
};

/// FW1: which half of a forwarded connection a link is, as in proto::Hello. Both are empty for a direct one.
struct Hop {
  std::string forward_to{};
  std::string origin{};
};

/// A machine that is cut off acknowledges nothing, one that is merely busy does: so the first is left long before a request's time is up.
ConnectionOptions for_requests(ConnectionOptions options = {});

/// bad_data: another protocol version. refused: another cluster.
Result<void> check_hello(const proto::Hello& theirs, const Identity& ours);
/// It is that refusal.
bool is_of_another_cluster(const Error& error);

/// One connection that speaks packets: says Hello first, and hears it first.
/// A malformed packet, a wrong Hello or silence instead of one (10 s) ends it, and nothing else.
class Link {
 public:
  struct Events {
    std::function<void(const proto::Hello&)> hello;   // accepted by check_hello; before any packet
    std::function<void(proto::Packet&&)> packet;      // never a Hello or a Ping
    std::function<void(const Error& reason)> closed;  // once; not after close()
  };

  /// `identity` must outlive the link. Destruction closes; it may happen within a callback.
  Link(Loop& loop, ConnectionPtr connection, const Identity& identity, Events events, const Hop& hop = {});
  ~Link();
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  void send(proto::Packet&& packet);
  void close();
  void finish();  // after what is queued has left
  bool open() const;
  size_t output_bytes() const;
  bool encrypted() const;
  /// The address of the other side, or of the client that it forwards.
  const std::string& peer() const;
  /// What the other side may do: everything, where connections are not encrypted.
  proto::PeerRole rank() const;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

struct PeerLinkOptions {
  Duration connect_timeout = std::chrono::seconds{2};
  Duration retry_min = std::chrono::milliseconds{20};  // doubled with every failure
  Duration retry_max = std::chrono::seconds{1};
  ConnectionOptions connection{.unanswered_max = std::chrono::seconds{2}};  // FW5
  Hop hop{};  // with `forward_to`, the link is up once the forwarder has reached that server
};

/// Keeps one outgoing link to an address: dials, says Hello, dials again with back-off when it breaks.
/// What is sent while it is down is dropped: senders repeat (Raft) or hear `down` (requests).
class PeerLink {
 public:
  struct Events {
    std::function<void(const proto::Hello&)> up;
    std::function<void(const Error& reason)> down;  // after each `up`, and after each failed attempt
    std::function<void(proto::Packet&&)> packet;
    /// The Hello is about to leave, and the peer's has not come. Returns small packets that leave with it, whoever the peer may be.
    std::function<std::vector<proto::Packet>()> greeting{};
  };

  /// Dials at once. `identity` must outlive it. Destruction closes; it may happen within a callback.
  PeerLink(Loop& loop, const Identity& identity, const Address& address, Events events, const PeerLinkOptions& options = {});
  ~PeerLink();
  PeerLink(const PeerLink&) = delete;
  PeerLink& operator=(const PeerLink&) = delete;

  bool send(proto::Packet&& packet);  // false: down, dropped
  void ping();                        // unless it is down, or the peer is of an earlier release
  /// FW6: begins a trial, unless one runs or has just passed. The link does that by itself after a connection has hung.
  void try_long_packets();
  bool up() const;
  bool encrypted() const;
  const proto::LinkHealth& health() const;
  /// LinkHealth::fault() of now.
  std::optional<proto::LinkFault> fault() const;
  void retry_now();  // skips what is left of a back-off
  /// The peer may have a gateway's or an operator's certificate, not only a member's. Call it right after the constructor.
  void expect_gateway();
  void redial();     // gives up the present connection and dials anew, without `down`: the peer is hung
  size_t output_bytes() const;
  const Address& address() const;

 private:
  struct Impl;
  std::shared_ptr<Impl> impl_;
};

}  // namespace ddb::net
