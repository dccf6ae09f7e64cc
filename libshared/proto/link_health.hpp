// What a process knows of its direct connection to another (FW3).
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "env/clock.hpp"

namespace ddb::proto {

/// A peer that a process cannot reach directly, or only with loss.
struct LinkFault {
  std::string address{};  // of the peer
  bool is_lossy = false;  // false: there is no connection

  bool operator==(const LinkFault&) const = default;
};

/// Outlives the connections that it judges.
class LinkHealth {
 public:
  /// The first attempt to connect begins at `now`.
  explicit LinkHealth(Instant now) : changed_{now} {}

  /// The peer has said Hello.
  void connected(Instant now);
  /// The connection broke or hangs, or an attempt to connect failed. `is_refused`: one side rejects the other.
  void failed(Instant now, bool is_refused = false);
  /// The connection has stood still for a lost packet.
  void stalled(Instant now);
  /// A trial has shown that long packets do not pass (FW6). That alone makes it lossy.
  void lost_long_packet(Instant now);

  bool is_up() const { return state_ == State::up; }
  bool is_refused() const { return state_ == State::refused; }
  /// Whether it is lossy or not connected. A refusal is no fault of the link.
  bool is_impaired(Instant now) const;
  /// Whether it is lossy, or has had no connection for longer than connecting takes.
  bool is_broken(Instant now) const;
  /// Whether it is not lossy, and has been up without a stall for two seconds.
  bool is_stable(Instant now) const;
  /// What to report. Nullopt: nothing, also in the first three seconds without a connection.
  std::optional<LinkFault> fault(std::string address, Instant now) const;

 private:
  enum class State : uint8_t { first_attempt, up, down, refused };

  bool is_lossy(Instant now) const;

  State state_ = State::first_attempt;
  Instant changed_;      // when is_up() last did
  uint32_t stalls_ = 0;  // in the series that ends with last_stall_
  Instant last_stall_{};
};

}  // namespace ddb::proto
