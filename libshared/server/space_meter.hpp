// Answers requests for the space that a node's tables and files take, from samples of its state.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "lmdb/engine.hpp"
#include "net/loop.hpp"
#include "proto/space.hpp"

namespace ddb::server {

/// Loop's thread only. Requests take turns, in steps of a millisecond or two, between which the node serves others.
class SpaceMeter {
 public:
  using Done = std::function<void(Result<proto::SpaceReply>)>;

  /// `store` is that of `directory`, and outlives this.
  SpaceMeter(net::Loop& loop, lmdb::Engine& store, std::string directory);
  ~SpaceMeter();
  SpaceMeter(const SpaceMeter&) = delete;
  SpaceMeter& operator=(const SpaceMeter&) = delete;

  /// Fills in the parts of `ranges`, which name spans that this store has. Errors: try_again, if too many requests wait; io: a page is damaged.
  /// `quick`: as in proto::SpaceRequest.
  void measure(std::vector<proto::RangeSpace> ranges, bool quick, Done done);

 private:
  class Measurement;
  struct Request {
    std::unique_ptr<Measurement> measurement;
    Done done;
  };

  void step();
  proto::StoreSpace files(uint64_t packed_bytes) const;

  lmdb::Engine& store_;
  const std::string directory_;
  net::Timer timer_;
  std::deque<Request> requests_;
};

}  // namespace ddb::server
