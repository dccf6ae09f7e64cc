// ORDER BY with LIMIT.
#pragma once

#include <cstdint>
#include <vector>

#include "base/field_list.hpp"
#include "batch/chunk_buffer.hpp"

namespace ddb::batch {

/// On the wire.
struct SortKey {
  uint32_t column = 0;
  codec::Collation collation = codec::Collation::binary;  // up to decimal
  bool descending = false;
  bool nulls_last = false;  // in the output, whatever the direction

  bool operator==(const SortKey&) const = default;
  static constexpr auto fields() {
    return FieldList<&SortKey::column, &SortKey::collation, &SortKey::descending, &SortKey::nulls_last>{};
  }
};

/// Keeps the first `limit` of these rows of the chunk, and sorts them. The earlier of equal rows wins.
void keep_first_rows(const Chunk& chunk, std::span<const SortKey> keys, uint64_t limit, Rows& rows);

/// Keeps the first rows of a stable sort, so another TopN merges the results of several. The caller limits memory_bytes().
class TopN {
 public:
  TopN(size_t columns, std::vector<SortKey> order, uint64_t limit);

  void add(const Chunk& chunk);
  /// Returns the rows in order, in chunks of 1 to chunk_rows. Call it once.
  std::vector<Chunk> finish();

  size_t memory_bytes() const { return kept_.memory_bytes(); }

 private:
  Rows rows_before_cutoff(const Chunk& chunk) const;
  Chunk take_sorted();

  std::vector<SortKey> order_;
  uint64_t limit_;
  ChunkBuffer kept_;
  Chunk cutoff_;  // the last of `limit_` rows at the latest sort; empty before it
};

}  // namespace ddb::batch
