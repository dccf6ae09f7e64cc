// What is left of ranges whose quorum is lost for ever (N4): the oracle decides, in its metadata, and stores obey.
//
//   written_off/<store>           NodeInfo of a store that is never let in again
//   recovered/<range>             GoAlone: the last decision about the range, made by compare-and-set
//   go_alone/<store>/<range>      the same, until that store has done so
// Ids are 20 decimal digits. A store is given what concerns it with its lease (D5).
#pragma once

#include <string>

#include "base/field_list.hpp"
#include "proto/meta_keys.hpp"

namespace ddb::proto {

inline constexpr const char* written_off_prefix = "written_off/";
inline constexpr const char* former_cluster_prefix = "cluster/former/";  // then an id that this cluster had before its oracle was recovered (N5)
inline constexpr const char* recovered_prefix = "recovered/";
inline constexpr const char* go_alone_prefix = "go_alone/";

inline std::string written_off_key(StoreId store) { return written_off_prefix + meta_id(store.value); }
inline std::string recovered_key(RangeId range) { return recovered_prefix + meta_id(range.value); }
inline std::string go_alone_keys(StoreId store) { return go_alone_prefix + meta_id(store.value) + "/"; }

/// One replica goes on, as the only one of its range, with all that its log holds. Where there is a split or merge in that which
/// nobody knew of, it only applies it, and waits for another order.
struct GoAlone {
  RangeId range;
  ReplicaId was;      // which replica
  StoreId store;      // where it is
  ReplicaId as;       // what it is from then on: above any id that the range can have given
  uint64_t conf = 0;  // the range's conf version from then on: above any that it can have had
  uint64_t seen = 0;  // the split version that the replica is taken to have when all of its log is applied
  uint64_t split = 0;  // and from then on: above that of any range
  Bytes end;  // another range, which goes on as well, has the keys from here on; empty: it keeps all it has

  bool operator==(const GoAlone&) const = default;
  static constexpr auto fields() {
    return FieldList<&GoAlone::range, &GoAlone::was, &GoAlone::store, &GoAlone::as, &GoAlone::conf, &GoAlone::seen,
                     &GoAlone::split, &GoAlone::end>{};
  }
};

inline std::string go_alone_key(const GoAlone& order) { return go_alone_keys(order.store) + meta_id(order.range.value); }

}  // namespace ddb::proto
