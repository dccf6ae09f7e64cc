// What a client has asked of its cluster since it began; counts that only rise.
#pragma once

#include <cstdint>

namespace ddb::regional {
class Clock;
}

namespace ddb::client {

struct Figures {
  uint64_t requests = 0;             // to nodes, repetitions and clearing up included; a batch (P21) is one
  uint64_t requests_misrouted = 0;   // of these, answered by a redirect, or that the range is another now
  uint64_t map_reads = 0;            // of all ranges, from the oracle: no way was known, or the one known was old
  uint64_t timestamp_requests = 0;   // round trips to the oracle for timestamps
  uint64_t timestamps = 0;           // that these brought
  uint64_t commits_one_range = 0;    // of transactions that wrote
  uint64_t commits_several_ranges = 0;
  uint64_t commits_failed = 0;       // conflicts and unknown outcomes included
  uint64_t restarts = 0;             // of commits that had read nothing, unseen by the caller
  uint64_t recoveries = 0;           // of other transactions, whose locks stood in the way (V1)
  // Reads of the past (X5), and parts of long scans (X6).
  uint64_t near_reads = 0;        // answered by the first replica that was asked, the nearest
  uint64_t sent_on_behind = 0;    // it could not answer: the time asked for had yet to be closed there,
  uint64_t sent_on_locked = 0;    // or a transaction may commit before it,
  uint64_t sent_on_unfit = 0;     // or it lacks rows, or its store a lease, or the range has changed
  uint64_t requests_refused = 0;     // by nodes that have too much to do (U11); repeated or not
  const regional::Clock* clock = nullptr;  // has counts of its own; null: there is no client of the oracle
};

}  // namespace ddb::client
