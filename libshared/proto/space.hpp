// What a node tells of the space that its store takes, and how it is told to shrink the store. Append only.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "base/field_list.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"
#include "env/kv.hpp"

namespace ddb::proto {

/// The rows of one table, or the entries of one index. Bytes are those of keys and values as they are stored, in one replica.
struct PartSpace {
  uint64_t table = 0;
  uint64_t index = 0;  // as in its keys: sql::Table::rows, or the id of an index
  uint64_t rows = 0;   // live
  uint64_t live_bytes = 0;
  uint64_t old_versions = 0;  // replaced or deleted, and the tombstones that say so
  uint64_t old_bytes = 0;

  bool operator==(const PartSpace&) const = default;
  static constexpr auto fields() {
    return FieldList<&PartSpace::table, &PartSpace::index, &PartSpace::rows, &PartSpace::live_bytes, &PartSpace::old_versions,
                     &PartSpace::old_bytes>{};
  }
};

struct RangeSpace {
  RangeId range;
  env::KeySpan span;  // the part of the range that was asked for
  std::vector<PartSpace> parts;

  bool operator==(const RangeSpace&) const = default;
  static constexpr auto fields() { return FieldList<&RangeSpace::range, &RangeSpace::span, &RangeSpace::parts>{}; }
};

/// A node's files, in bytes of disk.
struct StoreSpace {
  uint64_t state = 0;     // the files in DIR/state
  uint64_t packed = 0;    // about what these would take after a shrink
  uint64_t reusable = 0;  // of `state`: free pages
  uint64_t log = 0;       // with its spare segments
  uint64_t reserve = 0;
  uint64_t other = 0;        // snapshots, the image of a flush, the copy that a shrink makes
  uint64_t disk_free = 0;    // as df has it
  uint64_t shrink_room = 0;  // free disk that a shrink needs; `reusable` counts as such

  uint64_t files() const { return state + log + reserve + other; }
  bool operator==(const StoreSpace&) const = default;
  static constexpr auto fields() {
    return FieldList<&StoreSpace::state, &StoreSpace::packed, &StoreSpace::reusable, &StoreSpace::log, &StoreSpace::reserve,
                     &StoreSpace::other, &StoreSpace::disk_free, &StoreSpace::shrink_room>{};
  }
};

/// Estimates from samples, for the ranges that the node leads. No spans: only the figures of the store.
struct SpaceRequest {
  std::vector<env::KeySpan> spans;
  bool follows = false;  // also for ranges that it does not lead
  bool quick = false;    // smaller samples, and no figures of the store

  bool operator==(const SpaceRequest&) const = default;
  static constexpr auto fields() { return FieldList<&SpaceRequest::spans, &SpaceRequest::follows, &SpaceRequest::quick>{}; }
};

struct SpaceReply {
  StoreId store;
  StoreSpace files;
  std::vector<RangeSpace> ranges;

  bool operator==(const SpaceReply&) const = default;
  static constexpr auto fields() { return FieldList<&SpaceReply::store, &SpaceReply::files, &SpaceReply::ranges>{}; }
};

/// Asks how far a shrink is (A12).
struct ShrinkRequest {
  StoreId begin{};       // this store is to begin one, unless one is under way; zero: none
  bool collect = false;  // the store is to look at once for old versions that may go

  bool operator==(const ShrinkRequest&) const = default;
  static constexpr auto fields() { return FieldList<&ShrinkRequest::begin, &ShrinkRequest::collect>{}; }
};

/// Of the last shrink since the node's start.
struct ShrinkReply {
  StoreId store;
  Incarnation incarnation;
  bool is_running = false;
  uint32_t percent = 0;          // of the rows, copied
  std::optional<Error> failure;  // why it was given up; the store is as it was
  bool is_collecting = false;    // it removes old versions

  bool operator==(const ShrinkReply&) const = default;
  static constexpr auto fields() {
    return FieldList<&ShrinkReply::store, &ShrinkReply::incarnation, &ShrinkReply::is_running, &ShrinkReply::percent,
                     &ShrinkReply::failure, &ShrinkReply::is_collecting>{};
  }
};

}  // namespace ddb::proto
