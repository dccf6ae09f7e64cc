// What must hold of every group at every moment, whatever the faults.
#pragma once

#include <map>

#include "replica/store.hpp"
#include "world.hpp"

namespace sim {

/// Watches all replicas of one cluster (or of the oracle): one leader per term, no lease beside a later leader, logs agree where they are
/// applied, states agree at equal applied index, replicas of a store share no key, no id of a range and no version of its replicas is given
/// twice.
class Observer {
 public:
  Observer(World& world, const char* name) : world_{world}, name_{name} {}

  /// After each turn of a store.
  void look(ddb::StoreId store, const ddb::replica::Store& core);
  /// What was true before may have been lost (N4).
  void forget();

 private:
  using Place = std::pair<ddb::RangeId, ddb::LogIndex>;
  struct Seen {
    ddb::ReplicaId replica;
    ddb::LogIndex applied;
    ddb::Incarnation incarnation;
    ddb::proto::Epoch epoch{};
  };

  void look_at(ddb::StoreId store, ddb::Incarnation incarnation, const ddb::replica::Replica& replica);
  void check_leader(ddb::StoreId store, const ddb::replica::Replica& replica);
  void check_spans(const std::vector<ddb::proto::ReplicaStatus>& replicas);
  void check_descriptor(const ddb::proto::RangeDescriptor& range);
  void check_entry(const ddb::replica::Replica& replica, ddb::LogIndex index);

  World& world_;
  const std::string name_;
  std::map<std::pair<ddb::RangeId, ddb::Term>, ddb::StoreId> leaders_;
  std::map<Place, std::pair<ddb::Term, uint32_t>> entries_;  // term and checksum of what was applied there
  std::map<Place, uint64_t> hashes_;
  std::map<std::tuple<ddb::RangeId, uint64_t, uint64_t>, ddb::Bytes> descriptors_;  // by versions of replicas and of keys
  std::map<std::pair<ddb::StoreId, ddb::RangeId>, Seen> seen_;
};

}  // namespace sim
