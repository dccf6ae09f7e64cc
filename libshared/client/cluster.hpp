// A cluster as a client sees it: its oracle, its ranges, and the way to them.
#pragma once

#include "client/lock_watch.hpp"
#include "client/readers.hpp"
#include "client/router.hpp"
#include "txn/read_cache.hpp"

namespace ddb::client {

struct ClusterOptions {
  std::vector<net::Address> oracles;
  Duration timeout = std::chrono::seconds{10};                 // of one operation, over all attempts
  Duration attempt_timeout = std::chrono::milliseconds{1500};  // then another process is asked
  std::function<void(const std::string& line)> warning = {};   // see OracleClientOptions
  std::string locality{};                                      // see RouterOptions
  // K10: a server's row locks outlast their connection, but those of a tool or a program are to end at once when it is killed.
  // Only servers send riders, too (P18): a program may end, or stop its loop, right after a commit.
  bool is_server = false;
};

class ClusterClient {
 public:
  ClusterClient(net::Loop& loop, const ClusterOptions& options);

  net::Loop& loop() { return loop_; }
  OracleClient& oracle() { return oracle_; }
  RangeCache& ranges() { return ranges_; }
  Router& router() { return router_; }
  Readers& readers() { return readers_; }
  txn::ReadCache& read_cache() { return read_cache_; }
  LockWatch& locks() { return locks_; }
  const ClusterOptions& options() const { return options_; }
  Figures& figures() { return figures_; }

 private:
  net::Loop& loop_;
  ClusterOptions options_;
  Figures figures_;
  txn::ReadCache read_cache_;
  LockWatch locks_{loop_};  // outlives the requests below, which may be the last owners of watched transactions
  net::Identity identity_;  // its cluster is learnt from the oracle
  OracleClient oracle_;
  RangeCache ranges_;
  Router router_;
  Readers readers_;
};

}  // namespace ddb::client
