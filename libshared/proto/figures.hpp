// The statistics of ranges that a store reports to upkeep. Append only.
//
// Ranges are cut, merged and moved by what is said here, and by nothing else.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/field_list.hpp"
#include "proto/range.hpp"
#include "proto/resources.hpp"
#include "proto/vitals.hpp"

namespace ddb::proto {

/// What one replica has done in ten seconds.
struct LoadStep {
  uint64_t requests = 0;
  uint64_t rows = 0;       // read and written
  uint64_t bytes_in = 0;   // of requests
  uint64_t bytes_out = 0;  // of answers
  uint64_t core_us = 0;
  uint64_t past = 0;  // of the requests: reads of the past, which any replica can answer

  bool operator==(const LoadStep&) const = default;
  static constexpr auto fields() {
    return FieldList<&LoadStep::requests, &LoadStep::rows, &LoadStep::bytes_in, &LoadStep::bytes_out, &LoadStep::core_us,
                     &LoadStep::past>{};
  }
};

/// What a range may have and do before it is cut; the last three a second.
struct LoadLimits {
  uint64_t size = uint64_t{64} << 20;  // bytes
  uint64_t requests = 10'000;
  uint64_t core_us = 800'000;
  uint64_t network = 1'000'000'000;  // bytes in and out

  bool operator==(const LoadLimits&) const = default;
  static constexpr auto fields() {
    return FieldList<&LoadLimits::size, &LoadLimits::requests, &LoadLimits::core_us, &LoadLimits::network>{};
  }
};

/// The rows that one request has touched, by their keys; one that has touched none says the key it asked for.
struct TouchedRows {
  Bytes first;
  Bytes last;
  Bytes drawn;  // one of them, by chance
  bool writes = false;

  bool operator==(const TouchedRows&) const = default;
  static constexpr auto fields() {
    return FieldList<&TouchedRows::first, &TouchedRows::last, &TouchedRows::drawn, &TouchedRows::writes>{};
  }
};

struct RangeFigures {
  RangeDescriptor descriptor;
  ReplicaId replica;
  ReplicaId leader;                  // zero: unknown
  uint64_t rows = 0;                 // live; an estimate once the range has split, as bytes are
  uint64_t bytes = 0;                // of keys and values as stored, all versions
  std::vector<LoadStep> steps;       // newest first, complete ones, 30 at most; none from before the range's last change
  std::vector<TouchedRows> sample;   // 200 at most, where there is load worth a word
  uint64_t inserted = 0;             // new rows in the last minute,
  uint64_t appended = 0;             // and those of them behind the highest key that there had been ten seconds before
  uint64_t requests_per_1000s = 0;   // lately: of the last ten seconds or so, as of now
  uint32_t refused_percent = 0;      // of new work, for its node has too much to do (U11)
  uint32_t ahead_ms = 0;             // E1; zero: only its leader tells the present
  uint32_t ahead_per_1000 = 0;       // of the last ten minutes or so, in which other replicas told it as well (E4)
  uint64_t joint = 0;                // prepares in the last minute whose anchors are in other ranges (U16),
  std::vector<Bytes> anchors{};      // and the last 32 of these, or their beginnings
  std::vector<ReplicaId> damaged{};  // H1; empty if this replica is damaged too, or the range has stopped

  bool operator==(const RangeFigures&) const = default;
  static constexpr auto fields() {
    return FieldList<&RangeFigures::descriptor, &RangeFigures::replica, &RangeFigures::leader, &RangeFigures::rows,
                     &RangeFigures::bytes, &RangeFigures::steps, &RangeFigures::sample, &RangeFigures::inserted,
                     &RangeFigures::appended, &RangeFigures::requests_per_1000s, &RangeFigures::refused_percent,
                     &RangeFigures::ahead_ms, &RangeFigures::ahead_per_1000, &RangeFigures::joint, &RangeFigures::anchors,
                     &RangeFigures::damaged>{};
  }
};

/// Of these ranges; none named: of all, or of those worth a word. These are, as far as the store leads them or nobody does: those
/// above half of a limit, the fullest first; the hundred with most requests; those with a replica on a store named; some that would be
/// far below all limits if they were one with their right neighbour; and a hundred others, in turn. A thousand of each at most.
struct FiguresRequest {
  std::vector<RangeId> ranges;
  bool all = false;
  std::optional<LoadLimits> limits{};  // from here on, for whoever asks; a store begins with those above
  std::vector<StoreId> stores{};
  uint64_t all_up_to = 0;  // of all where a store has no more than so many

  bool operator==(const FiguresRequest&) const = default;
  static constexpr auto fields() {
    return FieldList<&FiguresRequest::ranges, &FiguresRequest::all, &FiguresRequest::limits, &FiguresRequest::stores,
                     &FiguresRequest::all_up_to>{};
  }
};

struct FiguresReply {
  NodeId node;
  StoreId store;
  uint64_t replicas = 0;  // that live there, told or not
  uint64_t leaders = 0;   // of them
  uint64_t bytes = 0;     // of all of them
  uint64_t disk_size = 0;
  uint64_t disk_free = 0;
  bool full = false;
  std::vector<LoadStep> steps;  // sums of all replicas' own, newest first
  std::vector<RangeFigures> ranges;
  uint64_t unmeasured = 0;  // of those led, whose figures go back less than a minute
  // As df has them; zero from an earlier release. disk_free is what the store can still write, besides its reserve.
  uint64_t disk_used = 0;
  uint64_t disk_available = 0;
  uint64_t disk_reusable = 0;            // of disk_used: free pages in the store's file
  std::optional<Resources> resources{};  // nullopt: an earlier release
  Vitals vitals{};

  bool operator==(const FiguresReply&) const = default;
  static constexpr auto fields() {
    return FieldList<&FiguresReply::node, &FiguresReply::store, &FiguresReply::replicas, &FiguresReply::leaders,
                     &FiguresReply::bytes, &FiguresReply::disk_size, &FiguresReply::disk_free, &FiguresReply::full,
                     &FiguresReply::steps, &FiguresReply::ranges, &FiguresReply::unmeasured, &FiguresReply::disk_used,
                     &FiguresReply::disk_available, &FiguresReply::disk_reusable, &FiguresReply::resources,
                     &FiguresReply::vitals>{};
  }
};

/// Keys that cut a range into pieces of about as many bytes each. The store looks at its rows for that a millisecond at a time.
struct CutsRequest {
  RangeId range;
  uint32_t pieces = 2;

  bool operator==(const CutsRequest&) const = default;
  static constexpr auto fields() { return FieldList<&CutsRequest::range, &CutsRequest::pieces>{}; }
};

struct CutsReply {
  std::vector<Bytes> keys;  // in order, each of a row; fewer than asked for where there are not as many rows

  bool operator==(const CutsReply&) const = default;
  static constexpr auto fields() { return FieldList<&CutsReply::keys>{}; }
};

}  // namespace ddb::proto
