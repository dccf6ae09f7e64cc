// What a replica makes of full disks, its own store's and others' (A7).
#include <fmt/format.h>

#include <algorithm>

#include "base/rule.hpp"
#include "raft/quorum.hpp"
#include "replica/replica.hpp"

namespace ddb::replica {

namespace {

using proto::ReplicaInfo;
using proto::ReplicaRole;
using proto::Space;

/// "node 2", or "nodes 2 and 3"; empty: these are no nodes, but members of an oracle.
std::string names_of(const std::vector<NodeId>& nodes) {
  std::string names;
  for (size_t i = 0; i < nodes.size(); ++i) {
    if (!nodes[i]) return {};
    names += fmt::format("{}{}", i == 0 ? "" : i + 1 == nodes.size() ? " and " : ", ", nodes[i].value);
  }
  return (nodes.size() == 1 ? "node " : "nodes ") + names;
}

Error full(const proto::RangeDescriptor& range, const std::vector<NodeId>& nodes, Space mark) {
  const std::string names = names_of(nodes);
  const std::string inside = fmt::format("; the space of {} tables is free after config/collect_age",
                                         mark == Space::low ? "deleted rows and dropped" : "dropped");
  if (range.replicas.size() == 1 || names.empty())
    return {Code::store_full, "the disk is nearly full: no more is written", "make room on it, and try again" + inside, {}};
  return {Code::store_full,
          fmt::format("range {} takes no writes: the {} of {} {} nearly full", range.id.value,
                      nodes.size() == 1 ? "disk" : "disks", names, nodes.size() == 1 ? "is" : "are"),
          "make room there, or start nodes that have room" + inside,
          {}};
}

Error waiting(const proto::RangeDescriptor& range, const std::vector<NodeId>& nodes) {
  return {Code::try_again,
          fmt::format("range {} cannot write: the disk of {} is full, and others have yet to take over", range.id.value,
                      names_of(nodes)),
          "make room there, or see with ddb-status that the other nodes answer",
          {}};
}

}  // namespace

bool Replica::is_quorum_of(const std::function<bool(StoreId)>& counts) const {
  return raft::quorum_value(raft_.config(), [&](ReplicaId voter) { return uint64_t{counts(store_of(voter))}; }) != 0;
}

std::optional<Error> Replica::no_room() const { return no_room_from(Space::low); }
std::optional<Error> Replica::no_room_to_delete() const { return no_room_from(Space::none); }

std::optional<Error> Replica::no_room_from(Space mark) const {
  if (!context_.any_full()) return std::nullopt;
  const auto nodes_at = [&](Space least) {
    std::vector<NodeId> nodes;
    for (const ReplicaInfo& member : descriptor_.replicas) {
      if (member.role != ReplicaRole::learner && context_.space_of(member.store) >= least) nodes.push_back(member.node);
    }
    return nodes;
  };
  const auto speaks = [&](StoreId store) { return !context_.is_silent(store); };
  const auto writes = [&](StoreId store) { return speaks(store) && context_.space_of(store) != Space::none; };
  // Past the first mark a disk still takes what others need of it; but no range goes on to fill more disks than it can do without.
  if (!is_quorum_of([&](StoreId store) { return context_.space_of(store) < mark; }))
    return full(descriptor_, nodes_at(mark), mark);
  if (writes(store_of(id())) && (is_quorum_of(writes) || !is_quorum_of(speaks))) return std::nullopt;
  return waiting(descriptor_, nodes_at(Space::none));
}

}  // namespace ddb::replica
