// What a client knows of ranges, replicas and nodes: hints, corrected by whoever knows better.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "proto/meta_keys.hpp"
#include "txn/ranges.hpp"

namespace ddb::txn {

/// No two of its routes overlap; gaps are what is not known. Which of two descriptors is newer: D1, D4.
/// What is known of a range may be out of date for some keys only: then it is in several routes, and each has the epoch
/// that it is from, so that whoever is asked by an old one says who has those keys now.
class RangeMap : public Ranges {
 public:
  struct Route {
    proto::RangeDescriptor descriptor;  // its span: of these keys
    ReplicaId leader;       // zero: unknown
    Term term;              // that `leader` was reported for; zero: told by a redirect
    size_t next_guess = 0;  // which replica to ask while the leader is unknown
    bool ahead = false;     // any replica told the present when one was last asked (E1)
  };

  /// The range that holds `key`; null: not known. Valid until the map changes.
  const Route* find(BytesView key) const;
  /// The range that holds the keys just below `end` (empty: the highest).
  const Route* find_below(BytesView end) const;
  env::KeySpan range_of(BytesView key) const override;
  bool reads_near(BytesView key) const override;

  /// As the metadata has it. Ignored where something newer is known.
  void learn(const proto::RangeInfo& info);
  void learn(const proto::NodeInfo& node);
  /// As a replica has it: its word on who leads is newer than any report.
  void learn(const proto::Redirect& redirect, RangeId asked);
  /// As an answer says; or none of its replicas could tell but the leader.
  void learn_ahead(RangeId range, bool ahead);
  /// A range or node that is no longer in the metadata.
  void forget(RangeId range);
  void forget(NodeId node);
  void clear();

  /// `replica` did not answer, or knew no leader: ask the next one, until someone names a leader.
  void suspect(RangeId range, ReplicaId replica);

  /// Whom to ask: the leader, then guesses; each replica once. Empty: there is none.
  static std::vector<proto::ReplicaInfo> targets(const Route& route);
  /// host:port; null: not known. Valid until the map changes.
  const std::string* address(NodeId node) const;
  const std::map<NodeId, std::string>& addresses() const { return addresses_; }
  /// As it says itself, "region=eu,zone=a"; empty: unknown.
  std::string locality(NodeId node) const;

  std::vector<Route> routes() const;  // by key

 private:
  using Routes = std::map<Bytes, Route, std::less<>>;  // by start key

  const Route* newest(RangeId range) const;
  template <class Change>
  void for_each_of(RangeId range, Change change);
  std::pair<Routes::iterator, Routes::iterator> within(const env::KeySpan& span);
  void put(Route route);
  void carve(const env::KeySpan& span);
  void admit(const proto::RangeDescriptor& descriptor);

  Routes routes_;
  std::set<std::pair<RangeId, Bytes>> starts_;  // where in `routes_` a range is
  std::map<NodeId, std::string> addresses_;
  std::map<NodeId, std::string> localities_;  // of those that have one
};

}  // namespace ddb::txn
