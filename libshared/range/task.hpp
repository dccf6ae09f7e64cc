// A task is a request that a range's leader has accepted and not yet answered.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "env/clock.hpp"
#include "env/disk_wait.hpp"
#include "env/kv.hpp"
#include "proto/range.hpp"
#include "range/evaluate_commit.hpp"
#include "replica/machine.hpp"

namespace ddb::range {

using TaskId = uint64_t;  // also the cookie of what is done for it

struct Task {
  replica::RequestToken from;  // without a connection: the machine's own
  proto::RangeRequest request;
  size_t bytes = 0;
  bool latched = false;   // holds latches, or queues for them
  bool has_rows = false;  // those that it was to lock (K5), except those in `busy`
  std::vector<Bytes> busy{};
  std::vector<env::LockMode> modes{};  // in which it has locked its first keys, or waits to
  LogIndex modes_at{};                 // what was applied when it chose these
  Timestamp lock_floor{};              // the highest of these locks (K22)
  bool waited = false;                 // for others' locks, as long as it may
  std::optional<Instant> waits_until;  // the end of that wait for locks, counted from the first one that it met
  bool confirmed = false;              // by a quorum, for the next step
  bool proposed = false;
  Timestamp fresh;                          // taken for it from the oracle (P8, K6)
  Timestamp moved_from;                     // of a read that locks: the read_ts that it came with; zero: it still has that (K6)
  std::optional<proto::RangeReply> answer;  // ready, but not yet leased
  env::DiskWait disk{};
  std::unique_ptr<CommitProgress> progress{};  // null: it has not missed under its present latches
};

}  // namespace ddb::range
