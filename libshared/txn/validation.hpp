// Whether what a transaction has read is still so at a later time: P4 of many spans, over all their ranges.
#pragma once

#include <functional>
#include <vector>

#include "txn/calls.hpp"
#include "txn/lock_proofs.hpp"
#include "txn/ranges.hpp"
#include "txn/read_cache.hpp"
#include "txn/steps.hpp"

namespace ddb::txn {

struct Validation {
  proto::Attempt attempt;  // whose own locks are no conflict
  Timestamp read_ts;
  Timestamp at;
  std::vector<env::KeySpan> spans;
  Steps steps{};  // one request each
  const ReadCache* cache = nullptr;  // spans under its leases need no request (E6)
  ProofList proofs{};                // K21
};

/// E6: removes the spans that leases prove unchanged, except those within `kept`, which may be null. Returns the highest timestamp
/// up to which all of these stay so; zero: none was removed.
Timestamp drop_leased_spans(Validation& what, const env::KeySpan* kept = nullptr);

/// One of the first two is called, once; a failed validation may leave requests under way.
struct ValidationEvents {
  std::function<void()> passed;  // all of it, its floor raised to `at`
  std::function<void(Error)> failed;
  /// Another's lock is in the way; `again` asks anew.
  std::function<void(const proto::Locked& locked, std::function<void()> again)> met;
};

/// All ranges are asked at the same time, each step by step, so that it serves others in between; piece by piece where one has been
/// split. No spans: passed at once.
void validate(Calls& calls, const Ranges& ranges, Validation what, ValidationEvents events);

}  // namespace ddb::txn
