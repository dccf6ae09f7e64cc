// Indexes a store's replicas by range id and by start key, and tracks those that need processing.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "proto/meta_keys.hpp"
#include "replica/range_set.hpp"
#include "replica/range_table.hpp"
#include "replica/replica.hpp"

namespace ddb::replica {

/// At most one of a range. Those with a descriptor have no key in common (C2). Pointers are valid until remove().
class Replicas {
 public:
  using ByRange = std::map<RangeId, std::unique_ptr<Replica>>;

  void add(std::unique_ptr<Replica> replica);
  void remove(const Replica& replica);
  /// To be called once it has got a descriptor: a range never begins anywhere else, so once is enough.
  void place(const Replica& replica);

  Replica* find(RangeId range);  // null: there is none
  const Replica* find(RangeId range) const;
  /// As find(), for a caller that is about to work on the replica: among many, little of it is in the processor's cache.
  Replica* fetch(RangeId range);
  ByRange::const_iterator begin() const { return by_range_.begin(); }
  ByRange::const_iterator end() const { return by_range_.end(); }
  ByRange::const_iterator after(RangeId range) const { return by_range_.upper_bound(range); }
  size_t size() const { return by_range_.size(); }

  /// The one that has the key; null: it is elsewhere.
  const Replica* holder_of(BytesView key) const;
  /// Those that have keys of the span, in the order of their keys.
  std::vector<const Replica*> overlapping(const env::KeySpan& span) const;
  /// The one that begins where it ends; null: it is elsewhere, or there is none.
  const Replica* right_of(const Replica& replica) const;
  /// D4: what borders on that range here and came from the same split. Who leads there is for others to say.
  std::vector<proto::RangeInfo> other_halves(const proto::RangeDescriptor& half) const;

  /// Something has happened to it: whoever lives there then is to be looked at, once, before the store gives its outputs.
  void touch(RangeId range) { touched_.insert(range); }
  Replica* next_touched();  // by range; null: that was all
  /// What the next flush is to say of it may have changed. That goes without saying for what was touched.
  void note_change(RangeId range);
  /// Those of which that is so since the last call.
  RangeSet take_changed();

 private:
  const Replica* next_to(const Bytes& key) const;

  ByRange by_range_;
  RangeTable<Replica*> slots_;
  std::set<std::pair<Bytes, RangeId>> starts_;
  RangeSet touched_;
  RangeSet changed_;
  RangeId fetched_;  // last
};

}  // namespace ddb::replica
