// What a store measures of itself, and what it concludes from comparing that with its peers (SK1). Append only.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "base/field_list.hpp"
#include "base/ids.hpp"

namespace ddb::proto {

/// How a store is worse than its peers. A store with several ailments reports the highest. Numbers are on the wire.
enum class Ailment : uint8_t {
  none = 0,
  slow_disk = 1,
  starved = 2,        // its thread waits for a processor
  no_timestamps = 3,  // the oracle answers its peers, but not this store
  stalled_disk = 4,   // a sync or a read does not end
  failed_disk = 5,    // a write has failed: this is the last message of the store (DG5)
  old_image = 6,      // it has lost acknowledged entries (N8). Only probes report this: peers would take the store for slow
};

constexpr const char* ailment_name(Ailment ailment) {
  switch (ailment) {
    case Ailment::none: return "none";
    case Ailment::slow_disk: return "slow_disk";
    case Ailment::starved: return "starved";
    case Ailment::no_timestamps: return "no_timestamps";
    case Ailment::stalled_disk: return "stalled_disk";
    case Ailment::failed_disk: return "failed_disk";
    case Ailment::old_image: return "old_image";
  }
  return "unknown";
}

/// The link to a store that shares a range with the reporting one. It fails in some direction, or did a few seconds ago (SK6).
struct BadLink {
  StoreId store{};
  bool is_silent = false;  // nothing arrives from there now
  bool is_cut = false;     // it fails now, and has for seconds

  bool operator==(const BadLink&) const = default;
  static constexpr auto fields() { return FieldList<&BadLink::store, &BadLink::is_silent, &BadLink::is_cut>{}; }
};

/// Sent with a store's heartbeats, three times a second. If all stores are equally slow, the figures show it and none has an ailment.
struct Vitals {
  Ailment ailment = Ailment::none;
  uint64_t ailing_ms = 0;            // how long it has had any ailment without a break
  uint64_t sync_us = 0;              // median time of a sync of the log, over the last three seconds in which it wrote
  uint64_t peer_sync_us = 0;         // what `sync_us` was compared with; zero: no peer is comparable
  uint64_t disk_wait_ms = 0;         // age of the unfinished sync, or of reads that do not end
  uint64_t logged_per_s = 0;         // bytes
  uint64_t lateness_us = 0;          // median delay of its timers that its own work does not explain
  uint64_t timestamp_wait_ms = 0;    // how long it has asked for a timestamp in vain
  uint64_t timestamp_streak_ms = 0;  // how long timestamps have kept arriving; zero: none came lately
  bool suspects_disk = false;        // asks idle peers to sync, so that it has fresh figures to compare with
  std::vector<BadLink> bad_links{};

  /// It cannot keep up with its peers, even as a follower.
  bool is_slow() const { return ailment != Ailment::none && ailment != Ailment::no_timestamps; }
  uint64_t disk_time_us() const { return std::max(sync_us, disk_wait_ms * 1000); }

  /// Null: the link works, or the two stores share no range.
  const BadLink* bad_link(StoreId store) const {
    for (const BadLink& link : bad_links) {
      if (link.store == store) return &link;
    }
    return nullptr;
  }
  bool hears(StoreId store) const {
    const BadLink* link = bad_link(store);
    return link == nullptr || !link->is_silent;
  }

  bool operator==(const Vitals&) const = default;
  static constexpr auto fields() {
    return FieldList<&Vitals::ailment, &Vitals::ailing_ms, &Vitals::sync_us, &Vitals::peer_sync_us, &Vitals::disk_wait_ms,
                     &Vitals::logged_per_s, &Vitals::lateness_us, &Vitals::timestamp_wait_ms, &Vitals::timestamp_streak_ms,
                     &Vitals::suspects_disk, &Vitals::bad_links>{};
  }
};

}  // namespace ddb::proto
