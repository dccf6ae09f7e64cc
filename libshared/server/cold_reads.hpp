// Holds back reads whose pages are not in memory while the disk fetches them, so that the store's thread serves others (OV6).
#pragma once

#include <functional>
#include <list>

#include "lmdb/engine.hpp"
#include "net/loop.hpp"
#include "replica/machine.hpp"

namespace ddb::server {

/// Loop's thread only. Looking costs system calls, so while everything is in memory only a sample of the requests is looked at.
class ColdReads {
 public:
  using Resume = std::function<void(replica::RequestToken from, proto::ClientRequest request)>;

  ColdReads(net::Loop& loop, lmdb::Engine& store, Resume resume) : store_{store}, resume_{std::move(resume)}, timer_{loop} {}

  /// True: it has taken the request, and resumes it within a second.
  bool hold(replica::RequestToken from, proto::ClientRequest& request);
  void closed(replica::ConnectionId connection);
  uint64_t count() const { return count_; }  // of requests that were held

 private:
  struct Held {
    replica::RequestToken from;
    proto::ClientRequest request;
    Instant since;
    Instant next_look;
  };

  bool fetch(const proto::ClientRequest& request);
  void poll();

  lmdb::Engine& store_;
  const Resume resume_;
  net::Timer timer_;
  std::list<Held> held_;
  uint32_t looks_left_ = 0;  // until it goes back to sampling
  Instant next_sample_{};
  uint64_t count_ = 0;
};

}  // namespace ddb::server
