// Hints for errors about damaged stores. They are safe to follow even if the store has the only copy of its data.
#pragma once

namespace ddb {

inline constexpr const char* damaged_store_advice =
    "keep this directory and start the node from another, empty one: ddb-node(1) tells under Damage how to go on";
inline constexpr const char* damaged_member_advice =
    "keep this directory: ddb-oracle(1) tells under Damage how to replace this member";
inline constexpr const char* damaged_row_advice = "run ddb-split check: replicas that are whole serve then";

}  // namespace ddb
