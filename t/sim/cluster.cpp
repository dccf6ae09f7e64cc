#include "cluster.hpp"

#include <fmt/format.h>

#include "oracle/machine.hpp"
#include "range/data_machine.hpp"

namespace sim {

Cluster::Cluster(const RunOptions& options)
    : world{options.seed}, faults{world, network, hosts, options.trace}, trace_{options.trace} {
  world.is_patient = true;
  network.slow = 0;
}

void Cluster::start(size_t oracles, size_t nodes, size_t gateways) {
  ProcessOptions oracle;
  oracle.oracle = true;
  for (size_t i = 1; i <= oracles; ++i) oracle.peers.push_back(fmt::format("oracle-{}", i));
  oracle.machine = [](auto& host) { return std::make_unique<ddb::oracle::Machine>(host, ddb::oracle::Options{}); };
  oracle.first_rows = [](ddb::env::WriteBatch&) {};
  for (const std::string& name : oracle.peers) {
    oracle.name = name;
    add_process(oracle);
  }
  ProcessOptions node;
  node.machine = [](auto& host) { return std::make_unique<ddb::range::DataMachine>(host, ddb::range::DataOptions{}); };
  for (size_t i = 1; i <= nodes; ++i) {
    node.name = fmt::format("node-{}", i);
    add_process(node);
  }
  hosts = hosts_of(processes);
  for (size_t i = 1; i <= gateways; ++i) hosts.push_back({fmt::format("gateway-{}", i)});
  for (auto& process : processes) process->start();
  watch_leaders();
  require(world.within(30s, [&] { return elected_.size() == 2; }), "a healthy cluster does not start");
}

void Cluster::add_process(ProcessOptions options) {
  options.endpoint = new_endpoint();
  (options.oracle ? directory.oracles : directory.nodes).push_back(options.endpoint);
  Observer& observer = options.oracle ? oracle_observer_ : range_observer_;
  processes.push_back(std::make_unique<Process>(world, network, directory, observer, std::move(options)));
  directory.stores[processes.back()->store()] = processes.back()->endpoint();
}

std::unique_ptr<Client> Cluster::make_client(Host& gateway) {
  const Endpoint endpoint = new_endpoint();
  gateway.endpoints.push_back(endpoint);
  directory.clients.push_back(endpoint);
  auto client = std::make_unique<Client>(world, network, endpoint, directory);
  client->prove_locks();
  return client;
}

void Cluster::add_load(const Habits& habits) {
  for (Host& host : hosts) {
    if (host.process != nullptr) continue;
    workloads_.emplace_back(make_register_client(make_client(host), habits, record_, 5))->start();
    workloads_.emplace_back(make_list_client(make_client(host), habits, record_))->start();
    workloads_.emplace_back(make_timestamp_client(make_client(host), habits, timestamps_))->start();
  }
}

std::vector<Prober*> Cluster::add_probers(const ddb::Bytes& start) {
  std::vector<Prober*> added;
  for (Host& host : hosts) {
    if (host.process != nullptr) continue;
    auto prober = std::make_unique<Prober>(make_client(host), start + "/" + host.name);
    added.push_back(prober.get());
    workloads_.push_back(std::move(prober));
  }
  return added;
}

std::map<ddb::RangeId, Group> Cluster::groups() {
  std::map<ddb::RangeId, Group> all;
  for (Host& host : hosts) {
    if (host.process == nullptr || !host.process->serving()) continue;
    for (const auto& replica : host.process->core()->status().replicas) {
      if (!replica.descriptor.id) continue;
      Group& group = all[host.process->is_oracle() ? oracle_group : replica.descriptor.id];
      if (replica.descriptor.epoch.conf >= group.descriptor.epoch.conf) group.descriptor = replica.descriptor;
      if (replica.leader != replica.replica || replica.term < group.term) continue;
      group.leader = &host;
      group.term = replica.term;
    }
  }
  return all;
}

Host* Cluster::host_of(ddb::StoreId store) {
  for (Host& host : hosts)
    if (host.process != nullptr && host.process->store() == store) return &host;
  return nullptr;
}

void Cluster::watch_leaders() {
  for (const auto& [id, group] : groups()) {
    const bool is_new = group.leader != nullptr && elected_[id].emplace(group.term, world.now()).second;
    if (!is_new || !trace_) continue;
    fmt::print(stderr, "{:8} ms  {} leads {} in term {}\n", world.now().time_since_epoch() / 1ms, group.leader->name,
               id == oracle_group ? "the oracle" : fmt::format("range {} from '{}'", id.value, group.descriptor.span.start),
               group.term.value);
    for (const auto& member : group.descriptor.replicas) {
      const Host* host = host_of(member.store);
      const auto ailment =
          host != nullptr && host->process->serving() ? host->process->core()->vitals().ailment : ddb::proto::Ailment::none;
      if (ailment != ddb::proto::Ailment::none) fmt::print(stderr, "{:15}{}: {}\n", "", host->name, ailment_name(ailment));
    }
  }
  world.after(100ms, [this] { watch_leaders(); });
}

size_t Cluster::elections(Instant since) const {
  size_t most = 0;
  for (const auto& [id, terms] : elected_)
    most =
        std::max(most, static_cast<size_t>(std::ranges::count_if(terms, [&](const auto& term) { return term.second > since; })));
  return most;
}

RunResult Cluster::judge(const std::function<void()>& scenario) {
  RunResult result;
  try {
    scenario();
    record_.check();
  } catch (const Violation& violation) {
    result.violation = violation.what;
    if (trace_) tell_replicas(processes);
  }
  result.digest = world.digest();
  result.tally[steps] = world.steps();
  for (const auto& workload : workloads_) result.tally[transactions] += workload->succeeded();
  return result;
}

}  // namespace sim
