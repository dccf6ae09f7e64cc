// A store's report to an oracle that has lost most of its members: the ids in use (N5), and the written-off stores (N6).
//
//   cluster/awaited        AwaitedStores: until all have told, no ids are given. The oracle sends it along with the lease, or instead
//   cluster/told/<store>   HeldIds: what the store answers. It is never there: the oracle draws its conclusions, and forgets it
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "base/field_list.hpp"
#include "base/ids.hpp"
#include "proto/meta_keys.hpp"

namespace ddb::proto {

inline constexpr const char* awaited_key = "cluster/awaited";
inline constexpr const char* told_prefix = "cluster/told/";
inline std::string told_key(StoreId store) { return told_prefix + meta_id(store.value); }

/// Tables and indexes of database n have ids from n * 2^32 on; the main one is database 0.
constexpr unsigned object_ids_log2 = 32;

/// Of codec::system_table: which numbers of sequences may have been given (sql/numbering/given_numbers.hpp). On disk: never change.
constexpr uint64_t given_numbers = 2;

struct AwaitedStores {
  std::vector<NodeInfo> stores;  // that have yet to tell
  bool heard = false;            // one has

  bool over() const { return heard && stores.empty(); }
  static constexpr auto fields() { return FieldList<&AwaitedStores::stores, &AwaitedStores::heard>{}; }
};

struct HeldIds {
  RangeId range{};                  // the highest of which there is a trace
  ReplicaId replica{};              // the highest of any range
  uint64_t conf = 0;                // the highest version of a range's replicas,
  uint64_t split = 0;               // and of its keys
  std::vector<uint64_t> objects{};  // the highest id of a table or index that has a key here, of each database, ascending
  std::vector<std::pair<uint64_t, uint64_t>> rows{};  // tables by id, and the highest number that is a row's key
  std::vector<StoreId> written_off{};
  std::vector<std::pair<uint64_t, uint64_t>> numbers{};  // tables by id, and the first number that its sequence cannot have given
  std::vector<std::pair<StoreId, NodeId>> peers{};       // other stores that have replicas of ranges of this one, ascending

  bool operator==(const HeldIds&) const = default;
  static constexpr auto fields() {
    return FieldList<&HeldIds::range, &HeldIds::replica, &HeldIds::conf, &HeldIds::split, &HeldIds::objects, &HeldIds::rows,
                     &HeldIds::written_off, &HeldIds::numbers, &HeldIds::peers>{};
  }
};

}  // namespace ddb::proto
