// When a node's store begins to keep its rows in runs, and how much memory these get.
#pragma once

#include <cstddef>

#include "lmdb/engine.hpp"

namespace ddb::server {

/// For a store that may use `memory_bytes`. Runs begin only by $DDB_TEST_RUNS (runs/README.md): a number begins them at once,
/// with pieces of that many pages, and "auto" when the state outgrows that memory.
lmdb::RunOptions run_options(size_t memory_bytes);

/// True if $DDB_TEST_RUNS asks for small runs. A short test sees these only if flushes are frequent.
bool has_small_runs();

}  // namespace ddb::server
