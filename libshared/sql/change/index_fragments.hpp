// Shares the scan and the sort of an index's backfill among gateways (../fragment/README.md).
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "sql/fragment/fragment_output.hpp"
#include "sql/row/sorter.hpp"
#include "sql/statistics/table_statistics.hpp"

namespace ddb::sql {

/// At a worker. Errors: of env::Kv, EntryMaker, Sorter and the sink; usage: the table lacks the index.
Result<FragmentSummary> run_index_fragment(env::Kv& kv, const IndexFragment& fragment, Timestamp read_ts, FragmentSink& sink);

/// Returns fragments for about the first `rows_max` of `whole.rows`, in key order; none if these are not worth it. Errors: of env::Kv.
Result<std::vector<Fragment>> cut_index_fragments(env::Kv& kv, const IndexFragment& whole, Timestamp read_ts,
                                                  const TableStatistics& statistics, uint64_t rows_max, size_t workers);

/// The entries of this gateway and of fragments together, in key order. Borrows its arguments. Errors: as of Sorter.
class MergedEntries {
 public:
  /// `shared` may be nullptr.
  MergedEntries(Sorter& own, FragmentOutput* shared);
  /// nullopt: that was all. A pair is valid until the next call.
  Result<std::optional<SpillPair>> next();

 private:
  struct Head {
    SpillPair pair;
    size_t source;  // a reader; behind the last one, the sorter
  };

  Sorter& own_;
  std::vector<FragmentOutput::Reader> readers_;
  std::vector<Head> heap_;
  std::vector<size_t> to_advance_;  // sources that have no head
};

}  // namespace ddb::sql
