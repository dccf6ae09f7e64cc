#include "status.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <memory>
#include <optional>

#include "client/oracle_client.hpp"
#include "codec/archive.hpp"
#include "policy/retired.hpp"
#include "proto/admin.hpp"
#include "proto/meta_keys.hpp"

namespace ddb::node {

namespace {

constexpr Duration answer_timeout = std::chrono::seconds{2};

struct Target {
  net::Address address;
  bool retired = false;  // it may well have been stopped for good
  StoreId store{};       // zero: any
  std::unique_ptr<client::Channel> channel = nullptr;
  std::optional<Result<proto::NodeStatusReply>> answer = std::nullopt;
};

Result<proto::NodeStatusReply> read_answer(Result<Bytes> body) {
  if (!body) return std::unexpected(body.error());
  auto reply = codec::decode<proto::AdminReply>(*body);
  if (!reply) return std::unexpected(reply.error());
  if (auto* error = std::get_if<Error>(&*reply)) return std::unexpected(std::move(*error));
  return std::get<proto::NodeStatusReply>(std::move(*reply));
}

Result<std::vector<Target>> known_nodes(cli::Context& context, net::Loop& loop, net::Identity& self) {
  auto oracles = context.oracles();
  if (!oracles) return std::unexpected(oracles.error());
  client::OracleClientOptions options;
  options.addresses = std::move(*oracles);
  options.warning = [&context](const std::string& line) { context.note(line); };
  client::OracleClient oracle{loop, self, options};
  const auto read = [&](const char* prefix) {
    std::optional<Result<env::MetaRange>> entries;
    oracle.range(prefix, prefix_end(prefix), [&](Result<env::MetaRange> got) { entries = std::move(got); });
    loop.run_until([&] { return entries.has_value(); });
    return *std::move(entries);
  };
  const auto nodes = read(proto::node_prefix);
  if (!nodes) return std::unexpected(nodes.error());
  const auto marks = read(policy::drained_prefix);
  if (!marks) return std::unexpected(marks.error());
  const auto ranges = marks->entries.empty() ? Result<env::MetaRange>{} : read(proto::range_prefix);
  if (!ranges) return std::unexpected(ranges.error());
  const auto retired = policy::retired_nodes(*marks, *ranges);
  std::vector<Target> targets;
  for (const auto& entry : nodes->entries) {
    const auto info = codec::decode<proto::NodeInfo>(entry.value);
    const auto address = info ? net::parse_address(info->address) : std::unexpected(info.error());
    if (address) targets.push_back({*address, retired.contains(info->node), info->store});
  }
  return targets;
}

void ask_all(net::Loop& loop, const net::Identity& self, std::vector<Target>& targets) {
  const Bytes question = codec::encode(proto::AdminRequest{proto::NodeStatusRequest{}});
  size_t left = targets.size();
  for (auto& target : targets) {
    target.channel = std::make_unique<client::Channel>(loop, self, target.address);
    target.channel->request(RangeId{}, question, answer_timeout, [&target, &left](Result<Bytes> body) {
      target.answer = read_answer(std::move(body));
      if (*target.answer && target.store && (*target.answer)->store != target.store)
        target.answer = fail(Code::unavailable, "another store has replaced the one that was here");
      --left;
    });
  }
  loop.run_until([&] { return left == 0; });
}

/// Its one replica is of a group whose members are no nodes.
bool is_oracle(const proto::NodeStatusReply& status) {
  return std::ranges::any_of(status.replicas, [](const proto::ReplicaStatus& replica) {
    return std::ranges::any_of(replica.descriptor.replicas, [](const proto::ReplicaInfo& member) { return !member.node; });
  });
}

const char* role_name(uint8_t role) {
  static constexpr std::array names{"follower", "pre-candidate", "candidate", "leader"};
  return role < names.size() ? names[role] : "unknown";
}

const char* state_name(const proto::ReplicaStatus& replica) {
  const auto& damaged = replica.health.damaged;
  if (std::find(damaged.begin(), damaged.end(), replica.replica) != damaged.end()) return "damaged";
  return replica.health.stopped ? "stopped" : "ok";
}

void print(cli::Output& out, const net::Address& address, const proto::NodeStatusReply& node) {
  for (const auto& replica : node.replicas) {
    const auto& members = replica.descriptor.replicas;
    NodeId leader;
    for (const auto& member : members) {
      if (member.id == replica.leader) leader = member.node;
    }
    out.row(node.node, net::to_string(address), replica.descriptor.id, replica.replica, role_name(replica.role), leader,
            replica.term, replica.commit, replica.applied, replica.last, replica.base,
            fmt::format("{:016x}", replica.hash), replica.rows, replica.versions, replica.bytes, replica.threshold.millis(),
            state_name(replica), replica.health.checked_at.millis(), node.full ? "full" : "ok");
  }
}

}  // namespace

Result<void> status(cli::Context& context, const std::vector<std::string>& addresses) {
  net::Loop loop;
  net::Identity self;
  std::vector<Target> targets;
  for (const auto& text : addresses) {
    auto address = net::parse_address(text);
    if (!address) return std::unexpected(address.error());
    targets.push_back({*address});
  }
  if (targets.empty()) {
    auto known = known_nodes(context, loop, self);
    if (!known) return std::unexpected(known.error());
    targets = std::move(*known);
  }
  ask_all(loop, self, targets);
  context.out().columns({"node", "address", "range", "replica", "role", "leader", "term", "commit", "applied", "last", "base", "hash", "rows",
                         "versions", "bytes", "threshold_ms", "state", "checked_ms", "disk"});
  std::optional<Error> silent;
  for (const auto& target : targets) {
    if (*target.answer && is_oracle(**target.answer)) {
      silent = Error{Code::refused, "it is an oracle", "see ddb-oracle status", {}};
      context.note(net::to_string(target.address) + ": " + to_string(*silent));
    } else if (*target.answer) {
      print(context.out(), target.address, **target.answer);
    } else if (!target.retired) {
      silent = target.answer->error();
      context.note(net::to_string(target.address) + ": " + to_string(*silent));
    }
  }
  if (silent) return fail(Code::unavailable, "not every node answered", "see the lines above");
  return {};
}

}  // namespace ddb::node
