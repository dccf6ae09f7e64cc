// The manifest: which parts of which runs make up the table, and the merges that are under way.
#pragma once

#include <compare>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "env/kv.hpp"
#include "runs/slice_list.hpp"

namespace ddb::runs {

struct Layer {
  uint64_t id = 0;     // higher is newer
  SliceList slices{};  // at least one

  /// The slices that overlap [start, end); an empty `end` means no bound.
  SliceList::View within(BytesView start, BytesView end) const {
    return slices.view(slices.ending_by(start), slices.starting_below(end));
  }
};

/// A merge of the layers with ids in [oldest, newest] into the layer `oldest`. On disk: fields append only.
struct Merge {
  uint64_t newest = 0;
  uint64_t oldest = 0;
  Bytes position{};  // the keys below it are done

  bool takes(uint64_t layer) const { return oldest <= layer && layer <= newest; }
  bool operator==(const Merge&) const = default;
  static constexpr auto fields() { return FieldList<&Merge::newest, &Merge::oldest, &Merge::position>{}; }
};

/// Threads share it as a constant; a Draft makes the next one.
struct Manifest {
  uint64_t generation = 0;      // above the ids of all runs that were ever published; zero: the store has no runs
  std::vector<Layer> layers{};  // newest first
  std::vector<Merge> merges{};  // newest first; no two take the same layer

  /// False if bounds and timestamps show that no layer older than `layer` has this key. Reads nothing.
  bool may_hold(BytesView key, uint64_t layer = UINT64_MAX) const;
  /// The spans in which the rows of the tree still count, in order.
  std::vector<env::KeySpan> tree_spans() const;
};

struct PieceId {
  uint64_t run = 0;
  uint32_t number = 0;

  auto operator<=>(const PieceId&) const = default;
};

/// What has to be stored to get from one manifest to another.
struct ManifestChange {
  std::vector<env::KeyValue> put_rows{};
  std::vector<Bytes> erased_rows{};
  std::vector<Bytes> freed_pieces{};  // their keys (LS5)
};
ManifestChange change_between(const Manifest& before, const Manifest& after);

/// A manifest is stored as a row for each slice, and a head row with this key, which is the lowest.
inline constexpr BytesView manifest_head_key{"\0\0\0\0\0\0\0\0", 8};
/// From the value of the head row. nullopt: it is damaged.
std::optional<uint64_t> decode_generation(BytesView head);
/// From all rows, in key order. nullopt: one is damaged or missing.
std::optional<Manifest> decode_manifest(std::span<const env::KeyValue> rows);

/// Keys of pieces sort by run, and then by number.
Bytes piece_key(PieceId piece);

}  // namespace ddb::runs
