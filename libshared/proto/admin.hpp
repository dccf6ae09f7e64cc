// What tools ask of a process itself rather than of a range. Append only: order is a wire number.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/field_list.hpp"
#include "proto/changed_ranges.hpp"
#include "proto/figures.hpp"
#include "proto/probe.hpp"
#include "proto/range.hpp"
#include "proto/space.hpp"

namespace ddb::proto {

/// What a store has of these ranges, and of whichever hold these keys. Neither is named: of all.
struct NodeStatusRequest {
  std::vector<RangeId> ranges;
  std::vector<Bytes> keys;

  bool operator==(const NodeStatusRequest&) const = default;
  static constexpr auto fields() { return FieldList<&NodeStatusRequest::ranges, &NodeStatusRequest::keys>{}; }
};

/// The comparison of a range's replicas (H1), as its log tells.
struct Health {
  LogIndex check;                 // the last one's entry; zero: there was none
  bool concluded = false;         // it has a verdict
  Timestamp checked_at;           // when it began, in oracle time
  std::vector<ReplicaId> silent;  // did not answer it
  std::vector<ReplicaId> damaged;
  bool stopped = false;           // replicas differ and no majority agrees: nobody is served

  bool operator==(const Health&) const = default;
  static constexpr auto fields() {
    return FieldList<&Health::check, &Health::concluded, &Health::checked_at, &Health::silent, &Health::damaged,
                     &Health::stopped>{};
  }
};

/// Begins a check of those of the ranges that the node leads; none named: of all. CheckReply.
struct CheckRequest {
  std::vector<RangeId> ranges;

  bool operator==(const CheckRequest&) const = default;
  static constexpr auto fields() { return FieldList<&CheckRequest::ranges>{}; }
};

struct CheckReply {
  uint64_t begun = 0;  // or under way already

  bool operator==(const CheckReply&) const = default;
  static constexpr auto fields() { return FieldList<&CheckReply::begun>{}; }
};

struct ReplicaStatus {
  RangeDescriptor descriptor;
  ReplicaId replica;
  ReplicaId leader;  // zero: unknown
  uint8_t role = 0;  // raft::Role
  Term term;
  LogIndex commit;
  LogIndex applied;
  LogIndex last;
  LogIndex base;
  uint64_t hash = 0;  // commutative hash of row changes (H1); equal on all replicas at equal applied
  uint64_t rows = 0;   // live; an estimate once the range has split
  uint64_t bytes = 0;  // of keys and values as stored, all versions; the same
  uint64_t requests_per_1000s = 0;  // that clients sent to this replica lately
  uint64_t versions = 0;  // of rows, stored; an estimate as rows are
  Timestamp threshold;    // reads below it are refused (F3)
  Health health;
  std::optional<Frozen> frozen;
  bool holds_freeze = false;  // durably, and as committed: no crash of the store undoes that (M2)
  Term last_term;          // of the entry at `last`
  bool installing = false; // its rows are on their way, in a snapshot

  bool operator==(const ReplicaStatus&) const = default;
  static constexpr auto fields() {
    return FieldList<&ReplicaStatus::descriptor, &ReplicaStatus::replica, &ReplicaStatus::leader, &ReplicaStatus::role,
                     &ReplicaStatus::term, &ReplicaStatus::commit, &ReplicaStatus::applied, &ReplicaStatus::last,
                     &ReplicaStatus::base, &ReplicaStatus::hash, &ReplicaStatus::rows, &ReplicaStatus::bytes,
                     &ReplicaStatus::requests_per_1000s, &ReplicaStatus::versions, &ReplicaStatus::threshold,
                     &ReplicaStatus::health, &ReplicaStatus::frozen, &ReplicaStatus::holds_freeze, &ReplicaStatus::last_term,
                     &ReplicaStatus::installing>{};
  }
};

struct NodeStatusReply {
  uint64_t cluster = 0;
  NodeId node;
  StoreId store;
  Incarnation incarnation;
  std::vector<ReplicaStatus> replicas;  // those asked for
  uint64_t replica_count = 0;           // that live there, asked for or not
  bool full = false;                    // its disk is: it takes no client's writes, and no more replicas
  std::string version{};                // of its program; empty: an earlier release
  uint64_t wall_millis = 0;             // Unix time by its machine's clock; zero: the same
  Vitals vitals{};

  bool operator==(const NodeStatusReply&) const = default;
  static constexpr auto fields() {
    return FieldList<&NodeStatusReply::cluster, &NodeStatusReply::node, &NodeStatusReply::store, &NodeStatusReply::incarnation,
                     &NodeStatusReply::replicas, &NodeStatusReply::replica_count, &NodeStatusReply::full,
                     &NodeStatusReply::version, &NodeStatusReply::wall_millis, &NodeStatusReply::vitals>{};
  }
};

/// What has happened to a node or an oracle in the last `age_ms`. EventsReply.
struct EventsRequest {
  uint64_t age_ms = 0;

  bool operator==(const EventsRequest&) const = default;
  static constexpr auto fields() { return FieldList<&EventsRequest::age_ms>{}; }
};

struct Event {
  uint64_t millis = 0;  // Unix time by its machine's clock
  bool trouble = false;
  std::string line;  // "event=NAME key=value ...", as in the log

  bool operator==(const Event&) const = default;
  static constexpr auto fields() { return FieldList<&Event::millis, &Event::trouble, &Event::line>{}; }
};

struct EventsReply {
  std::vector<Event> events;   // oldest first
  uint64_t wall_millis = 0;    // now, by the same clock
  bool lacks_earlier = false;  // there were too many to keep all that are asked for

  bool operator==(const EventsReply&) const = default;
  static constexpr auto fields() { return FieldList<&EventsReply::events, &EventsReply::wall_millis, &EventsReply::lacks_earlier>{}; }
};

/// Which of a store's replicas have row locks (K5). Wakes none. LockedRangesReply.
struct LockedRangesRequest {
  bool awaited = false;  // as in ListLocksRequest

  bool operator==(const LockedRangesRequest&) const = default;
  static constexpr auto fields() { return FieldList<&LockedRangesRequest::awaited>{}; }
};

struct LockedRangesReply {
  std::vector<env::KeySpan> spans;

  bool operator==(const LockedRangesReply&) const = default;
  static constexpr auto fields() { return FieldList<&LockedRangesReply::spans>{}; }
};

/// A process that does not know a request, being older, answers bad_data.
using AdminRequest = std::variant<NodeStatusRequest, CheckRequest, FiguresRequest, CutsRequest, EventsRequest, SpaceRequest, ShrinkRequest, ProbeRequest,
                                  ChangedRangesRequest, LockedRangesRequest>;
using AdminReply = std::variant<Error, NodeStatusReply, CheckReply, FiguresReply, CutsReply, EventsReply, SpaceReply, ShrinkReply, ProbeReply,
                                ChangedRangesReply, LockedRangesReply>;

}  // namespace ddb::proto
