// Diagnoses a simulated cluster as ddb-status does: it asks all servers, has each host probe itself, and calls keeper::find_faults().
#pragma once

#include "cluster.hpp"
#include "keeper/health.hpp"
#include "keeper/probe.hpp"

namespace sim {

/// It reaches every host, whose name is its address. Construct it before the faults, which must hit the probes' connections too.
class Inspector {
 public:
  explicit Inspector(Cluster& cluster);

  /// Returns the faults that two looks show (DG4). The world runs meanwhile, for some seconds.
  std::vector<ddb::keeper::Fault> diagnose();

 private:
  struct Subject {
    Host& host;
    ddb::keeper::Party::Role role;
    Endpoint pinger;
    std::optional<ddb::keeper::Probe> probe{};  // under way
    std::map<uint64_t, uint64_t> pings{};       // of that probe, by request id
    std::optional<ddb::proto::ProbeReply> reply{};
  };

  std::vector<ddb::keeper::Fault> look();
  ddb::keeper::ClusterHealth ask_servers();
  std::optional<ddb::Bytes> ask(const Host& host, ddb::RangeId range, ddb::Bytes body);
  void begin_probe(Subject& subject, const ddb::keeper::ClusterHealth& health);
  void tick_probe(Subject& subject, Duration delay);
  void run_on(const Host& host, Duration delay, std::function<void(ddb::replica::Store*, Instant)> work);

  Cluster& cluster_;
  World& world_ = cluster_.world;
  const Endpoint self_ = cluster_.new_endpoint();
  std::map<std::string, Subject> subjects_;  // by address
  std::map<uint64_t, ddb::Bytes> answers_;   // by request id
};

}  // namespace sim
