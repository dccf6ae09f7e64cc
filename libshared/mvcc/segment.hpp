// The decoded columns of a few thousand neighbouring rows. README.md explains when they are valid.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "base/ids.hpp"
#include "batch/row_decoder.hpp"
#include "env/kv.hpp"

namespace ddb::mvcc {

/// Ascending keys in one buffer.
class KeyList {
 public:
  void add(BytesView key);
  /// Appends the keys [first, last) of another list.
  void add(const KeyList& other, uint32_t first, uint32_t last);
  void shrink_to_fit();

  uint32_t size() const { return static_cast<uint32_t>(offsets_.size() - 1); }
  BytesView operator[](uint32_t row) const { return {bytes_.data() + offsets_[row], offsets_[row + 1] - offsets_[row]}; }
  /// Returns the number of keys below `key`.
  uint32_t lower_bound(BytesView key) const;
  size_t memory_bytes() const { return bytes_.capacity() + offsets_.capacity() * sizeof(uint32_t); }

 private:
  Bytes bytes_;
  std::vector<uint32_t> offsets_{0};
};

/// All keys here are encoded (key.hpp). Copies share the keys and values of the rows.
struct Segment {
  /// What the segment has for this key, a row or none, is only valid for reads at or above `since`.
  struct Change {
    Bytes key;
    Timestamp since;
  };
  /// As Change::since: no read can rely on it.
  static constexpr Timestamp dirty{UINT64_MAX};

  env::KeySpan span{};            // with an end
  Timestamp since{};              // serves no read below this (CC2)
  std::vector<Change> changes{};  // ascending
  std::shared_ptr<const KeyList> keys{};
  std::vector<batch::ColumnSource> sources{};
  batch::Chunk chunk{};  // a row for each key, a column for each source
  /// What reading it has cost, including patches: 1 for each key, live or not, and 1 for every 512 bytes of a row.
  uint32_t work = 0;

  /// Returns by how much memory_bytes() has grown.
  size_t mark_dirty(BytesView key);
  size_t memory_bytes() const;

  /// Replaces the rows of the `changed` keys by `rows`, whose keys are `live`, a subset of these. Unchanged columns stay shared.
  void replace_rows(const KeyList& changed, const KeyList& live, const batch::Chunk& rows);
};

}  // namespace ddb::mvcc
