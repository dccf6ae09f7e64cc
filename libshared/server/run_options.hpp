// When a node's store begins to keep its rows in runs, and how much memory these get.
#pragma once

#include <cstddef>

#include "lmdb/engine.hpp"

namespace ddb::server {

/// For a store that may use `memory_bytes`. In tests, $DDB_TEST_RUNS makes runs begin at once, with pieces of that many pages.
lmdb::RunOptions run_options(size_t memory_bytes);

/// True if $DDB_TEST_RUNS asks for small runs. A short test sees these only if flushes are frequent.
bool has_small_runs();

}  // namespace ddb::server
