// Keys with their values in order, however many there are: in bounded memory, and beyond it in temporary files.
//
// An external merge sort. What memory holds is sorted and becomes a run; so many runs of one level are merged into one of the next.
// SQLite's own sorter would take queries, virtual tables and five times the processor.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "sql/row/spill_file.hpp"

namespace ddb::sql {

struct SorterBounds {
  size_t run_bytes =
      8 << 20;           // in memory; sorting so much takes some hundredths of a second, in which the program does nothing else
  size_t runs_max = 64;  // of one level, at least 2
};

/// Takes run_bytes, or less while the memory budget is used up, and about 64 KB for each run. Files stand where SQLite's do, in $SQLITE_TMPDIR, $TMPDIR or /var/tmp, and have no
/// names: they are gone with the process. Errors: store_full, io.
class Sorter {
 public:
  using Pair = SpillPair;

  explicit Sorter(const SorterBounds& bounds = {});
  ~Sorter();
  Sorter(const Sorter&) = delete;
  Sorter& operator=(const Sorter&) = delete;

  /// Before the first next().
  Result<void> add(BytesView key, BytesView value);
  /// The pairs by key, equal keys in any order; nullopt: that was all. A pair holds until the next call.
  Result<std::optional<Pair>> next();

 private:
  class Run;
  class Merge;

  void sort_buffer();
  Result<void> spill();
  Result<void> merge_level();

  const SorterBounds bounds_;
  Bytes buffer_;                            // pairs, each behind its sizes
  std::vector<uint32_t> places_;            // of them in the buffer
  std::vector<std::unique_ptr<Run>> runs_;  // the highest level first
  std::unique_ptr<Merge> merge_;            // of all runs, once pairs are given out
  size_t given_ = 0;                        // where there are none: of places_
  bool gives_ = false;
  MemoryReservation memory_{MemoryUse::sort};
};

}  // namespace ddb::sql
