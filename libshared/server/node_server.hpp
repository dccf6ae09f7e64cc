// A node that takes part in a cluster: a store of ranges behind one listening address, registered with the oracle, following the
// addresses of its peers.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "env/meta.hpp"
#include "lmdb/engine.hpp"
#include "net/link.hpp"
#include "net/loop.hpp"
#include "net/metrics_server.hpp"
#include "proto/figures.hpp"
#include "proto/oracle.hpp"
#include "proto/range.hpp"
#include "proto/space.hpp"
#include "proto/wire.hpp"
#include "server/events.hpp"
#include "server/resource_meter.hpp"

namespace ddb::client {
class Cleaner;
class ClusterClient;
class OracleClient;
}  // namespace ddb::client

namespace ddb::replica {
struct OracleCall;
struct RequestToken;
}  // namespace ddb::replica

namespace ddb::mvcc {
class ColumnCache;
}

namespace ddb::server {

class EventHistory;
class FirstWrites;
class Incoming;
class Peers;
class ProbeHost;
class CutSampler;
class RequestQueue;
class SpaceMeter;
class StoreHost;
class WriteThrottle;
struct Brake;

struct NodeServerOptions {
  std::string directory;
  net::Address listen{"127.0.0.1", 0};
  std::string advertise;  // address that others reach it by; empty: `listen`
  std::string locality;
  std::optional<StoreId> first_store{};  // Y5: of a process with several stores; zero: this one
  bool insecure = false;
  std::vector<net::Address> oracles;
  lmdb::StoreOptions disk = {};  // sizes of its files
  net::MetricsOptions metrics = {};
  bool has_gateway = false;  // on its loop, which reaches it without system calls
  bool is_watched = true;    // whoever runs the loop catches Failure; otherwise a state that cannot be read ends the process, with 74
  bool is_embedded = false;  // it runs only as long as its client (first_writes.hpp)
  uint32_t stores = 1;       // of this process

  /// This store's share of the process's memory budget, in bytes. A gateway in the same process gets half of the budget.
  size_t memory_bytes() const;
};

/// Belongs to one loop and its thread. Listens from open() on, and refuses requests until the oracle has taken its registration.
/// Serves until it is stopped or fails.
class NodeServer {
 public:
  /// Errors: as lmdb::Engine::open and net::Listener::open.
  static Result<std::unique_ptr<NodeServer>> open(net::Loop& loop, const NodeServerOptions& options, Events events);
  /// After one has failed with bad_data, and is gone. True: the state was damaged, and another can be opened in its place.
  static Result<bool> mend(const NodeServerOptions& options, const Events& events);
  ~NodeServer();
  NodeServer(const NodeServer&) = delete;
  NodeServer& operator=(const NodeServer&) = delete;

  StoreId store() const { return identity().store; }
  /// The oracle has this start of it, and its address.
  bool is_registered() const { return host_ != nullptr; }

  /// A11, before stop(), of a node that runs only as long as its client. If its disk is full and it has refused a write, it removes the
  /// garbage that is old enough, for about `patience` at most. Then `done`, perhaps at once.
  void make_room(Duration patience, std::function<void()> done);
  /// Hands over leaderships, flushes, then `done`, which may come after stop_patience.
  void stop(std::function<void()> done);

 private:
  NodeServer(net::Loop& loop, const NodeServerOptions& options, Events events);
  Result<void> listen();
  Result<void> serve_metrics();
  void check_ready(net::MetricsServer::Checked done);
  void check_refilled(net::MetricsServer::Checked done);
  const lmdb::Identity& identity() const;
  void await_collection(Duration patience, const std::function<void()>& done);

  const std::string& address() const { return address_; }
  std::string locality() const;
  void register_store();
  void introduce();
  void registered(const Result<proto::RegisterStoreReply>& reply);
  Result<void> start(uint64_t cluster, NodeId node);

  void request(replica::RequestToken from, proto::ClientRequest request);
  std::unique_ptr<WriteThrottle> make_throttle(const Brake& brake, std::function<NodeId(RangeId)> awaited_follower = {});
  void throttle(replica::RequestToken from, proto::ClientRequest request);
  void enqueue(replica::RequestToken from, proto::ClientRequest request);
  void serve(replica::RequestToken from, const proto::ClientRequest& request, Duration waited, Duration longest_wait);
  void administer(replica::RequestToken from, BytesView body);
  proto::FiguresReply tell_figures(const proto::FiguresRequest& of);
  void tell_space(replica::RequestToken from, const proto::SpaceRequest& request);
  proto::ShrinkReply shrink(const proto::ShrinkRequest& request);

  void read_nodes();
  void watch_nodes(Revision from);
  void learn(const env::MetaEntry& entry);
  void ask(replica::OracleCall call);
  void clear_away(std::vector<proto::Locked> orphans);

  const NodeServerOptions options_;
  const Events events_;
  net::Loop& loop_;
  net::Timer retry_;
  net::Timer room_timer_;
  net::Identity self_;
  std::string address_;  // as advertised
  std::set<NodeId> predecessors_;  // other nodes that are registered at this address (U20)
  ResourceMeter resource_meter_{{.at = net::Loop::now(), .process = net::process_usage()}};
  bool knows_nodes_ = false;
  std::unique_ptr<lmdb::Engine> store_;  // until start()
  std::unique_ptr<Incoming> incoming_;
  std::unique_ptr<Peers> peers_;
  std::unique_ptr<EventHistory> history_;  // with `host_`, if somebody reads the story
  std::unique_ptr<StoreHost> host_;  // from start() on
  std::unique_ptr<RequestQueue> queue_;
  std::unique_ptr<WriteThrottle> small_writes_;  // with `host_`
  std::unique_ptr<WriteThrottle> large_writes_;  // the same
  std::unique_ptr<CutSampler> cut_sampler_;    // the same
  std::unique_ptr<SpaceMeter> space_meter_;    // the same
  std::shared_ptr<mvcc::ColumnCache> columns_;  // the same
  uint64_t expired_reads_ = 0;
  std::unique_ptr<FirstWrites> first_writes_;  // from the first request on, if it is embedded
  net::Identity to_oracle_;          // names no cluster: the oracle says whether it goes on from the store's
  std::unique_ptr<client::OracleClient> oracle_;
  std::unique_ptr<client::ClusterClient> cluster_;  // when there was something to clear away
  std::unique_ptr<client::Cleaner> cleaner_;
  std::unique_ptr<ProbeHost> probes_;
  std::unique_ptr<net::MetricsServer> metrics_;
  bool stopping_ = false;
};

}  // namespace ddb::server
