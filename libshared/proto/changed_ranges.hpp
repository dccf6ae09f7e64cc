// Asks a store which of its replicas have changed (J38). On the wire: append fields only.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/field_list.hpp"
#include "base/ids.hpp"
#include "env/kv.hpp"

namespace ddb::proto {

/// About the versions in (since, until] of the replicas that overlap `span`. Wakes none of them. ChangedRangesReply.
struct ChangedRangesRequest {
  env::KeySpan span;
  Timestamp since;
  Timestamp until;
  uint64_t spans_hash = 0;  // of the spans that the sender has from an earlier reply; zero: none

  bool operator==(const ChangedRangesRequest&) const = default;
  static constexpr auto fields() {
    return FieldList<&ChangedRangesRequest::span, &ChangedRangesRequest::since, &ChangedRangesRequest::until,
                     &ChangedRangesRequest::spans_hash>{};
  }
};

/// Only `unchanged` is a promise. The others tell whether it is worth asking again.
enum class RangeChange : uint8_t {
  unknown = 0,    // the replica does not remember that far back, or is damaged
  behind = 1,     // nothing has changed so far, but `until` is not closed yet
  changed = 2,    // it has a later version than `since`, or a lock
  unchanged = 3,  // it has no version of that time, and never will
};

struct ChangedRangesReply {
  /// The answer of consecutive replicas.
  struct Run {
    RangeChange change = RangeChange::unknown;
    uint32_t count = 0;

    bool operator==(const Run&) const = default;
    static constexpr auto fields() { return FieldList<&Run::change, &Run::count>{}; }
  };

  Timestamp since;  // these two as in the request
  Timestamp until;
  uint64_t spans_hash = 0;
  std::optional<std::vector<env::KeySpan>> spans{};  // of the replicas, ascending; nullopt: the request has named their hash
  std::vector<Run> runs{};

  bool operator==(const ChangedRangesReply&) const = default;
  static constexpr auto fields() {
    return FieldList<&ChangedRangesReply::since, &ChangedRangesReply::until, &ChangedRangesReply::spans_hash,
                     &ChangedRangesReply::spans, &ChangedRangesReply::runs>{};
  }
};

}  // namespace ddb::proto
