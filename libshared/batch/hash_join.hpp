// Joins by equal keys: one side is built into a hash table, and the other probes it.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "base/result.hpp"
#include "batch/chunk_buffer.hpp"
#include "batch/key_filter.hpp"
#include "batch/key_table.hpp"

namespace ddb::batch {

enum class JoinKind : uint8_t {
  inner,
  left,
  semi,  // the left rows that have a match: EXISTS, IN
  anti,  // those that have none: NOT EXISTS
  mark,  // all left rows; in place of the right columns, one says whether there is a match: 1 or 0
};

struct JoinKey {
  uint32_t left = 0;  // a column of each side
  uint32_t right = 0;
  codec::Collation collation = codec::Collation::binary;  // up to decimal
  bool nulls_match = false;                               // IS in place of =
};

struct Join {
  JoinKind kind = JoinKind::inner;
  std::vector<JoinKey> keys{};  // none: all pairs match
  uint32_t left_columns = 0;
  uint32_t right_columns = 0;
  std::vector<uint32_t> output{};  // positions among the left columns followed by the right ones
  bool builds_left = false;
  /// As for IN and NOT IN, a NULL on either side makes the lack of a match unknown: anti drops the row, and mark gives NULL.
  /// It takes one key and no residual condition.
  bool null_aware = false;
};

/// Call build() for all chunks of one side, finish_build(), probe() for all of the other, and finish().
/// Pairs come in the order of the probing side, then of the built one; the other rows of a built left side come last.
/// The caller limits memory_bytes(), which only building raises.
class HashJoin {
 public:
  /// Keeps those of `rows` that meet the rest of the condition. `pairs` has the left columns, then the right ones.
  using Residual = std::function<Result<void>(const Chunk& pairs, Rows& rows)>;
  /// Takes at least one row, and no more than chunk_rows or the probing chunk has.
  using Sink = std::function<Result<void>(const Chunk&)>;

  explicit HashJoin(Join join, Residual residual = {});

  void build(const Chunk& chunk);
  void finish_build();

  /// True if probing rows without a match have no effect, so that a scan may leave them out.
  bool ignores_unmatched_probes() const;
  /// The values of one key on the built side. They may repeat.
  const Vector& built_keys(size_t key) const;
  /// A filter for that key's column of the probing side. nullopt: it would change the result, or be too large.
  std::optional<KeyFilter> key_filter(size_t key) const;

  /// These fail only with the errors of the residual condition and the sink, one of which is called for every chunk of pairs.
  Result<void> probe(const Chunk& chunk, const Sink& sink);
  Result<void> finish(const Sink& sink);

  size_t memory_bytes() const;

 private:
  bool returns_pairs() const { return join_.kind == JoinKind::inner || join_.kind == JoinKind::left; }
  bool pads_probing_rows() const { return join_.kind == JoinKind::left && !join_.builds_left; }
  Chunk keys_of(const Chunk& chunk, bool is_left);
  Rows key_ids(const Chunk& chunk);
  Result<void> match_pairs(const Chunk& chunk, RowSpan ids, const Sink& sink);
  Result<void> match_probing_rows(const Chunk& chunk, RowSpan ids, const Sink& sink);
  Result<void> match_built_rows(const Chunk& chunk, RowSpan ids, const Sink& sink);
  bool add_pair(uint32_t probe_row, uint32_t built_row);
  Result<void> apply_residual(const Chunk& chunk);
  Result<void> flush_pairs(const Chunk& chunk, const Sink& sink);
  Chunk gather_pairs(const Chunk& chunk, RowSpan columns) const;
  Result<void> emit_left_rows(const Chunk& left, uint32_t begin, uint32_t end, const Sink& sink) const;

  Join join_;
  Residual residual_;
  KeyTable table_;
  ChunkBuffer building_;
  Chunk built_;
  Rows heads_;                    // by the id of a key: its first built row
  Rows next_;                     // by built row: the next with the same key, or no_row. While building: the id of its key
  std::vector<uint8_t> matched_;  // by left row, of built_ or of the probing chunk
  Rows probe_rows_;               // with built_rows_: pending pairs with equal keys, or with no_row for NULLs
  Rows built_rows_;
  bool right_has_rows_ = false;  // these two only if null_aware
  bool right_has_null_ = false;
};

}  // namespace ddb::batch
