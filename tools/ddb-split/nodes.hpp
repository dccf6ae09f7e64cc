// What ddb-split asks of nodes themselves.
#pragma once

#include <string>
#include <vector>

#include "keeper/nodes.hpp"
#include "proto/admin.hpp"
#include "proto/meta_keys.hpp"
#include "session.hpp"
#include "status/hot_ranges.hpp"

namespace ddb::split {

using status::node_of;

/// "1,3"
std::string nodes_of(const proto::RangeDescriptor& range, const std::vector<ReplicaId>& replicas);
std::string nodes_of(const proto::RangeDescriptor& range);  // of all
/// "ok", "stopped", "damaged:" and the nodes.
std::string state_of(const proto::RangeDescriptor& range, const proto::Health& health);

/// What the settings say, or the defaults. Notes what is wrong with them.
Result<policy::Thresholds> read_limits(Session& session);
/// For ever: from here on nobody lets it in, nor listens to it, and it is on no list.
Result<void> write_off(Session& session, const proto::NodeInfo& node);

}  // namespace ddb::split
