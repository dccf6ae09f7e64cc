// Decides whether a client reaches one server directly or through a forwarder (FW1, FW4).
#pragma once

#include <cstdint>

#include "proto/link_health.hpp"

namespace ddb::txn {

///   direct --want()--> wanted --search--> searching --found()--> active
///      ^-----------------+--------------------+--------------------'   close, resume, lost()
class Detour {
 public:
  /// Between two calls of step(), unless is_idle(). Longer than it takes to notice that a probe has stalled.
  static constexpr Duration step_interval = std::chrono::milliseconds{250};

  enum class Step : uint8_t {
    wait,
    search,  // ask the forwarders, all at once, for a connection to the server
    close,   // end the search, or the forwarded connection
    probe,   // send something on the direct connection, to learn whether it loses packets
    resume,  // new requests go directly again
  };

  /// Somebody needs the server, and the direct link is impaired. Allows one search.
  void want();
  Step step(const proto::LinkHealth& direct, Instant now);
  /// A forwarder has reached the server during the search.
  void found();
  /// The forwarded connection has failed, or all forwarders of the search have.
  void lost(Instant now);

  bool is_idle() const { return state_ == State::direct; }
  bool is_searching() const { return state_ == State::searching; }
  /// Whether requests go through the forwarder.
  bool is_active() const { return state_ == State::active; }

 private:
  enum class State : uint8_t { direct, wanted, searching, active };

  State state_ = State::direct;
  Instant search_ends_{};
  Instant next_search_{};  // at the earliest
};

}  // namespace ddb::txn
