// The number of voting replicas that a range should have (U21). Upkeep, ddb-split why and ddb-status all ask here.
#pragma once

#include <cstdint>
#include <vector>

#include "base/field_list.hpp"
#include "policy/placement.hpp"

namespace ddb::policy {

inline constexpr const char* replica_counts_key = "cluster/replica_counts";

/// The numbers chosen by `ddb-split replicas`. They belong to keys, not to range ids, so they outlast splits and merges.
class ReplicaCounts {
 public:
  /// Decodes a read of replica_counts_key. Nothing is chosen if the key is missing or unreadable.
  static ReplicaCounts read(const env::MetaRange& entries);
  /// The value to store under replica_counts_key.
  Bytes encode() const;

  /// Sets the number for all keys of the span. Zero removes the choice.
  void choose(const env::KeySpan& span, uint32_t voters);
  /// Returns the highest number of any key in the span. A key without a choice counts as `otherwise`.
  uint32_t highest(const env::KeySpan& span, uint32_t otherwise) const;

 private:
  /// Holds from `start` to the start of the next one.
  struct Interval {
    Bytes start;
    uint32_t voters = 0;  // zero: no choice

    static constexpr auto fields() { return FieldList<&Interval::start, &Interval::voters>{}; }
  };
  std::vector<Interval>::const_iterator find(const Bytes& key) const;

  std::vector<Interval> intervals_{Interval{}};  // by start, from the empty key; neighbours differ
};

struct WantedReplicas {
  uint32_t voters = 0;
  const char* source = "";  // for messages, such as "config/replicas"
};
/// A placement rule comes first, then a chosen number, then `setting`, the value of config/replicas.
WantedReplicas wanted_replicas(const env::KeySpan& span, const Places& places, const ReplicaCounts& counts, uint32_t setting);

}  // namespace ddb::policy
