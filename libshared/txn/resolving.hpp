// Taking the locks of a decided attempt away (V1): from keys that are known, or from wherever in some spans they are.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "txn/calls.hpp"
#include "txn/pieces.hpp"

namespace ddb::txn {

/// Calls back once it was counted down as often as counted up, and says whether all went well.
struct Countdown {
  size_t left = 0;
  std::function<void(bool)> done;
  bool all = true;

  void count_down(bool well = true) {
    all = all && well;
    if (--left == 0) done(all);
  }
};

using Resolved = std::function<void(bool all)>;

/// Makes the attempt's locks on `keys` versions, or removes them (V1); `done` once all of it is applied, or (false) a range
/// refuses: then some may be left.
void resolve(Calls& calls, const Ranges& ranges, const proto::Attempt& attempt, std::optional<Timestamp> commit_ts,
             const std::vector<Bytes>& keys, Resolved done);

/// The same with all fields of `request`, whose keys may be of any ranges.
void resolve(Calls& calls, const Ranges& ranges, proto::ResolveRequest request, Resolved done);

/// The same of a large transaction's writes, piece by piece.
void resolve(Calls& calls, const proto::Attempt& attempt, std::optional<Timestamp> commit_ts, Pieces pieces, Resolved done);

/// What is looked for where the keys are not known.
struct LockSearch {
  proto::Attempt attempt;
  std::optional<Timestamp> commit_ts;  // nullopt: it is aborted
  std::deque<env::KeySpan> spans;
  bool to_last_found = false;  // a piece without any of its locks ends the search
};

void resolve(Calls& calls, const Ranges& ranges, LockSearch search, Resolved done);

}  // namespace ddb::txn
