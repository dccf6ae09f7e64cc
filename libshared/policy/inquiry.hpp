// Chooses the figures to request, so that the cost of a round grows with the number of nodes, not of ranges (U2).
//
//   all of them: sums, and what is worth a word --> some are silent or full: what they have --> ranges whose leader has yet to be heard
#pragma once

#include <optional>

#include "policy/cluster_snapshot.hpp"

namespace ddb::policy {

/// Each question goes to all nodes; whoever answers is heard before the next one.
class Inquiry {
 public:
  static constexpr uint64_t all_up_to = 1'000;  // ranges of a store: so few are all told
  static constexpr size_t named_max = 5'000;

  /// `all`: ranges, however many there are.
  Inquiry(std::vector<proto::NodeInfo> nodes, std::set<NodeId> drained, const Thresholds& limits, bool all)
      : figures_{std::move(nodes), std::move(drained), {}}, limits_{limits}, all_{all} {}

  /// nullopt: that is enough.
  std::optional<proto::FiguresRequest> next();
  void heard(proto::FiguresReply reply);

  Figures take() { return std::move(figures_); }

 private:
  enum class Stage : uint8_t { all, troubled, leaders, over };

  proto::FiguresRequest ask_all() const;
  std::vector<StoreId> troubled() const;
  std::vector<RangeId> leaderless() const;

  Figures figures_;
  const Thresholds limits_;
  const bool all_;
  Stage stage_ = Stage::all;
};

}  // namespace ddb::policy
