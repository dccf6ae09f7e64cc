// Finds the keys that split a large range into parts of about equal size (U5), from a sample of its rows.
#pragma once

#include <deque>
#include <functional>

#include "env/disk_wait.hpp"
#include "lmdb/engine.hpp"
#include "net/loop.hpp"
#include "replica/store.hpp"

namespace ddb::server {

/// Loop's thread only.
class CutSampler {
 public:
  using Reply = replica::SplitKeyFinder::Reply;

  CutSampler(net::Loop& loop, lmdb::Engine& store, const replica::Store& core, Reply reply)
      : store_{store}, core_{core}, reply_{std::move(reply)}, timer_{loop} {}

  /// Returns false if it leaves the request to the core, which scans small ranges and refuses what is wrong.
  bool take(replica::RequestToken from, const proto::CutsRequest& request);

 private:
  struct Job {
    replica::RequestToken from;
    proto::CutsRequest request;
  };

  const replica::Replica* serving(RangeId range) const;
  std::optional<proto::AdminReply> answer(const proto::CutsRequest& request);
  void step();

  lmdb::Engine& store_;
  const replica::Store& core_;
  const Reply reply_;
  net::Timer timer_;
  std::deque<Job> jobs_;
  env::DiskWait disk_;
};

}  // namespace ddb::server
