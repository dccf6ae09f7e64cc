// Finds out whether a link loses long packets while short ones pass, as with a wrong MTU (FW6).
//
// A long echo travels on a connection of its own. If it is late, a second connection is opened as a witness. A server reads all its
// connections in turn, so once the witness has its Hello, a busy server would have answered the echo too.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "net/link.hpp"

namespace ddb::net {

class LongPacketTrial {
 public:
  /// `unknown`: a connection has failed, or never came up.
  enum class Outcome : uint8_t { passed, lost, unknown };

  /// `identity` must outlive it. `done` is called once, from the loop, and may destroy it.
  LongPacketTrial(Loop& loop, const Identity& identity, Address address, PeerLinkOptions options,
                  std::function<void(Outcome)> done);

 private:
  std::unique_ptr<PeerLink> dial(std::function<void()> up);
  void send_long_echo();
  void received(const proto::Packet& packet);
  void end(Outcome outcome);

  Loop& loop_;
  const Identity& identity_;
  const Address address_;
  PeerLinkOptions options_;
  std::function<void(Outcome)> done_;
  Timer timer_;
  std::unique_ptr<PeerLink> tried_;
  std::unique_ptr<PeerLink> witness_;
};

}  // namespace ddb::net
