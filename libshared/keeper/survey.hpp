// What the nodes say of themselves and of ranges, together.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>

#include "keeper/nodes.hpp"
#include "policy/placement.hpp"
#include "policy/retired.hpp"

namespace ddb::keeper {

/// As of the last look(). A node that did not answer is not asked again for a while: who waits for it waits in vain.
///
/// Fibers may share a survey. Those that look at about the same time then share one request to each node (U25), and each must read its
/// ranges before it waits again.
class Survey {
 public:
  explicit Survey(Cluster& cluster);

  /// At these ranges; none are named: at all. Waits until 50 ms have passed since the last look, so a caller may poll without a pause.
  Result<void> look(const std::vector<RangeId>& ranges = {});
  /// Takes over what somebody else has just found out about a node.
  void expect(NodeId node, bool answering);

  /// Of what was looked at. not_found: no node that answers has a replica; try_again: nobody leads it.
  Result<policy::RangeState> range(RangeId id) const;
  std::vector<policy::StoreState> stores() const;
  std::vector<RangeId> ranges_on(NodeId node) const;
  /// not_found: there is none.
  Result<policy::Place> node(uint64_t id) const;
  Result<proto::NodeInfo> info(uint64_t node) const;
  bool answers(uint64_t node) const { return seen_->said.contains(NodeId{node}); }

 private:
  struct Look {
    std::vector<RangeId> ranges;
    bool of_all = false;
    std::optional<Result<void>> outcome;  // nullopt: it is not over
    std::vector<proto::NodeInfo> nodes;
    std::set<NodeId> drained;
    std::map<NodeId, proto::NodeStatusReply> said;  // with the replicas by range
  };
  Result<void> ask(Look& into);

  Cluster& cluster_;
  std::shared_ptr<const Look> seen_;
  std::shared_ptr<Look> next_;  // that callers may still join; null: nobody waits for one
  bool asking_ = false;
  Instant next_at_{};
  std::map<NodeId, Instant> silent_until_;
};

}  // namespace ddb::keeper
