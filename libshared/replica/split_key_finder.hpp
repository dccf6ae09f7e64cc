// Finds the keys that split a range into parts of about equal size (U5), while its store goes on serving.
#pragma once

#include <deque>
#include <functional>

#include "env/disk_wait.hpp"
#include "replica/even_cuts.hpp"
#include "replica/replicas.hpp"
#include "replica/store_turn.hpp"

namespace ddb::replica {

/// Returns a split key between the encoded keys `before` and `row`, or nullopt if their common prefix is too long for one.
std::optional<Bytes> cut_before(BytesView row, BytesView before);

/// Scans one range at a time, in slices. Nodes take samples of large ranges instead (server/cut_sampler.hpp).
class SplitKeyFinder {
 public:
  static constexpr uint32_t pieces_max = 2'000;
  static constexpr size_t waiting_max = 100;
  static constexpr Duration interval = std::chrono::milliseconds{5};  // between slices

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
    env::KeySpan range;  // its bounds at the time of the request
    RangeId id;
    EvenCuts cuts;
    env::KeySpan left;  // stored versions not scanned yet
    Bytes row{};        // the encoded key of the last scanned version
  };

  Result<const Replica*> find(RangeId range) const;
  /// Scans one slice, up to the first miss. Returns true when the job is complete.
  bool look(Job& job);

  const StoreTurn& turn_;
  const Replicas& replicas_;
  env::State& state_;
  const Reply reply_;
  std::deque<Job> jobs_;
  env::DiskWait disk_;
  Instant next_ = Instant::min();
};

}  // namespace ddb::replica
