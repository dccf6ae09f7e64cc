#include "server/node_server.hpp"

#include <csignal>
#include <fmt/format.h>

#include <filesystem>

#include "base/memory_budget.hpp"
#include "base/overloaded.hpp"
#include "client/cleaner.hpp"
#include "client/oracle_check.hpp"
#include "client/oracle_client.hpp"
#include "codec/archive.hpp"
#include "env/span.hpp"
#include "net/advertise.hpp"
#include "net/entropy.hpp"
#include "net/in_process.hpp"
#include "net/test_crash.hpp"
#include "net/wall_clock.hpp"
#include "proto/collect.hpp"
#include "proto/mapped_nodes.hpp"
#include "proto/meta_keys.hpp"
#include "proto/overload.hpp"
#include "proto/process.hpp"
#include "proto/request_kinds.hpp"
#include "proto/version.hpp"
#include "range/data_machine.hpp"
#include "replica/flow_control.hpp"
#include "server/cut_sampler.hpp"
#include "server/event_history.hpp"
#include "server/first_writes.hpp"
#include "server/incoming.hpp"
#include "server/known_level.hpp"
#include "server/mend_store.hpp"
#include "server/peers.hpp"
#include "server/probe_host.hpp"
#include "server/request_queue.hpp"
#include "server/run_options.hpp"
#include "server/space_meter.hpp"
#include "server/store_host.hpp"
#include "server/store_metrics.hpp"
#include "server/upkeep_throttle.hpp"
#include "server/write_throttle.hpp"

