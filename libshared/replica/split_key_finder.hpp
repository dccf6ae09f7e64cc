// Finds the keys that split a range into parts of about equal size (U5), while its store goes on serving.
#pragma once

#include <deque>
#include <functional>

#include "replica/even_cuts.hpp"
#include "replica/replicas.hpp"
#include "replica/store_turn.hpp"

namespace ddb::replica {

/// One range after the other, a slice of its rows at a time.
class SplitKeyFinder {
 public:
  static constexpr uint32_t pieces_max = 2'000;
  static constexpr size_t waiting_max = 100;
  static constexpr Duration interval = std::chrono::milliseconds{5};  // from slice to slice

  using Reply = std::function<void(RequestToken to, proto::AdminReply reply)>;

  SplitKeyFinder(const StoreTurn& turn, const Replicas& replicas, env::State& state, Reply reply)
      : turn_{turn}, replicas_{replicas}, state_{state}, reply_{std::move(reply)} {}

  void want(RequestToken from, const proto::CutsRequest& request);
  void closed(ConnectionId connection);
  void tick();
  Instant due() const { return jobs_.empty() ? Instant::max() : next_; }

 private:
  struct Job {
    RequestToken from;
    env::KeySpan range;  // as it was when it was asked for
    RangeId id;
    EvenCuts cuts;
    env::KeySpan left;  // stored versions that were not looked at
    Bytes row{};        // the key of the last one that was, encoded
  };

  Result<const Replica*> find(RangeId range) const;
  /// True: that was all.
  bool look(Job& job);

  const StoreTurn& turn_;
  const Replicas& replicas_;
  env::State& state_;
  const Reply reply_;
  std::deque<Job> jobs_;
  Instant next_ = Instant::min();
};

}  // namespace ddb::replica
