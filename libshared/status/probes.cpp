#include "status/probes.hpp"

#include <functional>
#include <list>
#include <optional>
#include <utility>

#include "client/channel.hpp"
#include "codec/archive.hpp"
#include "keeper/nodes.hpp"
#include "keeper/probe.hpp"

namespace ddb::status {

namespace {

/// A store that got the request and did not answer has not committed. One that was reached only by a forwarder is not probed.
std::optional<proto::ProbeReply> probe_of_store(const Result<Bytes>& body) {
  if (!body && body.error().code == Code::unknown_outcome) return proto::ProbeReply{.store = {.committed = false}};
  const auto reply = codec::decode<proto::AdminReply>(body.value_or(Bytes{}));
  const auto* probe = reply ? std::get_if<proto::ProbeReply>(&*reply) : nullptr;
  return probe != nullptr ? std::optional{*probe} : std::nullopt;
}

}  // namespace

bool knows_probes(std::string_view version) {
  return !version.empty() && !version.starts_with("0.3.") && !version.starts_with("0.4.");
}

void run_probes(net::Loop& loop, const std::vector<gateway::GatewayPort>& gateways, keeper::ClusterHealth& health) {
  using Role = keeper::Party::Role;
  const net::Identity self;
  std::list<client::Channel> channels;
  size_t pending = 0;
  const auto ask = [&](Role role, const std::string& where, const Bytes& body, std::function<void(const Result<Bytes>&)> heard) {
    const auto address = net::parse_address(where);
    if (!address) return;
    ++pending;
    client::Channel& channel = channels.emplace_back(loop, self, *address);
    if (role == Role::gateway) channel.expect_gateway();
    channel.request({}, body, keeper::Probe::duration_max + keeper::answer_patience,
                    [&pending, heard = std::move(heard)](const Result<Bytes>& reply) {
                      --pending;
                      heard(reply);
                    });
  };
  const auto ask_stores = [&](Role role, auto& servers, auto address_of) {
    const Bytes body = codec::encode(proto::AdminRequest{keeper::probe_request(health, role)});
    for (auto& server : servers)
      if (!server.silence && server.knows_probes)
        ask(role, address_of(server), body, [&server](const Result<Bytes>& reply) { server.probe = probe_of_store(reply); });
  };
  ask_stores(Role::oracle, health.oracles, [](const keeper::OracleHealth& oracle) { return oracle.address; });
  ask_stores(Role::node, health.nodes, [](const keeper::NodeHealth& node) { return node.info.address; });
  const Bytes details = codec::encode(keeper::probe_request(health, Role::gateway));
  for (const gateway::GatewayPort& port : gateways) {
    const Bytes question = gateway::port_question(port.gateway, gateway::Topic::probe, details);
    ask(Role::gateway, port.address, question, [&](const Result<Bytes>& reply) {
      if (auto probe = codec::decode<proto::ProbeReply>(gateway::read_port_answer(reply).value_or(Bytes{})))
        health.gateway_probes[port.gateway.substr(0, port.gateway.rfind('/'))] = *std::move(probe);
    });
  }
  loop.run_until([&] { return pending == 0; });
}

}  // namespace ddb::status
