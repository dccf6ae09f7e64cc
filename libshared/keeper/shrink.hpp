// Decides which stores to shrink, and has a node do it (A12).
#pragma once

#include <functional>
#include <vector>

#include "keeper/space.hpp"

namespace ddb::keeper {

constexpr uint32_t shrink_gain_percent = 25;  // by default, a shrink has to free this much of the state

/// What a shrink would free, in bytes.
uint64_t shrink_gain(const proto::StoreSpace& files);
/// It would free `percent` of the state, and a megabyte. Always true of zero percent.
bool is_worth_shrinking(const proto::StoreSpace& files, uint32_t percent = shrink_gain_percent);
/// Free pages count as room, because a store gives them back as its disk fills (A10).
bool has_room_to_shrink(const proto::StoreSpace& files);

/// Waits until the nodes have removed the old versions that may go now, for about `patience` at most, and until no node is shrinking.
/// Before that, it waits up to 15 seconds for readers that hold back many.
/// Those that do not answer are not waited for. Errors: of env::Meta; the program is to end.
Result<void> await_collection(Cluster& cluster, Duration patience);

/// Returns when the node's shrink has ended; `progress` hears its percentage. If the caller ends first, the node goes on by itself.
/// Errors: why the node gave up; unavailable: it is silent, or was restarted.
Result<void> shrink_store(Cluster& cluster, const proto::NodeInfo& node, const std::function<void(uint32_t)>& progress);

}  // namespace ddb::keeper
