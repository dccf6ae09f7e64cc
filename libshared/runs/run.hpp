// A run: an immutable string of frames, which is stored in pieces of equal size.
//
//   its blocks, their index, the parts of its filter, zeros up to the end of a piece
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/field_list.hpp"

namespace ddb::runs {

/// Describes a run. On disk: fields append only.
struct Run {
  uint64_t id = 0;  // zero: no run, but the tree that the store had before its runs
  uint32_t piece_bytes = 0;
  uint32_t blocks = 0;
  uint32_t data_bytes = 0;   // of the blocks' frames
  uint32_t index_bytes = 0;  // of its frame
  uint32_t filter_parts = 0;
  uint32_t filter_bytes = 0;  // of each part's frame
  uint64_t entries = 0;
  uint64_t tombstones = 0;       // among the entries
  uint64_t raw_bytes = 0;        // of keys and values
  uint64_t oldest = 0;           // timestamp of an entry
  uint64_t newest = UINT64_MAX;  // timestamp of an entry

  bool is_tree() const { return id == 0; }
  bool may_have_times(uint64_t from, uint64_t through) const { return oldest <= through && from <= newest; }
  uint64_t filter_offset(uint32_t part) const { return uint64_t{data_bytes} + index_bytes + uint64_t{part} * filter_bytes; }
  /// The number of pieces that the first `bytes` touch.
  uint32_t pieces_of(uint64_t bytes) const { return static_cast<uint32_t>((bytes + piece_bytes - 1) / piece_bytes); }
  uint32_t pieces() const { return pieces_of(filter_offset(filter_parts)); }

  static constexpr auto fields() {
    return FieldList<&Run::id, &Run::piece_bytes, &Run::blocks, &Run::data_bytes, &Run::index_bytes, &Run::filter_parts,
                     &Run::filter_bytes, &Run::entries, &Run::tombstones, &Run::raw_bytes, &Run::oldest, &Run::newest>{};
  }
};

/// How new runs are made, in bytes. Readers depend on none of these.
struct Sizes {
  uint32_t block = 8 << 10;           // of keys and values
  uint32_t piece = (256 << 10) - 16;  // with LMDB's header, whole pages
  uint32_t run = 16 * piece;          // as stored; a long row may exceed it

  /// Of keys and values in a run. It bounds the time that a run takes to write.
  size_t raw() const { return size_t{6} * run; }
};

}  // namespace ddb::runs
