// These are the settings of one transaction. Its coordinator shares them with its parts.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/ids.hpp"
#include "env/kv.hpp"
#include "txn/pieces.hpp"
#include "txn/ranges.hpp"
#include "txn/read_cache.hpp"

namespace ddb::txn {

struct Options {
  Timestamp read_ts{};  // zero: fresh from the oracle, at the first read
  bool newest = false;  // or later than read_ts, as the first who answers chooses (X2)
  env::Isolation isolation = env::Isolation::serializable;
  size_t read_spans_max = 4'096;    // see SpanSet
  const Ranges* ranges = nullptr;   // must outlive the transaction; null: all is taken to be one range
  size_t staging_keys_max = 1'024;  // of a transaction over several ranges; above: an explicit COMMITTED (P2)
  // What one range gets in one request (P8), and a transaction over several at once; beyond: in pieces (LargeAttempt).
  size_t whole_keys_max = 32'768;
  size_t whole_bytes_max = 4 << 20;
  PieceBounds pieces{};
  // What was read is validated in steps of about so many rows. Beyond so many steps it is so whatever is written, with the locks
  // there: a commit in one request validates in one step, in which its range serves nobody else.
  size_t step_rows = 4'096;
  size_t whole_steps_max = 64;
  bool goes_on = false;        // with what other transactions have begun: to refuse it would waste that (U11)
  uint64_t session = 0;        // as env::TxnOptions's
  ReadCache* cache = nullptr;  // E6; must outlive the transaction. Not used with a given read_ts
  bool leases_locks = false;   // K10: its row locks outlast their connection
  bool proves_locks = true;    // K21; false: as earlier releases, for the simulator
  bool sends_riders = false;   // P18: clearing up takes its time, so this is for processes that go on running
};

/// Returns the cache that the transaction may use; null: none.
inline ReadCache* usable_cache(const Options& options) { return options.read_ts ? nullptr : options.cache; }

}  // namespace ddb::txn
