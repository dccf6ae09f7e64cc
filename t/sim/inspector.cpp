#include "inspector.hpp"

#include "codec/archive.hpp"

namespace sim {

Inspector::Inspector(Cluster& cluster) : cluster_{cluster} {
  using enum ddb::keeper::Party::Role;
  cluster.network.attach(self_, [this](Endpoint, const Packet& packet) {
    const auto& reply = std::get<ddb::proto::ClientReply>(*packet);
    answers_[reply.id] = reply.body;
  });
  for (Host& host : cluster.hosts) {
    const auto role = host.process == nullptr ? gateway : host.process->is_oracle() ? oracle : node;
    Subject& subject = subjects_.emplace(host.name, Subject{host, role, cluster.new_endpoint()}).first->second;
    host.endpoints.push_back(subject.pinger);
    cluster.network.attach(subject.pinger, [this, &subject](Endpoint, const Packet& packet) {
      run_on(subject.host, {}, [&subject, id = std::get<ddb::proto::ClientReply>(*packet).id](ddb::replica::Store*, Instant now) {
        if (const auto ping = subject.pings.extract(id)) subject.probe->ping_ended(ping.mapped(), true, now);
      });
    });
  }
}

std::vector<ddb::keeper::Fault> Inspector::diagnose() {
  const auto earlier = look();
  if (earlier.empty()) return {};
  cluster_.run_for(1s);
  return ddb::keeper::lasting_faults(earlier, look());
}

std::vector<ddb::keeper::Fault> Inspector::look() {
  ddb::keeper::ClusterHealth health = ask_servers();
  for (auto& [address, subject] : subjects_) begin_probe(subject, health);
  world_.within(ddb::keeper::Probe::duration_max + 1s,
                [&] { return std::ranges::none_of(subjects_, [](const auto& one) { return one.second.probe.has_value(); }); });
  for (auto& oracle : health.oracles) oracle.probe = subjects_.at(oracle.address).reply;
  for (auto& node : health.nodes) node.probe = subjects_.at(node.info.address).reply;
  for (const std::string& address : health.gateways) health.gateway_probes[address] = subjects_.at(address).reply.value();
  return ddb::keeper::find_faults(health);
}

ddb::keeper::ClusterHealth Inspector::ask_servers() {
  using namespace ddb::proto;
  const ddb::Error silence{ddb::Code::unavailable, "no answer", {}, {}};
  ddb::keeper::ClusterHealth health;
  for (const Host& host : cluster_.hosts) {
    if (host.process == nullptr) {
      health.gateways.push_back(host.name);
    } else if (host.process->is_oracle()) {
      auto& oracle = health.oracles.emplace_back();
      oracle = {.id = health.oracles.size(), .address = host.name, .silence = silence, .store = host.process->store()};
      const auto body = ask(host, oracle_range, ddb::codec::encode(OracleRequest{OracleStatusRequest{}}));
      if (!body) continue;
      const auto status = std::get<OracleStatusReply>(*ddb::codec::decode<OracleReply>(*body));
      oracle.silence.reset();
      oracle.knows_probes = true;
      oracle.leads = status.self == status.leader;
      oracle.applied = status.applied;
      oracle.clock = static_cast<int64_t>(host.process->wall_millis() / 1000);
      if (oracle.leads) health.clocks = status.clocks;
    } else {
      auto& node = health.nodes.emplace_back();
      node = {.info = {host.process->node(), host.process->store(), {}, host.name, {}}, .silence = silence};
      const auto body = ask(host, {}, ddb::codec::encode(AdminRequest{NodeStatusRequest{}}));
      if (!body) continue;
      node.silence.reset();
      node.knows_probes = true;
      node.clock = static_cast<int64_t>(host.process->wall_millis() / 1000);
      health.add_replicas(std::get<NodeStatusReply>(*ddb::codec::decode<AdminReply>(*body)));
    }
  }
  health.now = static_cast<int64_t>(cluster_.highest_timestamp().millis() / 1000);
  return health;
}

std::optional<ddb::Bytes> Inspector::ask(const Host& host, ddb::RangeId range, ddb::Bytes body) {
  const uint64_t id = world_.fresh_id();
  cluster_.network.send(self_, host.process->endpoint(), ddb::proto::ClientRequest{id, range, std::move(body)});
  cluster_.run_for(10ms);
  if (!world_.within(1s, [&] { return answers_.contains(id); })) return std::nullopt;
  return std::move(answers_.extract(id).mapped());
}

void Inspector::begin_probe(Subject& subject, const ddb::keeper::ClusterHealth& health) {
  subject.reply.reset();
  if (subject.host.process != nullptr && !subject.host.process->serving()) return;
  std::vector<std::string> peers;  // gateways depend on nodes, and both on oracles
  for (const auto& [address, other] : subjects_)
    if (&other != &subject && other.host.process != nullptr && other.role >= subject.role) peers.push_back(address);
  const auto send = [this, &subject](uint64_t ping, const std::string& address, ddb::Bytes body) {
    const uint64_t id = world_.fresh_id();
    subject.pings[id] = ping;
    cluster_.network.send(subject.pinger, subjects_.at(address).host.process->endpoint(),
                          ddb::proto::ClientRequest{id, {}, std::move(body)});
  };
  subject.probe.emplace(ddb::keeper::probe_request(health, subject.role), peers, send);
  tick_probe(subject, {});
}

void Inspector::tick_probe(Subject& subject, Duration delay) {
  run_on(subject.host, delay, [this, &subject](ddb::replica::Store* store, Instant now) {
    if (!subject.probe->tick(now, {}, store)) return tick_probe(subject, ddb::keeper::Probe::tick_interval);
    const Duration wall = World::epoch + world_.now().time_since_epoch() + subject.host.clock_offset;
    subject.reply = subject.probe->reply(static_cast<uint64_t>(wall / 1ms));
    subject.probe.reset();
    subject.pings.clear();
  });
}

/// Calls `work` after `delay`, or later if the host is starved. The store is null on a gateway.
void Inspector::run_on(const Host& host, Duration delay, std::function<void(ddb::replica::Store*, Instant)> work) {
  if (host.process != nullptr)
    return host.process->feed(delay, [work](ddb::replica::Store& store, Instant now) { work(&store, now); });
  world_.after(delay, [this, &host, work] {
    world_.now() < host.runs_at ? run_on(host, host.runs_at - world_.now(), work) : work(nullptr, world_.now());
  });
}

}  // namespace sim
