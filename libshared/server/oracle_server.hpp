// A member of the oracle among others: serves, and sees to it that they know where it is, and it where they are.
// Its own part is server/oracle_host.hpp.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "lmdb/engine.hpp"
#include "net/address.hpp"
#include "net/loop.hpp"
#include "net/metrics_server.hpp"
#include "server/events.hpp"
#include "server/store_metrics.hpp"

namespace ddb::client {
class OracleClient;
}

namespace ddb::server {

class MemberReplacement;
class OracleHost;

struct OracleServerOptions {
  std::string directory;
  net::Address listen{"127.0.0.1", 7101};
  // Of an empty directory; both are addresses with commas.
  std::string peers;      // founds an oracle with these, itself among them; empty: alone
  std::string join = {};  // members of the oracle that is to add it; empty: it founds one
  std::string locality = {};  // as "region=eu,zone=a" (Y1)
  std::string advertise;  // which of `peers` this is, and how others reach it; empty: `listen`
  uint32_t replicas = 3;
  bool insecure = false;
  /// Sizes of its files. Its log gets a small part of what a node's does, and each segment is filled with zeroes first.
  lmdb::StoreOptions disk = {.log = {.segment_bytes = 4 << 20}, .fatal = {}};
  bool alone = false;            // this process is all of the cluster
  net::MetricsOptions metrics = {};
  bool replace = false;  // an empty directory takes the place of the member that had its address (Z5)
};

/// Belongs to one loop and its thread. Serves until it is stopped or fails.
class OracleServer {
 public:
  /// Errors: as server::OracleHost::open; usage: `peers`.
  static Result<std::unique_ptr<OracleServer>> open(net::Loop& loop, const OracleServerOptions& options, Events events);
  ~OracleServer();
  OracleServer(const OracleServer&) = delete;
  OracleServer& operator=(const OracleServer&) = delete;

  const net::Address& address() const;
  /// The oracle's log has this start of it, and its address.
  bool is_registered() const { return is_registered_; }
  /// Hands over leadership, flushes, then `done`.
  void stop(std::function<void()> done);

 private:
  OracleServer(net::Loop& loop, const OracleServerOptions& options, Events events);
  Result<void> serve_metrics();
  void check_ready(net::MetricsServer::Checked done);
  void begin();
  void tell_waiting();
  void connect();
  void meet();
  void serving();
  void register_member();
  void look_around();
  void look_for_moved();
  void look_for_successor();

  const OracleServerOptions options_;
  const Events events_;
  const uint64_t boot_;
  net::Loop& loop_;
  net::Timer timer_;
  net::Timer meeting_;
  Instant led_ = net::Loop::now();  // when a leader was last known
  Instant sought_ = led_;           // when members were last looked for where options have them
  std::unique_ptr<OracleHost> host_;
  std::unique_ptr<MemberReplacement> replacement_;
  std::unique_ptr<client::OracleClient> oracle_;
  std::unique_ptr<net::MetricsServer> metrics_;
  OracleFacts facts_;
  bool connected_ = false;  // it serves, and oracle_ is the client that stays
  bool registering_ = false;
  bool is_registered_ = false;
  bool stopping_ = false;
};

}  // namespace ddb::server