namespace ddb::server {

namespace {

constexpr Duration oracle_attempt_timeout = std::chrono::milliseconds{500};
constexpr Duration core_call_timeout = std::chrono::seconds{5};
constexpr Duration room_poll = std::chrono::milliseconds{10};
constexpr uint64_t sweep_bytes_per_second = 32 << 20;  // H5
constexpr Duration flush_lag_max = std::chrono::minutes{10};  // OV9: then clients stop waiting for it

/// The oracle's own range has the number of a range of tables. But a RangeRequest begins with its epoch, an array, and an OracleRequest
/// with the number of its kind.
bool is_meant_for_oracle(RangeId range, BytesView body) {
  constexpr unsigned char number_max = 0x7f;  // of MessagePack's numbers of one byte
  return range == proto::oracle_range && body.size() > 1 && static_cast<unsigned char>(body[1]) <= number_max;
}

/// The overlay as throttles see it. On a full disk a flush may wait for deletions (A9), so nothing is held there.
size_t throttled_bytes(const StoreHost& host) { return host.is_short_of_space() ? 0 : host.unflushed_bytes(); }

void crash_on_pushdown(RangeId range, BytesView body) {
  const auto request = codec::decode<proto::RangeRequest>(body);
  if (!request || proto::read_with_pushdown(request->body) == nullptr) return;
  const auto scope = proto::range_crash_scope(request->body, range);
  (void)std::raise(SIGSEGV);
}

}  // namespace

size_t NodeServerOptions::memory_bytes() const { return MemoryBudget::of_process().limit() / stores / (has_gateway || is_embedded ? 2 : 1); }

NodeServer::NodeServer(net::Loop& loop, const NodeServerOptions& options, Events events)
    : options_{options},
      events_{std::move(events)},
      loop_{loop},
      retry_{loop},
      room_timer_{loop},
      queue_{std::make_unique<RequestQueue>(loop, [this](replica::RequestToken from, const proto::ClientRequest& request,
                                                         RequestQueue::Waited waited) { serve(from, request, waited.own, waited.longest); })} {}

NodeServer::~NodeServer() = default;

Result<std::unique_ptr<NodeServer>> NodeServer::open(net::Loop& loop, const NodeServerOptions& options, Events events) {
  std::unique_ptr<NodeServer> node{new NodeServer{loop, options, std::move(events)}};
  lmdb::StoreOptions disk = options.disk;
  if (options.is_watched && !disk.fatal) disk.fatal = [](const Error& error) { throw Failure{error}; };
  disk.knows = known_level();
  disk.runs = run_options(options.memory_bytes());
  auto store = lmdb::Engine::open(options.directory, disk);
  if (!store) return std::unexpected(store.error());
  node->store_ = std::move(*store);
  if (auto listening = node->listen(); !listening) return std::unexpected(listening.error());
  client::OracleClientOptions client_options;
  client_options.addresses = options.oracles;
  client_options.attempt_timeout = oracle_attempt_timeout;
  node->to_oracle_.store = node->identity().store;
  node->oracle_ = std::make_unique<client::OracleClient>(loop, node->to_oracle_, client_options);
  node->events_.info(fmt::format("store {:016x} listens on {}", node->identity().store.value, net::to_string(node->incoming_->address())));
  node->probes_ = std::make_unique<ProbeHost>(loop, [&self = *node] {
    return ProbeHost::Subject{self.address_, self.host_.get(), self.oracle_.get(), self.peers_->addresses(), self.peers_->link_faults()};
  });
  if (auto served = node->serve_metrics(); !served) return std::unexpected(served.error());
  node->register_store();
  return node;
}

Result<bool> NodeServer::mend(const NodeServerOptions& options, const Events& events) {
  const auto waiting = mend_store(options.directory);
  if (!waiting) return std::unexpected(waiting.error());
  if (!*waiting) return false;
  for (const RangeId range : **waiting)
    events.warning(fmt::format("range {}: the disk has damaged rows of the replica here: it is rebuilt from the others", range.value));
  return true;
}

void NodeServer::stop(std::function<void()> done) {
  stopping_ = true;
  if (history_) history_->add(false, "event=stopping");
  if (!host_) return loop_.post(std::move(done));
  host_->stop(stop_patience, std::move(done));
}

void NodeServer::make_room(Duration patience, std::function<void()> done) {
  if (!host_ || !host_->is_short_of_space()) return done();
  // All readers have ended. Their protections would stay, because no lease runs out in so short a process.
  const Bytes prefix = Bytes{proto::collect_prefix} + "reader/";
  oracle_->range(prefix, prefix_end(prefix), [this, patience, done = std::move(done)](const Result<env::MetaRange>& readers) {
    std::vector<env::MetaOp> ends;
    const env::MetaRange found = readers.value_or(env::MetaRange{});
    for (const env::MetaEntry& reader : found.entries)
      if (reader.lease) ends.push_back({.key = reader.key, .value = std::nullopt, .end = {}, .lease = {}});
    if (ends.empty()) return await_collection(patience, done);
    oracle_->txn({}, std::move(ends), [this, patience, done](const Result<env::MetaTxnResult>&) { await_collection(patience, done); });
  });
}

void NodeServer::await_collection(Duration patience, const std::function<void()>& done) {
  host_->feed([](replica::Store& core, Instant) { core.collect_last(); });
  if (patience <= Duration{} || !host_->core().is_making_room()) return done();
  room_timer_.after(room_poll, [this, patience, done] { await_collection(patience - room_poll, done); });
}

const lmdb::Identity& NodeServer::identity() const { return host_ ? host_->identity() : store_->identity(); }

// --- Connections ---

Result<void> NodeServer::listen() {
  self_ = {identity().cluster, identity().store};
  auto incoming = Incoming::open(
      loop_, options_.listen, options_.insecure, proto::Asked::node, self_,
      {.request = [this](replica::RequestToken from, proto::ClientRequest what) { request(from, std::move(what)); },
       .peers =
           [this](const proto::PeerBatch& batch) {
             if (host_) host_->feed([&](replica::Store& core, Instant now) { core.peer(batch, now); });
           },
       .closed =
           [this](replica::ConnectionId connection) {
             queue_->closed(connection);
             if (!host_) return;
             small_writes_->closed(connection);
             large_writes_->closed(connection);
             host_->feed([&](replica::Store& core, Instant now) { core.closed(connection, now); });
           },
       .founding = {},
       .refused = events_.warning,
       .is_peer = [this](const net::Address& at, StoreId peer) { return peers_ && peers_->has(at, peer); },
       .doubted =
           [this] {
             if (peers_) peers_->try_long_packets();
           }});
  if (!incoming) return std::unexpected(incoming.error());
  incoming_ = std::move(*incoming);
  const auto advertised = net::advertised_address(incoming_->address(), options_.advertise, options_.oracles, events_.warning);
  if (!advertised) return std::unexpected(advertised.error());
  address_ = net::to_string(*advertised);
  if (options_.has_gateway) net::reach_in_process(loop_, *advertised, incoming_->address());
  peers_ = std::make_unique<Peers>(loop_, self_, [this](StoreId peer) {
    if (host_) host_->feed([&](replica::Store& core, Instant now) { core.unreachable(peer, now); });
  });
  return {};
}

void NodeServer::request(replica::RequestToken from, proto::ClientRequest request) {
  if (!request.range) return administer(from, request.body);
  if (is_meant_for_oracle(request.range, request.body)) {
    const Error refusal{Code::refused, net::to_string(incoming_->address()) + " is a node, and no oracle", "give the oracles' addresses, as ddb-up prints them", {}};
    return incoming_->reply({from, codec::encode(proto::OracleReply{refusal})});
  }
  if (!host_) {
    const Error starting{Code::try_again, "this node is starting", "try again in a moment", {}};
    return incoming_->reply({from, codec::encode(proto::RangeReply{starting})});
  }
  if (options_.is_embedded && !first_writes_) first_writes_ = std::make_unique<FirstWrites>(loop_, *host_, *queue_);
  if (first_writes_ && first_writes_->hold(from, request)) return;
  if (is_write_request(request.body)) return throttle(from, std::move(request));
  enqueue(from, std::move(request));
}

std::unique_ptr<WriteThrottle> NodeServer::make_throttle(const Brake& brake, std::function<NodeId(RangeId)> awaited_follower) {
  const auto tell = [this](const auto& held, NodeId node) { incoming_->tell_waiting(held, host_->flush_lag() > flush_lag_max, node); };
  return std::make_unique<WriteThrottle>(
      loop_, brake,
      WriteThrottle::Events{.overlay_bytes = [this] { return throttled_bytes(*host_); },
                            .resume = std::bind_front(&NodeServer::enqueue, this),
                            .waiting = tell,
                            .awaited_follower = std::move(awaited_follower)});
}

/// OV10. A follower only names the leader, so it holds nothing back.
void NodeServer::throttle(replica::RequestToken from, proto::ClientRequest request) {
  const Brake brake = host_->memory().large_writes();
  const bool is_large = request.body.size() >= large_write_bytes;
  const replica::Replica* replica = is_large || host_->unflushed_bytes() >= brake.slows_at ? host_->core().replica(request.range) : nullptr;
  if (replica == nullptr || !replica->leads()) return enqueue(from, std::move(request));
  const bool is_stuck = is_large && host_->is_short_of_space() && host_->unflushed_bytes() >= brake.stops_at;
  WriteThrottle& writes = is_large ? *large_writes_ : *small_writes_;
  if (!is_stuck && writes.push(from, std::move(request))) return;
  const NodeId slow = !is_stuck && writes.awaited_node() ? writes.awaited_node() : identity().node;
  incoming_->tell_waiting({from}, is_stuck || host_->flush_lag() > flush_lag_max, slow);
  const Error busy{Code::try_again, fmt::format("the disk of node {} is too slow for its writes", slow.value), "try again in a moment", {}};
  incoming_->reply({from, codec::encode(proto::RangeReply{busy})});
}

void NodeServer::enqueue(replica::RequestToken from, proto::ClientRequest request) {
  if (queue_->push(from, std::move(request))) return;
  const Error full{Code::try_again, "too many requests wait for this node", "try again in a moment", {}};
  incoming_->reply({from, codec::encode(proto::RangeReply{full})});
}

void NodeServer::serve(replica::RequestToken from, const proto::ClientRequest& request, Duration waited, Duration longest_wait) {
  const auto& [id, range, body, errand, queueing] = request;
  const CrashScope scope{[&request](CrashLine& line) {
    line.add(" request=").add(request_kind(proto::Asked::node, request)).add(" range=").add_number(request.range.value);
  }};
  if (net::test_crash() == "pushdown") crash_on_pushdown(range, body);
  if (queueing.timeout_ms > 0 && waited >= std::chrono::milliseconds{queueing.timeout_ms} && is_read_request(body)) {  // OV4
    ++expired_reads_;
    const Error expired{Code::try_again, "the read has waited too long at a busy node", "try again in a moment", {}};
    return incoming_->reply({from, codec::encode(proto::RangeReply{expired})});
  }
  host_->feed([&](replica::Store& core, Instant now) {
    // U11 goes by the longest queue, and spares the flows that have not caused it.
    const auto back = core.turn_away(range, 2 * waited < longest_wait ? proto::Errand::goes_on : errand, body, longest_wait, now);
    if (back) incoming_->reply({from, codec::encode(proto::RangeReply{proto::come_back_in(*back)})});
    else core.request(from, range, body, now);
  });
}

void NodeServer::administer(replica::RequestToken from, BytesView body) {
  const auto answer = [&](const proto::AdminReply& reply) { incoming_->reply({from, codec::encode(reply)}); };
  const auto request = codec::decode<proto::AdminRequest>(body);
  if (!request) return answer(request.error());
  if (!host_) return answer(Error{Code::try_again, "this node is starting", "try again in a moment", {}});
  std::visit(Overloaded{[&](const proto::NodeStatusRequest& of) {
                          proto::NodeStatusReply status = host_->core().status(of);
                          status.version = proto::program_version;
                          status.wall_millis = wall_clock_millis();
                          answer(std::move(status));
                        },
                        [&](const proto::EventsRequest& of) { answer(history_ ? history_->tell(of) : proto::EventsReply{}); },
                        [&](const proto::CheckRequest& check) {
                          answer(proto::CheckReply{
                              host_->feed([&](replica::Store& core, Instant now) { return core.check(check.ranges, now); })});
                        },
                        [&](const proto::FiguresRequest& of) { answer(tell_figures(of)); },
                        [&](const proto::SpaceRequest& of) { tell_space(from, of); },
                        [&](const proto::ShrinkRequest& how) { answer(shrink(how)); },
                        [&](const proto::ProbeRequest& probe) { probes_->answer(probe, *incoming_, from); },
                        [&](const proto::ChangedRangesRequest& of) {
                          answer(host_->feed([&](replica::Store& core, Instant now) { return core.changed_ranges(of, now); }));
                        },
                        [&](const proto::LockedRangesRequest& of) { answer(host_->core().locked_ranges(of)); },
                        [&](const proto::CutsRequest& cuts) {
                          if (cut_sampler_->take(from, cuts)) return;
                          host_->feed([&](replica::Store& core, Instant now) { core.find_cuts(from, cuts, now); });
                        }},
             *request);
}

proto::FiguresReply NodeServer::tell_figures(const proto::FiguresRequest& of) {
  auto figures = host_->feed([&](replica::Store& core, Instant now) { return core.figures(of, now); });
  std::error_code unknown;  // then it stays zero
  const auto disk = std::filesystem::space(options_.directory, unknown);
  if (!unknown) {
    figures.disk_size = disk.capacity;
    figures.disk_used = disk.capacity - disk.free;
    figures.disk_available = disk.available;
  }
  const lmdb::Room room = host_->room();
  figures.disk_free = room.free;
  figures.disk_reusable = room.reusable;
  figures.resources = resource_meter_.measure({.at = net::Loop::now(), .process = net::process_usage(),
                                               .disk_waits = host_->fetcher().wait_times().sum,
                                               .unflushed_bytes = host_->unflushed_bytes(), .flush_lag = host_->flush_lag()});
  return figures;
}

void NodeServer::tell_space(replica::RequestToken from, const proto::SpaceRequest& request) {
  std::vector<proto::RangeSpace> ranges;
  for (const proto::ReplicaStatus& replica : host_->core().status().replicas) {
    if (replica.installing || !replica.applied || (replica.leader != replica.replica && !request.follows)) continue;
    for (const env::KeySpan& span : request.spans) {
      const env::KeySpan both = env::intersect(replica.descriptor.span, span);
      if (!env::is_empty(both)) ranges.push_back({replica.descriptor.id, both, {}});
    }
  }
  space_meter_->measure(std::move(ranges), request.quick, [this, from](const Result<proto::SpaceReply>& space) {
    incoming_->reply({from, codec::encode(space ? proto::AdminReply{*space} : proto::AdminReply{space.error()})});
  });
}

proto::ShrinkReply NodeServer::shrink(const proto::ShrinkRequest& request) {
  if (request.collect) host_->feed([](replica::Store& core, Instant) { core.collect_soon(); });
  if (request.begin == store()) host_->shrink();
  const lmdb::ShrinkStatus status = host_->shrink_status();
  return {store(), identity().incarnation, status.is_running, status.percent, status.failure, host_->core().is_collecting()};
}

// --- Metrics ---

Result<void> NodeServer::serve_metrics() {
  if (options_.metrics.listen.host.empty()) return {};
  const auto figures = [this, &requests = incoming_->time_requests()](net::Exposition& out) {
    requests.add_to(out);
    out.counter("ddb_reads_expired_total", "Reads that were dropped because their deadline had passed.", expired_reads_);
    out.counter("ddb_writes_delayed_total", "Writes that waited because flushes or followers lagged.", host_ ? small_writes_->delayed() + large_writes_->delayed() : 0);
    out.gauge("ddb_writes_waiting", "Writes that wait because flushes or followers lag.", host_ ? small_writes_->waiting() + large_writes_->waiting() : 0);
    add_node_metrics(out, host_.get(), options_.directory);
    if (host_) add_column_metrics(out, *columns_);
  };
  auto server = net::MetricsServer::open(
      loop_, options_.metrics, options_.insecure,
      probes_->extend({.check = [this](net::MetricsServer::Checked done) { check_ready(std::move(done)); }, .figures = figures, .refused = events_.warning},
                      [this] { return host_ ? oracle_.get() : nullptr; }));
  if (!server) return std::unexpected(server.error());
  metrics_ = *std::move(server);
  events_.info("event=metrics address=" + net::to_string(metrics_->address()));
  return {};
}

void NodeServer::check_ready(net::MetricsServer::Checked done) {
  if (stopping_) return done(fail(Code::unavailable, "stopping"));
  if (!knows_nodes_) return done(fail(Code::unavailable, "starting: the oracle has not registered this node"));
  if (!predecessors_.empty()) return check_refilled(std::move(done));
  client::check_oracle(*oracle_, net::readiness_timeout, std::move(done));
}

/// U20: a rolling restart must not go on to the next node while ranges lack the replicas that were at this address.
void NodeServer::check_refilled(net::MetricsServer::Checked done) {
  const auto heard = [this, done = std::move(done)](const Result<proto::OracleReply>& reply) {
    if (!reply) return done(std::unexpected(reply.error()));
    const auto* ranges = std::get_if<env::MetaRange>(&*reply);
    if (ranges == nullptr) return done(fail(Code::bad_data, "the oracle's reply is not of the kind asked for"));
    const std::set<NodeId> mapped = proto::mapped_nodes(*ranges);
    std::erase_if(predecessors_, [&](NodeId node) { return !mapped.contains(node); });
    if (predecessors_.empty()) return done({});
    done(fail(Code::unavailable, fmt::format("replacing node {}: ddb-split auto has yet to restore its replicas", predecessors_.begin()->value)));
  };
  oracle_->call(proto::MetaRangeRequest{proto::range_prefix, prefix_end(proto::range_prefix)}, heard, net::readiness_timeout);
}

// --- Registration ---

std::string NodeServer::locality() const {
  if (!options_.first_store) return options_.locality;
  return proto::locality_in_process(options_.locality, *options_.first_store ? *options_.first_store : store());
}

/// A6: before the oracle has taken the incarnation this store neither votes nor acknowledges.
void NodeServer::register_store() {
  const auto& self = identity();
  const std::vector<uint64_t> before{self.boots.begin(), self.boots.end() - 1};
  oracle_->register_store({self.store, self.incarnation, address(), locality(), self.cluster, self.boots.back(), before, known_level()},
                          [this](const Result<proto::RegisterStoreReply>& reply) { registered(reply); });
}

/// N5: to an oracle whose lost members alone had heard of this node.
void NodeServer::introduce() {
  const Bytes key = proto::node_prefix + proto::meta_id(identity().node.value);
  const proto::NodeInfo self{identity().node, identity().store, {}, address(), locality()};
  oracle_->txn({{key, {}}}, {{.key = key, .value = codec::encode(self), .end = {}, .lease = {}}}, [this](const Result<env::MetaTxnResult>& done) {
    if (!done) return retry_.after(register_retry, [this] { register_store(); });
    if (done->succeeded) return register_store();
    const std::string node = std::to_string(identity().node.value);
    events_.failed({Code::refused, "the oracle was recovered without knowing this node, and another one is node " + node + " now",
                    "start it as a new store, from another, empty directory; ddb-node dump prints what this one holds", {}});
  });
}

void NodeServer::registered(const Result<proto::RegisterStoreReply>& reply) {
  if (!reply && reply.error().code == Code::refused && reply.error().detail == proto::node_prefix) return introduce();
  if (!reply && reply.error().code == Code::refused) return events_.failed(reply.error());
  if (!reply) {
    events_.warning(to_string(reply.error()));
    return retry_.after(register_retry, [this] { register_store(); });
  }
  if (auto started = start(reply->cluster, reply->node); !started) return events_.failed(started.error());
  events_.info(fmt::format("node {} of cluster {:016x} serves", reply->node.value, reply->cluster));
  read_nodes();
}

/// refused: the directory belongs to another cluster or node. bad_data: as replica::Store::recover.
Result<void> NodeServer::start(uint64_t cluster, NodeId node) {
  // The oracle has taken over the store of the cluster before.
  if (identity().cluster != 0 && identity().cluster != cluster) {
    if (auto gone_on = store_->succeed(cluster); !gone_on) return gone_on;
  }
  if (auto adopted = store_->adopt(cluster, node); !adopted) return adopted;
  self_.cluster = cluster;
  StoreHostOptions options;
  options.memory = MemoryPlan{options_.memory_bytes()};
  options.core.seed = net::entropy();
  options.core.wall_clock = net::open_wall_clock(loop_);
  options.knows = known_level();
  if (has_small_runs()) options.flush_interval = std::chrono::seconds{1};
  const auto needs = std::make_shared<uint32_t>(0);
  options.needs = [needs] { return *needs; };
  range::DataOptions data;
  data.needs = [needs](uint32_t level) { *needs = std::max(*needs, level); };
  data.timestamp_slack = regional::timestamp_slack;
  data.rider_patience = std::chrono::milliseconds{50};
  data.row_locks.memory->set_limit(2 * options.memory.row_lock_bytes);  // half of a limit can be reserved
  data.columns = columns_ = std::make_shared<mvcc::ColumnCache>(
      mvcc::ColumnCache::Options{.bytes_max = options.memory.column_cache_bytes, .now = &net::Loop::now});
  data.collect.pace = std::make_shared<range::SweepPace>(sweep_bytes_per_second);
  lmdb::Engine& engine = *store_;
  data.upkeep = std::make_shared<UpkeepThrottle>(
      loop_, options.memory, [this, &engine] { return host_ ? throttled_bytes(*host_) : engine.overlay_bytes(); },
      [this] { host_->feed([](replica::Store& core, Instant now) { core.fetched(now); }); });
  if (events_.story) history_ = std::make_unique<EventHistory>(options_.directory, wall_clock_millis);
  const Events told = history_ ? history_->recording(events_) : events_;
  auto host = StoreHost::start(
      loop_, std::move(store_), options_.directory, options,
      [data](replica::MachineHost& machine_host) { return std::make_unique<range::DataMachine>(machine_host, data); },
      {.send = [this](proto::PeerBatch batch) { peers_->send(std::move(batch)); },
       .is_lossy = [this](StoreId peer) { return peers_->is_lossy(peer); },
       .reply = [this](replica::StoreReply reply) { incoming_->reply(std::move(reply)); },
       .oracle = [this](replica::OracleCall call) { ask(std::move(call)); },
       .orphans = [this](std::vector<proto::Locked> orphans) { clear_away(std::move(orphans)); },
       .warning = told.warning,
       .failed = told.failed,
       .story = told.story,
       .waiting = std::bind_front(&Incoming::tell_waiting, incoming_.get())});
  if (!host) return std::unexpected(host.error());
  host_ = std::move(*host);
  small_writes_ = make_throttle(options.memory.small_writes());
  const auto lags = [this](RangeId range, size_t bytes_max) { return replica::awaited_lags(host_->core(), range, bytes_max); };
  replica::FlowControl flow{options.memory.follower_lag_bytes(), lags};
  large_writes_ = make_throttle(options.memory.large_writes(), [this, flow](RangeId range) mutable {
    const replica::Replica* replica = host_->core().replica(range);
    const NodeId congested = replica != nullptr ? replica->laggards().congested_voter() : NodeId{};
    return congested ? congested : flow.awaited_node(range, net::Loop::now());
  });
  cut_sampler_ = std::make_unique<CutSampler>(
      loop_, engine, host_->core(), [this](replica::RequestToken to, const proto::AdminReply& reply) { incoming_->reply({to, codec::encode(reply)}); });
  space_meter_ = std::make_unique<SpaceMeter>(loop_, engine, options_.directory);
  return {};
}

// --- The others ---

void NodeServer::read_nodes() {
  oracle_->range(proto::node_prefix, prefix_end(proto::node_prefix), [this](Result<env::MetaRange> nodes) {
    if (!nodes) return retry_.after(register_retry, [this] { read_nodes(); });
    for (const auto& entry : nodes->entries) learn(entry);
    knows_nodes_ = true;
    watch_nodes(nodes->revision.next());
  });
}

void NodeServer::watch_nodes(Revision from) {
  oracle_->watch(proto::node_prefix, prefix_end(proto::node_prefix), from,
                 {.changed =
                      [this](const proto::WatchReply& changes) {
                        for (const auto& event : changes.events) {
                          if (!event.deleted) learn(event.entry);
                        }
                      },
                  .lost = [this](const Error&) { retry_.after(register_retry, [this] { read_nodes(); }); }});
}

void NodeServer::learn(const env::MetaEntry& entry) {
  const auto info = codec::decode<proto::NodeInfo>(entry.value);
  if (!info || info->store == identity().store) return;
  if (info->address == address_) predecessors_.insert(info->node);
  else predecessors_.erase(info->node);
  if (const auto address = net::parse_address(info->address)) peers_->set_address(info->store, *address);
}

void NodeServer::ask(replica::OracleCall call) {
  oracle_->call(std::move(call.request),
                [this, token = call.token](Result<proto::OracleReply> reply) {
                  if (host_) host_->feed([&](replica::Store& core, Instant now) { core.oracle_answer(token, std::move(reply), now); });
                },
                core_call_timeout);
}

/// V4. Most nodes never have any: the way to other ranges is looked for when it is needed.
void NodeServer::clear_away(std::vector<proto::Locked> orphans) {
  if (!cluster_) {
    cluster_ = std::make_unique<client::ClusterClient>(loop_, client::ClusterOptions{.oracles = oracle_->addresses()});
    cleaner_ = std::make_unique<client::Cleaner>(*cluster_);
  }
  cleaner_->clear_away(std::move(orphans));
}

}  // namespace ddb::server
