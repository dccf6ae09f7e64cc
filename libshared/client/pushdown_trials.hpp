// Tries the pushdown of a read that spans several nodes on one of them first.
//
//   PD4. While a transaction's first request with some pushdown is unanswered, its requests with the same pushdown wait if they are
//        for other nodes. Otherwise a scan that reads ahead, or a batch, would kill all nodes before PD1 could act. An answer frees
//        that shape of pushdown for a minute, so frequent statements do not pay the round trip.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <utility>
#include <vector>

#include "env/clock.hpp"
#include "proto/range.hpp"

namespace ddb::client {

class PushdownTrials {
 public:
  static constexpr Duration proof_lasts = std::chrono::minutes{1};
  static constexpr size_t proofs_max = 4096;

  enum class Turn : uint8_t {
    free,   // send it
    trial,  // send it, and keep the request unchanged until end()
    later,  // call wait()
  };

  /// `read` has a `select`, and is about to go to `node`.
  Turn turn_of(const proto::ReadRequest& read, uint64_t table, NodeId node, Instant now);
  /// `resume` is called when the trial ends, and has to ask for its turn again.
  void wait(const proto::ReadRequest& read, std::move_only_function<void()> resume);
  /// `is_answered`: the node has computed an answer, unlike a redirect or a refusal.
  void end(const proto::ReadRequest& read, uint64_t table, bool is_answered, Instant now);

 private:
  struct Trial {
    NodeId node;
    std::vector<std::move_only_function<void()>> waiting{};
  };

  std::map<std::pair<Timestamp, BytesView>, Trial> trials_;      // by read_ts and select
  std::map<std::pair<uint64_t, size_t>, Instant> proven_until_;  // by table and digest of the shape
};

}  // namespace ddb::client
