// The settings of a data range's state machine.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "env/clock.hpp"
#include "mvcc/column_cache.hpp"
#include "range/collector.hpp"
#include "range/evaluate_commit.hpp"
#include "range/evaluate_read.hpp"
#include "range/row_locks.hpp"
#include "range/sweeper.hpp"
#include "range/upkeep_admission.hpp"

namespace ddb::range {

struct DataOptions {
  // Requests under way, and their bytes; beyond: try_again.
  size_t requests_max = 8192;
  size_t request_bytes_max = 64 << 20;
  size_t recent_writes_max = 16'384;   // keys that validation remembers; beyond, it walks over rows
  size_t latched_many = 256;           // keys of a request: see Latches
  size_t commit_bytes_max = 16 << 20;  // keys and values of one commit; beyond: too_long
  // K1: how long a request waits for another transaction's lock before it is sent to find out about it: behind a younger
  // transaction, and behind an older one. All its locks together, and less than any client waits for one answer: a
  // request that is repeated meanwhile would wait anew, and never hear of the lock.
  Duration lock_patience_older = std::chrono::milliseconds{20};
  Duration lock_patience_younger = std::chrono::milliseconds{250};
  // V4: a PENDING record that its coordinator neither decides nor renews for this long is aborted by who meets its locks.
  // M3: a range that is frozen for so long has been left alone. Readers wait for both, so it is well below their timeout.
  Duration pending_patience = std::chrono::seconds{5};
  Duration rider_patience{};  // P18: how long a rider waits for an entry; zero: the range takes none
  ReadLimits read;
  RowLockOptions row_locks;
  SweepOptions sweep;
  CollectOptions collect;
  TentativeOptions tentative;
  std::shared_ptr<UpkeepAdmission> upkeep;  // null: no limit
  // The column cache of the store.
  std::shared_ptr<mvcc::ColumnCache> columns = std::make_shared<mvcc::ColumnCache>(mvcc::ColumnCache::Options{});
  // Hears, before it is in the log, that a program has to know this level to read the store (UP1). May be empty.
  std::function<void(uint32_t level)> needs;
  // R1 refuses timestamps above any that the oracle is known to have given. At zero a request with a newer one
  // than this replica has heard of waits while it asks the oracle: one round trip for all such requests.
  // Above zero, timestamps up to that far ahead of the last one heard pass at once: a client that makes them up
  // can then hold writers of what it read back, and hide its own commits, for that long and no longer.
  std::chrono::milliseconds timestamp_slack{0};
  Duration calm_before_promise = std::chrono::milliseconds{100};  // E4: since the last change
};

}  // namespace ddb::range
