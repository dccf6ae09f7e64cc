// A slice: the part of a run that still counts.
#pragma once

#include <memory>

#include "base/below.hpp"
#include "env/kv.hpp"
#include "runs/run.hpp"

namespace ddb::runs {

/// The entries of a run within a span of keys. Immutable. On disk: fields append only.
struct Slice {
  uint64_t id = 0;
  uint64_t layer = 0;
  Run run{};
  env::KeySpan keys{};
  uint32_t first_block = 0;  // blocks [first_block, end_block) can have these keys
  uint32_t end_block = 0;
  uint32_t first_byte = 0;  // and their frames are bytes [first_byte, end_byte) of the run
  uint32_t end_byte = 0;

  bool ends_by(BytesView key) const { return !keys.end.empty() && !is_below(key, keys.end); }
  uint32_t bytes() const { return end_byte - first_byte; }
  /// Estimates the slice's part of one of the run's counts, rounded up.
  uint64_t share(uint64_t count) const {
    return run.is_tree() ? 0 : (count * (end_block - first_block) + run.blocks - 1) / run.blocks;
  }

  static constexpr auto fields() {
    return FieldList<&Slice::id, &Slice::layer, &Slice::run, &Slice::keys, &Slice::first_block, &Slice::end_block,
                     &Slice::first_byte, &Slice::end_byte>{};
  }
};
using SlicePtr = std::shared_ptr<const Slice>;

}  // namespace ddb::runs
