// What a lone query has read without a timestamp from the oracle (P20), and the timestamp with which it can go on (P22).
#pragma once

#include <functional>
#include <vector>

#include "txn/calls.hpp"
#include "txn/ranges.hpp"

namespace ddb::txn {

class CurrentReads {
 public:
  /// `known`: any timestamp that the oracle has given.
  explicit CurrentReads(Timestamp known) : known_{known} {}

  Timestamp known() const { return known_; }
  /// Whether a leader should confirm this read, too. Long queries gain nothing, and other replicas could not help with them.
  bool admits(const proto::ReadRequest& request) const;
  /// Notes a confirmed answer, whether it is used or not.
  void note(const proto::ReadRequest& request, const proto::ReadReply& reply);

  /// Finds the highest timestamp up to `fresh` at which all answers still hold. They were read at `since`. `done` is called once, perhaps
  /// at once. Errors: of the ranges.
  void find_bound(Calls& calls, const Ranges& ranges, Timestamp since, Timestamp fresh,
                  std::function<void(Result<Timestamp>)> done) const;

 private:
  Timestamp known_;
  std::vector<env::KeySpan> spans_;  // exact: any other key may have changed before the query began
  size_t examined_ = 0;              // rows and spans
};

}  // namespace ddb::txn
