// Administrative requests to nodes.
#pragma once

#include <vector>

#include "keeper/cluster.hpp"

namespace ddb::keeper {

constexpr Duration answer_patience = std::chrono::seconds{2};

Result<std::vector<proto::NodeInfo>> read_nodes(Cluster& cluster);
std::vector<Result<proto::NodeStatusReply>> ask_status(Cluster& cluster, const std::vector<proto::NodeInfo>& nodes,
                                                       const proto::NodeStatusRequest& what = {});

/// What a node says that does not know the question.
bool is_too_old(const Error& answer);
/// It can still say how large its ranges are, and how often they are asked.
proto::FiguresReply figures_of(const proto::NodeStatusReply& status);

}  // namespace ddb::keeper
