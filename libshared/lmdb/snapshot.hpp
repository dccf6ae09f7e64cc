// Reads the last flush, and nothing else (I1).
#pragma once

#include <memory>

#include "lmdb/engine.hpp"
#include "lmdb/environment.hpp"
#include "lmdb/run_store.hpp"

namespace ddb::lmdb {

/// `env` outlives it.
Result<std::unique_ptr<Snapshot>> open_snapshot(std::shared_ptr<const Environment> env, RunStore& runs);

}  // namespace ddb::lmdb
