// GROUP BY and DISTINCT, in one place or as partial results that are merged.
#pragma once

#include <vector>

#include "base/result.hpp"
#include "batch/aggregation.hpp"
#include "batch/chunk_buffer.hpp"
#include "batch/key_table.hpp"

namespace ddb::batch {

class Evaluator;

/// A partial result has the groups with their subtotals, and then the terms that have no subtotal: distinct values, and floats, whose
/// sum depends on their order (FR7). The merge adds those one by one, as if it had read the rows itself.
///
/// The caller limits memory_bytes(). After an error, which is usually decline(), the object is of no use.
class HashAggregate {
 public:
  enum class Output : uint8_t { complete, partial };

  explicit HashAggregate(Aggregation aggregation, Output output = Output::complete);
  HashAggregate(HashAggregate&&) noexcept;
  HashAggregate& operator=(HashAggregate&&) noexcept;
  ~HashAggregate();

  /// The evaluator has the program that the aggregation refers to.
  Result<void> add(Evaluator& evaluator, const Chunk& chunk, RowSpan rows);
  /// Takes a chunk of a partial result of the same aggregation. The chunks of one result must come in order, with no others between
  /// them. bad_data: it is no such chunk.
  Result<void> merge(const Chunk& partial);
  /// Returns the groups in order of first appearance, in chunks of 1 to chunk_rows. A complete result without keys always has one row.
  /// Call it once.
  Result<std::vector<Chunk>> finish();

  uint32_t groups() const { return table_.size(); }
  size_t memory_bytes() const;

 private:
  struct State;

  Result<Rows> assign_groups(const Chunk& keys);
  Result<void> check_uniform(const Chunk& values, std::span<const size_t> columns);
  Result<void> add_filtered(State& state, Evaluator& evaluator, const Chunk& chunk, RowSpan rows);
  Result<void> add_terms(State& state, Vector terms, RowSpan ids);
  Result<void> merge_groups(const Chunk& partial);
  Result<void> merge_terms(State& state, const Chunk& partial);

  Output output_;
  size_t key_count_;
  std::vector<uint32_t> expressions_;        // that all rows need: the keys, then arguments
  std::vector<uint32_t> first_expressions_;  // the arguments of `first` and `sole`
  KeyTable table_;
  std::vector<size_t> uniform_inputs_;          // BT5: the positions in expressions_ of what must be identical within a group,
  std::vector<size_t> uniform_firsts_;          // and in first_rows_
  KeyTable variants_{std::vector<Equality>{}};  // these values with their groups
  ChunkBuffer first_rows_{0};                   // of each group: the keys, then first_expressions_
  std::vector<State> states_;                   // one for each aggregate
  Rows ids_;                                    // the group of each row of the current chunk
  Rows merged_ids_;                             // the group of each group of the current partial result
};

}  // namespace ddb::batch
