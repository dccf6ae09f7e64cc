// The port at which a gateway tells other programs of its cluster what its clients do, and takes their fragments. It speaks net::Link, as nodes do.
#pragma once

#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "client/scheduler.hpp"
#include "net/link.hpp"

namespace ddb::gateway {

/// On the wire: append only.
enum class Topic : uint8_t { sessions, statements, traffic, fragment, probe, loads, service };

/// In the metadata: behind this, a gateway's name; the value is the address of its port.
constexpr std::string_view ports_prefix = "activity/at/";

/// Used on its loop's thread.
class ActivityPort {
 public:
  /// Called once, at any time; it does nothing if the peer is gone.
  using Reply = std::function<void(Result<Bytes>)>;
  using Handler = std::function<void(BytesView request, Reply reply)>;

  struct Options {
    net::Address listen;
    bool insecure = false;               // as in net::ListenOptions
    std::string gateway;                 // its name: a question for another one is refused
    std::function<Bytes(Topic)> answer;  // must not wait
    Handler fragments{};                 // the same; empty: it takes none
    Handler probes{};                    // the same, for a proto::ProbeRequest
  };

  /// With keys it answers only peers with a certificate above a user's (SE3), also on its own machine: the users there may have no
  /// other way into the cluster. Errors: as net::Listener::open.
  static Result<std::unique_ptr<ActivityPort>> open(net::Loop& loop, Options options);
  const net::Address& address() const { return listener_->address(); }

 private:
  ActivityPort(net::Loop& loop, Options options) : loop_{loop}, options_{std::move(options)} {}
  void accept(net::ConnectionPtr connection);
  void answer(BytesView question, bool is_member, Reply reply) const;

  net::Loop& loop_;
  const Options options_;
  net::Identity identity_;
  std::list<std::shared_ptr<net::Link>> links_;
  std::unique_ptr<net::Listener> listener_;
};

struct GatewayPort {
  std::string gateway;  // its name
  std::string address;
};

/// The body of a request to the port of this gateway, and what its answer says.
Bytes port_question(const std::string& gateway, Topic topic, Bytes details = {});
Result<Bytes> read_port_answer(const Result<Bytes>& body);

/// Asks all at the same time, and returns an answer for each, in their order. Errors: as of client::Channel; refused.
std::vector<Result<Bytes>> ask_ports(net::Loop& loop, client::Scheduler& scheduler, const std::vector<GatewayPort>& ports,
                                     Topic topic, Duration timeout);

}  // namespace ddb::gateway
