// Runs the probes of a node, an oracle or a gateway (keeper/probe.hpp): for ddb-status, and for its own metrics and /readyz.
#pragma once

#include <functional>
#include <list>
#include <string>
#include <vector>

#include "client/oracle_client.hpp"
#include "keeper/faults.hpp"
#include "net/metrics_server.hpp"
#include "proto/link_health.hpp"

namespace ddb::replica {
struct RequestToken;
}

namespace ddb::server {

class Incoming;
class StoreHost;

/// Used on its loop's thread. It does nothing unless it is asked.
class ProbeHost {
 public:
  /// The process as it is now. A part that it lacks, or has not started yet, is empty.
  struct Subject {
    std::string address{};  // at which others ping it
    StoreHost* store = nullptr;
    client::OracleClient* oracle = nullptr;
    std::vector<std::string> peers{};             // the stores that it talks to, besides the members of `oracle`
    std::vector<proto::LinkFault> link_faults{};  // of the connections to `peers`
  };

  ProbeHost(net::Loop& loop, std::function<Subject()> subject);
  ~ProbeHost();

  /// Calls back within about keeper::Probe::duration_max. Errors: try_again, at once, if too many probes are under way.
  void run(const proto::ProbeRequest& request, client::Done<proto::ProbeReply> done);
  /// run() for the client of a store. `incoming` must outlive this host.
  void answer(const proto::ProbeRequest& request, Incoming& incoming, replica::RequestToken from);

  /// Adds the faults of this process to its metrics and readiness. A check starts a probe now and then, and never waits for it.
  /// `oracle` may return null. The client that it returns must not call back after this host is gone.
  net::MetricsServer::Source extend(net::MetricsServer::Source source, std::function<client::OracleClient*()> oracle);
  /// Whether the oracle has answered a check in the last seconds, even if too late for that check.
  bool has_heard_oracle() const;

 private:
  struct Running;

  std::vector<std::string> choose_peers(const Subject& subject) const;
  void ping(Running& running, uint64_t number, const std::string& address, Bytes body);
  void tick(Running& running);
  void remember(const Subject& subject, const proto::ProbeReply& reply);
  void refresh(client::OracleClient* oracle);
  std::vector<keeper::Fault> faults() const;
  Result<void> check_ready() const;
  void add_metrics(net::Exposition& out) const;

  net::Loop& loop_;
  const std::function<Subject()> subject_;
  const net::Identity identity_{};
  std::list<Running> running_;
  std::vector<keeper::Fault> last_;     // of the last probe
  std::vector<keeper::Fault> lasting_;  // of the last two (DG4)
  bool reaches_no_node_ = false;        // by these; only of a gateway
  Instant probed_at_{};
  Instant heard_oracle_until_{};
  Duration clock_offset_{};
};

}  // namespace ddb::server
