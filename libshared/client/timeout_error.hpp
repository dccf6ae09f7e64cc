// Adds the range and its replicas to the error of a request that has timed out.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "base/brief.hpp"
#include "base/result.hpp"
#include "client/router.hpp"
#include "txn/range_map.hpp"

namespace ddb::client {

/// Nodes that this client reaches may still be cut off from each other.
inline std::string missing_quorum(const std::vector<NodeId>& voters, Router& router) {
  std::vector<NodeId> lost = voters;
  std::erase_if(lost, [&](NodeId node) { return !router.cannot_reach(node); });
  std::string text = "it needs a quorum, " + std::to_string(voters.size() / 2 + 1) + " of " + std::to_string(voters.size()) +
                     " nodes that reach each other";
  if (lost.empty()) return text;
  return text + (lost.size() == 1 ? ", and node " : ", and nodes ") + brief_list(lost, ", ", 9) + " cannot be reached";
}

/// Adds the range that holds `key`, its nodes and a remedy to an unavailable or unknown_outcome error; other errors are
/// unchanged. Sets `detail` to the key, from which SQL finds the table. Recovery discards data, so it is suggested only if no
/// quorum is reachable.
inline void name_range(Error& error, Router& router, const Bytes& key) {
  const auto* route =
      error.code == Code::unavailable || error.code == Code::unknown_outcome ? router.cache().map().find(key) : nullptr;
  if (route == nullptr) return;
  std::vector<NodeId> nodes;
  for (const auto& replica : route->descriptor.replicas)
    if (replica.role != proto::ReplicaRole::learner && replica.role != proto::ReplicaRole::removed) nodes.push_back(replica.node);
  const auto unreachable =
      static_cast<size_t>(std::ranges::count_if(nodes, [&](NodeId node) { return router.cannot_reach(node); }));
  const auto slow = std::ranges::find_if(nodes, [&](NodeId node) { return router.has_slow_disk(node); });
  if (slow != nodes.end() && 2 * unreachable < nodes.size()) {  // OV9
    error.message +=
        "; range " + std::to_string(route->descriptor.id.value) + " waits for a slow disk at node " + std::to_string(slow->value);
    error.hint += std::string{error.hint.empty() ? "" : "; "} + "raise --timeout, or give the nodes more memory or faster disks";
    return;
  }
  const std::string range = "range " + std::to_string(route->descriptor.id.value) + " has no leader that answers";
  error.message = error.code == Code::unavailable ? range + " (" + error.message + ")" : error.message + "; " + range;
  error.detail = key;
  for (const NodeId node : nodes) {
    const auto refusal = router.refusal(node);
    if (!refusal || net::is_of_another_cluster(*refusal)) continue;  // then the node may really be lost
    error.message += "; " + refusal->message;
    if (error.hint.empty()) error.hint = "give both programs valid keys: see ddb-keys(1)";
    return;
  }
  if (nodes.size() > 1) error.message += "; " + missing_quorum(nodes, router);
  const std::string who = nodes.size() == 1 ? "node " + brief_list(nodes) : "most of nodes " + brief_list(nodes, ", ", 9);
  error.hint += error.hint.empty() ? "" : "; ";
  error.hint += 2 * unreachable >= nodes.size()
                    ? who + " must run: see ddb-status, and for nodes that are lost for good ddb-split recover-quorum"
                    : who + " can be reached: try again, and see ddb-status if it lasts";
}

}  // namespace ddb::client
