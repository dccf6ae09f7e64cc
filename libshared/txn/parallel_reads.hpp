// Reads that go to all their ranges at once: batches of spans (R7), groups of keys with their locks (K18), and guesses (PF1).
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "txn/coordinator.hpp"

namespace ddb::txn {

/// The connection to whoever runs the coordinator. Both references must outlive the reads.
struct ReadRunner {
  using Answered = std::function<void(Result<proto::ReadReply>)>;

  Coordinator& coordinator;
  const Ranges& ranges;
  /// Calls `answered` later, with the result of the coordinator's read `id`, which went to the range of `key`.
  std::function<void(uint64_t id, const Bytes& key, Answered answered)> await;
};

// All call `done` once, when no read is under way any more. That may be before they return.

/// As env::KvTxn::read_batch(). Only the range of the first span can make it fail.
void read_batch(ReadRunner runner, const env::BatchRequest& request, std::function<void(Result<env::BatchPage>)> done);

/// As env::KvTxn::get_together(). The result has the groups with their values, or is empty where that returns false.
void get_together(const ReadRunner& runner, std::vector<env::KeyGroup> groups,
                  std::function<void(Result<std::vector<env::KeyGroup>>)> done);

/// As env::KvTxn::prefetch(), with one request for each range and kind of lock.
void prefetch(ReadRunner runner, const std::vector<env::KeyGuess>& guesses, std::function<void()> done);

}  // namespace ddb::txn
