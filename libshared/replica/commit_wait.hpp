// Replies that tell of a timestamp which is not past yet (RC4).
#pragma once

#include <map>
#include <vector>

#include "regional/clock.hpp"
#include "replica/machine.hpp"

namespace ddb::replica {

/// Answer to a client: `body` as in proto::ClientReply.
struct StoreReply {
  RequestToken to;
  Bytes body;
};

class CommitWait {
 public:
  explicit CommitWait(const regional::Clock& clock) : clock_{clock} {}

  void hold(Timestamp ts, StoreReply reply) {
    held_.emplace(ts, std::move(reply));
    ++count_;
  }
  bool empty() const { return held_.empty(); }
  /// Appends the replies whose timestamps are past.
  void release(Instant now, std::vector<StoreReply>& out);
  /// When release() has something to do, unless an answer of the oracle comes first.
  Instant due(Instant now) const;
  uint64_t count() const { return count_; }  // of all replies that were held

 private:
  const regional::Clock& clock_;
  std::multimap<Timestamp, StoreReply> held_;
  uint64_t count_ = 0;
};

}  // namespace ddb::replica
