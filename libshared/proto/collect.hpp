// How stores, readers and schema changes agree on what may be collected, through the oracle's log (F3, H2, H3).
//
//   metadata key              value
//   config/collect_age        how long what was overwritten is kept, in seconds, as text
//   collect/allowed           the highest threshold that all keys may have, as text: it only rises
//   collect/by_key            Thresholds, while some keys may have a higher one (F16): written with `allowed`, and they only rise
//   collect/guard             the last timestamp protected: it changes with every protection
//   collect/reader/<lease>    the lowest timestamp that somebody reads at, as text; under his lease, and gone with it
//   collect/reader/<name>     the same without a lease, of a backup or a feed that will go on from there: a hold (J5)
//   collect/scope/<either>    Thresholds: the keys that this reader protects. All, unless both were written at the same revision
//   collect/keep/<name>       when that hold was renewed, and when it ends: two timestamps, as text
//   collect/dropped/<key>     env::Dropped: written by the schema change, cleared by the leaders of its ranges
//
// Who protects compares `allowed` and changes `guard`; who raises `allowed` compares `guard`. So of two at the same time
// one is told to look again, and either the protection stands and nobody collects above it, or it is refused.
#pragma once

#include <optional>

#include "env/clock.hpp"
#include "env/dropped.hpp"
#include "proto/oracle.hpp"
#include "proto/thresholds.hpp"

namespace ddb::proto {

inline constexpr const char* config_collect_age = "config/collect_age";
inline constexpr const char* collect_prefix = "collect/";

/// Long enough for everybody to ask for protection in time; what the setting says below that counts as this.
constexpr Duration collect_age_min = std::chrono::seconds{5};

/// H1: how long after its last check a range is checked again, in seconds, as text; 0: never by itself.
inline constexpr const char* config_check_interval = "config/check_interval";
inline constexpr Duration check_interval_min = std::chrono::seconds{10};
std::optional<Duration> read_check_interval(const env::MetaRange& range);

/// The setting; nullopt: it is not there, or says nothing sensible.
std::optional<Duration> read_collect_age(const env::MetaRange& range);

struct DroppedEntry {
  Bytes key;  // in the metadata
  Revision seen;
  env::Dropped what;
};

struct Hold {
  Bytes name;
  Revision seen;
  Timestamp renewed;
  Timestamp until;
};

/// What stands under collect_prefix, at one revision.
struct CollectState {
  Timestamp allowed;
  Timestamp lowest_reader{UINT64_MAX};  // that is protected, of any key
  Revision allowed_seen;
  Revision guard_seen;
  std::vector<DroppedEntry> dropped;
  std::vector<Hold> holds{};
  Thresholds by_key{};  // what is allowed for each key: at least `allowed`
  std::vector<Thresholds> protections{};

  /// The lowest timestamp that a reader of this database can still protect; nullopt: of all.
  Timestamp allowed_in(std::optional<uint64_t> database) const;
};

/// F16: what a reader at `ts` protects: its database and the keys that all databases share; nullopt: all keys.
Thresholds protection_of(std::optional<uint64_t> database, Timestamp ts);

/// bad_data: something there cannot be read; nothing may be collected then, nor protected.
Result<CollectState> read_collect_state(const env::MetaRange& range);

/// Raises what is allowed for each key to `to`, or to its lowest reader; nullopt: it is there already.
struct Raise {
  Thresholds to;
  MetaTxnRequest request;
};
std::optional<Raise> raise_allowed(const CollectState& state, Timestamp to);

/// Keeps all thresholds at or below `protection`, under `lease`, in place of what it protected; nullopt: refused, ranges may have
/// collected above it.
std::optional<MetaTxnRequest> protect_reader(const CollectState& state, const Thresholds& protection, LeaseId lease);

/// J5: the same under a name, which is no number, from `now` for so long, whatever becomes of the process.
std::optional<MetaTxnRequest> place_hold(const CollectState& state, BytesView name, Timestamp ts, Timestamp now, Duration time,
                                         std::optional<uint64_t> database = {});
MetaTxnRequest release_hold(BytesView name);
/// Releases those whose time is up, unless they are renewed meanwhile. `short_of_room`: and the one that was not renewed for longest, if
/// that is more than a minute (J6).
std::vector<MetaTxnRequest> end_holds(const CollectState& state, Timestamp now, bool short_of_room);
/// CK5: moves a hold's times forward, unless it is renewed meanwhile.
MetaTxnRequest postpone_hold(const Hold& hold, Duration by);
/// CK4: whether this is a request of raise_allowed() or end_holds().
bool gives_up_by_age(const MetaTxnRequest& request);

/// The lowest schema version that a living gateway is at, `otherwise` where there is none. Zero: one cannot be read.
uint64_t lowest_gateway(const env::MetaRange& gateways, uint64_t otherwise);

/// `entry`, as it becomes: without what is `cleared`, and gone with its last span; at `now` out of everybody's use, unless
/// it was before, and if all gateways are at `lowest_gateway`. nullopt: it stays as it is.
std::optional<MetaTxnRequest> update_dropped(const DroppedEntry& entry, const std::vector<env::KeySpan>& cleared,
                                             uint64_t lowest_gateway, Timestamp now);

}  // namespace ddb::proto
