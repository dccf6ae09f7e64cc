// Provides connections, a clock and a file to oracle/founding.hpp, which bootstraps an oracle (Z2).
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "net/link.hpp"
#include "net/loop.hpp"
#include "oracle/founding.hpp"

namespace ddb::server {

/// Loop's thread only.
class FoundingHost {
 public:
  struct Events {
    std::function<void()> complete;            // once, unless it was complete from the beginning
    std::function<void(const Error&)> failed;  // its file could not be written
  };

  /// `state` is what `directory` has of it, `peers` all founders, `own` which of them this is; both are of no use where there is
  /// a record. `identity` must outlive it. usage: `peers` does not list `own`. refused: the record is of another directory.
  static Result<std::unique_ptr<FoundingHost>> open(net::Loop& loop, const net::Identity& identity, const std::string& directory,
                                                    oracle::FoundingState state, std::vector<std::string> peers,
                                                    const std::string& own, Events events);

  /// Says and repeats what is to be said, until all have agreed.
  void begin();
  void receive(const proto::FoundingMessage& message) { carry_out(founding_.receive(message)); }

  bool complete() const { return founding_.complete(); }
  bool has_record() const { return founding_.state().record.has_value(); }
  const proto::FoundingRecord& record() const { return *founding_.state().record; }  // once there is one
  NodeId node() const { return NodeId{self_ + 1}; }
  /// Until it is complete, for people: "has not heard from ...".
  std::string waiting_for() const;

 private:
  FoundingHost(net::Loop& loop, const net::Identity& identity, std::string directory, std::vector<std::string> names,
               uint32_t self, oracle::FoundingState state, Events events);
  void carry_out(const oracle::Founding::Effects& effects);
  void send(const proto::FoundingMessage& message);

  net::Loop& loop_;
  const net::Identity& identity_;
  const std::string directory_;
  const std::vector<std::string> names_;  // addresses of all founders
  const uint32_t self_;                   // place among them
  oracle::Founding founding_;
  const Events events_;
  std::map<uint32_t, std::unique_ptr<net::PeerLink>> links_;
  net::Timer timer_;
};

}  // namespace ddb::server
