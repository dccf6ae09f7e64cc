// Draws weighted samples of a table's rows, from which counts and sizes are estimated without a scan.
//
// The sample descends the tree level by level, and keeps evenly spaced pages of each; a page's weight is the number of pages that it stands
// for (Knuth, Estimating the Efficiency of Backtrack Programs, 1975; Chen, Heuristic Sampling, 1992). Memtables are sampled by position.
#pragma once

#include <array>

#include "lmdb/engine.hpp"
#include "lmdb/environment.hpp"
#include "lmdb/memtable.hpp"
#include "lmdb/run_view.hpp"

namespace ddb::lmdb {

/// As Engine::sample(). `memtables`: newest first; either may be null. `runs`: of the table; null: it has none.
Result<Sampled> sample_rows(const ReadTxn& state, RunView* runs, std::array<const Memtable*, 2> memtables,
                            const SampleRequest& request, const std::function<void(const SampledRow&)>& visit);

}  // namespace ddb::lmdb
