// Applies a Selection to a chunk of stored rows, by the kernels and operators.
#pragma once

#include <optional>
#include <vector>

#include "batch/aggregation.hpp"
#include "batch/evaluator.hpp"
#include "batch/row_decoder.hpp"

namespace ddb::batch {

class ChunkSelector {
 public:
  struct Selected {
    Rows rows{};                          // that pass the condition and are among the chunk's first; ascending
    std::vector<env::KeyValue> groups{};  // in their place, if the selection has totals
  };

  /// `program`: program_of(selection). The selection outlives this object.
  ChunkSelector(const codec::Selection& selection, Program program);

  void add(BytesView key, BytesView row) { is_usable_ = is_usable_ && decoder_.add(key, row); }
  /// Ends the chunk. nullopt: a row is damaged, the condition is too deep, or a sum declines.
  std::optional<Selected> finish();

 private:
  Rows first_rows(const Chunk& chunk, const Rows& rows) const;
  std::optional<Selected> totals(const Chunk& chunk, const Rows& rows);

  const codec::Selection& selection_;
  RowDecoder decoder_;
  uint32_t condition_;
  Aggregation aggregation_;
  Result<Evaluator> evaluator_;
  bool is_usable_;
};

}  // namespace ddb::batch
