#include "process.hpp"

#include <algorithm>

#include "base/overloaded.hpp"
#include "codec/archive.hpp"
#include "env/span.hpp"
#include "mvcc/key.hpp"
#include "oracle/machine.hpp"
#include "proto/echo.hpp"
#include "proto/disk_notice.hpp"
#include "proto/forwarding.hpp"
#include "replica/sealed.hpp"
#include "replica/snapshot_format.hpp"

namespace sim {

namespace {

constexpr Duration tick_interval = 25ms;
constexpr Duration lonely_max = 3s;  // of an oracle without a leader, before it asks

ddb::Instant scaled(Instant now, double rate) {
  return Instant{Duration{static_cast<int64_t>(static_cast<double>(now.time_since_epoch().count()) * rate)}};
}

}  // namespace

Process::Process(World& world, Network& network, const Directory& directory, Observer& observer, ProcessOptions options)
    : world_{world},
      network_{network},
      directory_{directory},
      observer_{observer},
      options_{std::move(options)},
      // Two clocks may differ by 5 % of each other: 50 ms over an election timeout, half of what is allowed for.
      clock_rate_{0.975 + static_cast<double>(world.random().below(50'000)) / 1e6} {
  disk_.store = ddb::StoreId{world.random().next() | 1};
  if (options_.upkeep) options_.upkeep->resume_later = [this] { fetch([] {}); };
}

Process::~Process() {
  running_ = false;
  core_.reset();
}

Instant Process::local_now() const { return scaled(world_.now(), clock_rate_); }

uint64_t Process::wall_millis() const {
  if (options_.core.wall_clock) return static_cast<uint64_t>(options_.core.wall_clock().wall / 1ms);
  const int64_t millis = (World::epoch + world_.now().time_since_epoch()) / 1ms;
  return static_cast<uint64_t>(std::max<int64_t>(millis + wall_offset_millis_, 1));
}

void Process::start() {
  if (running_ || disk_.full || lost_) return;
  ++life_;
  running_ = true;
  paused_until_ = timers_late_until_ = settles_at_ = {};
  if (!swapped_ && disk_.incarnation && world_.chance(0.2)) old_copy_ = disk_;
  disk_.incarnation = disk_.incarnation.next();  // A6: durable before anything else
  disk_.boots.push_back(world_.random().next());
  std::erase_if(disk_.files, [](const auto& file) { return !file.second.sealed; });
  network_.attach(options_.endpoint, [this, life = life_](Endpoint from, const Packet& packet) {
    if (life == life_ && running_) when_awake([this, from, packet] { receive(from, *packet); });
  });
  network_.attach_forwarder(options_.endpoint, [this](Endpoint from, Endpoint to, const Packet& packet) {
    when_awake([this, from, to, packet] { forward(from, to, *packet); });
  });
  oracle_ = std::make_unique<OracleStub>(world_, network_, options_.endpoint, directory_.oracles);
  if (!options_.oracle) oracle_->attempt_timeout = 500ms;  // as server/node_server.cpp has it
  router_ = std::make_unique<Router>(world_, network_, options_.endpoint, directory_, *oracle_);
  cleaner_ = std::make_unique<Cleaner>(world_, *router_);
  if (!options_.oracle) return enroll();
  removed_ = false;
  led_ = world_.now();
  const uint64_t cluster = disk_.founding.record ? disk_.founding.record->cluster : disk_.cluster;
  if (const auto next = ddb::oracle::successor_of(disk_.state, cluster)) {
    disk_.cluster = *next;
    disk_.founding = {};
    disk_.renewed = true;
  }
  if (options_.peers.empty() || disk_.renewed) return disk_.cluster == 0 ? meet() : open();
  founding_.emplace(options_.peers, static_cast<uint32_t>(number()), disk_.store, world_.random().next() | 1, disk_.founding);
  founding_->complete() ? open() : found();
}

size_t Process::number() const {
  const auto& oracles = directory_.oracles;
  return static_cast<size_t>(std::find(oracles.begin(), oracles.end(), options_.endpoint) - oracles.begin());
}

void Process::found() {
  apply_orders(founding_->tick());
  if (running_ && !founding_->complete()) world_.after(100ms, alive([this] { found(); }));
}

void Process::apply_orders(const ddb::oracle::Founding::Effects& effects) {
  if (effects.save && disk_.full) return die_of_full_disk();
  if (effects.save) disk_.founding = founding_->state();
  for (const auto& message : effects.messages) network_.send(options_.endpoint, directory_.oracles[message.to], message);
  if (effects.save && founding_->complete()) open();
}

void Process::meet() {
  oracle_->call(ddb::proto::OracleStatusRequest{}, 1s, [this](ddb::Result<ddb::proto::OracleReply> reply) {
    const auto* said = reply ? std::get_if<ddb::proto::OracleStatusReply>(&*reply) : nullptr;
    if (said == nullptr || said->cluster == 0) return world_.after(100ms, alive([this] { meet(); }));
    disk_.cluster = said->cluster;
    open();
  });
}

bool Process::is_member() const {
  const auto* replica = core_ ? core_->replica(ddb::proto::oracle_range) : nullptr;
  return replica != nullptr && replica->initialised();
}

/// C4: as server/oracle_server.cpp has it.
void Process::ask_for_membership() {
  if (!is_member() || ddb::oracle::hears_leader(*core_->replica(ddb::proto::oracle_range), local_now())) led_ = world_.now();
  if (world_.now() - led_ <= lonely_max) return;
  led_ = world_.now();
  const ddb::proto::RegisterMemberRequest request{core_->replica(ddb::proto::oracle_range)->id().value, disk_.store,
                                                  disk_.incarnation, options_.name, disk_.boots.back(), {}, ddb::proto::program_level};
  oracle_->call(request, 2s, [this](ddb::Result<ddb::proto::OracleReply> reply) {
    const auto* refusal = reply ? std::get_if<ddb::Error>(&*reply) : nullptr;
    if (refusal == nullptr || refusal->code != ddb::Code::refused) return;
    world_.after({}, alive([this] {
                   crash(false);
                   removed_ = true;
                 }));
  });
}

void Process::enroll() {
  const ddb::proto::RegisterStoreRequest request{disk_.store,   disk_.incarnation,  options_.name,
                                                  options_.locality, disk_.cluster,      disk_.boots.back(),
                                                  {disk_.boots.begin(), disk_.boots.end() - 1}, ddb::proto::program_level};
  oracle_->call(request, 2s, [this](ddb::Result<ddb::proto::OracleReply> reply) {
    const auto* taken = reply ? std::get_if<ddb::proto::RegisterStoreReply>(&*reply) : nullptr;
    const auto* refusal = reply ? std::get_if<ddb::Error>(&*reply) : nullptr;
    if (refusal != nullptr && refusal->detail == ddb::proto::node_prefix) return introduce();
    if (taken == nullptr) return world_.after(100ms, alive([this] { enroll(); }));
    require(!disk_.node || disk_.node == taken->node, "a store was given another node id");
    require(!swapped_, "an old copy of a data directory was let in (A6)");
    registered_ = disk_.incarnation;
    disk_.cluster = taken->cluster;
    disk_.node = taken->node;
    disk_.boots = {disk_.boots.back()};
    open();
  });
}

/// As server/node_server.cpp has it.
void Process::introduce() {
  const ddb::Bytes key = ddb::proto::node_prefix + ddb::proto::meta_id(disk_.node.value);
  const ddb::proto::NodeInfo self{disk_.node, disk_.store, {}, options_.name, options_.locality};
  oracle_->call(ddb::proto::MetaTxnRequest{{{key, {}}}, {{key, ddb::codec::encode(self), {}, {}}}, world_.fresh_id()}, 2s,
                [this](const ddb::Result<ddb::proto::OracleReply>& reply) {
                  const auto* done = reply ? std::get_if<ddb::env::MetaTxnResult>(&*reply) : nullptr;
                  require(done == nullptr || done->succeeded, "the id of a node was given again");
                  world_.after(100ms, alive([this] { enroll(); }));
                });
}

void Process::open() {
  // Replicas differ in their layouts. Clocks do not depend on these, and the seeds that find their mutants are rare.
  if (!options_.core.wall_clock) disk_.state.extent_rows = disk_.store.value % 2 * 3;
  state_ = std::make_unique<State>(disk_.state);
  if (options_.oracle) require(ddb::oracle::check(*state_).has_value(), options_.name + " has lost its record");
  ddb::replica::StoreOptions options = options_.core;
  options.seed = world_.random().next();
  // Q4: with its few ranges, a store would never be crowded.
  if (options.seed % 3 < 2) options.lingering_max = options.seed % 3;
  options.has_oracle = !options_.oracle;
  const uint64_t cluster = disk_.founding.record ? disk_.founding.record->cluster : disk_.cluster;
  if (options_.cold_share > 0) {
    cold_ = std::make_unique<ddb::test::ColdState>(*state_, [this] { return world_.chance(options_.cold_share); }, std::bind_front(&Process::fetch, this));
  }
  ddb::env::State& state = cold_ ? static_cast<ddb::env::State&>(*cold_) : *state_;
  auto core = ddb::replica::Store::recover(options, {cluster, disk_.store, disk_.node, disk_.incarnation}, state, *this,
                                         {disk_.log.begin(), disk_.log.end()}, disk_.last_batch.next(), options_.machine,
                                         local_now());
  require(core.has_value(), options_.name + " cannot recover: " + (core ? "" : core.error().message));
  core_ = std::move(*core);
  if (cold_) cold_->cool();
  if (founding_ && core_->replica(ddb::proto::oracle_range) == nullptr) {
    ddb::env::WriteBatch rows;
    ddb::oracle::found(*disk_.founding.record, options_.replicas, rows, ddb::proto::program_level);
    options_.first_rows(rows);
    state_->apply(rows);
    core_->create(ddb::oracle::founding_descriptor(*disk_.founding.record));
  }
  if (options_.layout) {
    for (const auto& range : options_.layout()) core_->create(range);
  }
  next_flush_ = world_.now() + options_.flush_interval;
  core_->space(space_, local_now());
  if (world_.is_patient) tell_disk_waiters();
  tick();
}

void Process::fetch(std::function<void()> done) {
  world_.after(world_.chance(0.02) ? world_.between(10ms, 300ms) : world_.between(100us, 3ms), alive([this, done = std::move(done)] {
                 done();
                 core_->fetched(local_now());
                 turn();
               }));
}

void Process::crash(bool power_loss) {
  if (!running_) return;
  running_ = false;
  network_.detach(options_.endpoint);
  cleaner_.reset();
  router_.reset();
  oracle_.reset();
  founding_.reset();
  core_.reset();
  cold_.reset();
  state_.reset();
  connections_.clear();
  connection_of_.clear();
  // What was being made durable is there whole, or not at all (W1; an LMDB transaction).
  const auto survives = [&] { return world_.chance(power_loss ? 0.3 : 0.9); };
  if (in_flight_ && survives()) {
    disk_.last_batch = in_flight_->number;
    disk_.log.push_back(std::move(*in_flight_));
  }
  if (flush_ && survives()) disk_.state.apply(*flush_);
  in_flight_.reset();
  flush_.reset();
  writing_ = flushing_ = false;
}

bool Process::leads() const {
  if (core_ == nullptr) return false;
  const auto status = core_->status();
  return std::any_of(status.replicas.begin(), status.replicas.end(), [](const auto& replica) {
    return replica.role == static_cast<uint8_t>(ddb::raft::Role::leader);
  });
}

void Process::feed(Duration delay, std::function<void(ddb::replica::Store&, Instant)> input) {
  world_.after(delay, alive([this, input = std::move(input)] {
                 if (core_ == nullptr) return;
                 input(*core_, local_now());
                 turn();
               }));
}

void Process::hand_over() {
  if (core_ == nullptr) return;
  core_->drain(local_now());
  turn();
}

void Process::lose_directory() {
  crash(true);
  disk_ = Disk{};
  disk_.store = ddb::StoreId{world_.random().next() | 1};
  disk_.renewed = true;
  registered_ = {};
  removed_ = false;
  old_copy_.reset();
}

bool Process::lose_rows() {
  if (!running_ || swapped_ || options_.oracle) return false;
  crash(true);
  bool lost = false;
  auto& records = disk_.state[ddb::env::Table::range];
  for (auto& [key, value] : records) {
    if (!key.starts_with(ddb::replica::record_prefix) || world_.chance(0.5)) continue;
    auto record = *ddb::replica::open_record<ddb::replica::ReplicaRecord>(key, value);
    if (!record.replica || !record.descriptor.id || !ddb::replica::await_rows(record)) continue;
    value = ddb::replica::seal_record(key, record);
    const auto span = ddb::mvcc::stored_span(record.descriptor.span);
    for (const auto table : {ddb::env::Table::data, ddb::env::Table::lock, ddb::env::Table::txn}) {
      std::erase_if(disk_.state[table], [&](const auto& row) { return ddb::env::bounds(span).contains(row.first) && world_.chance(0.3); });
    }
    lost = true;
  }
  return lost;
}

void Process::swap_in_old_copy() {
  crash(false);
  std::swap(disk_, *old_copy_);
  swapped_ = !swapped_;
  if (!swapped_) old_copy_.reset();
}

void Process::return_to_image() {
  crash(true);
  require(image_ && image_->incarnation == disk_.incarnation, "an image of an earlier life is an old copy (A6)");
  disk_ = *std::exchange(image_, std::nullopt);
  world_.set_back.insert(disk_.store);
}

void Process::tick() {
  if (world_.now() < timers_late_until_) return world_.after(timers_late_until_ - world_.now(), alive([this] { tick(); }));
  core_->tick(local_now(), wall_millis());
  if (options_.oracle) ask_for_membership();
  turn();
  if (running_) world_.after(tick_interval, alive([this] { tick(); }));
}

void Process::turn() {
  core_->settle(local_now());
  core_->worked(options_.turn_time, local_now());
  auto out = core_->take();
  require(!out.failed, options_.name + " failed: " + (out.failed ? out.failed->message : ""));
  if (core_->is_from_old_image() && !world_.set_back.contains(disk_.store))
    violate(options_.name + " has lost what it had acknowledged (L7, M2)");
  if (!out.warnings.empty()) check_fences();
  observer_.look(disk_.store, *core_);
  send(std::move(out.messages));
  write_next();
  if (!running_) return;
  for (const auto& reply : out.replies) answer(reply);
  cleaner_->clear_away(std::move(out.orphans));
  for (auto& call : out.oracle_calls) {
    oracle_->call(std::move(call.request), world_.timeout(1s, 5s), [this, token = call.token](ddb::Result<ddb::proto::OracleReply> reply) {
      when_awake([this, token, reply = std::move(reply)]() mutable {
        core_->oracle_answer(token, std::move(reply), local_now());
        turn();
      });
    });
  }
  maybe_flush();
  settle_later();
}

/// L6. A store logs the first fence around each peer.
void Process::check_fences() const {
  for (const auto& [range, replica] : core_->replicas()) {
    for (const auto& member : replica->descriptor().replicas) {
      const bool is_wronged = replica->raft().is_fenced(member.id) && !world_.set_back.contains(member.store);
      require(!is_wronged, options_.name + " has fenced off a member that has lost nothing (L6)");
    }
  }
}

void Process::settle_later() {
  const Instant due = core_->next_settle();
  if (due == Instant::max()) return;
  const Instant at = world_.now() + std::max<Duration>(due - std::min(due, local_now()), 50us);
  if (settles_at_ > world_.now() && settles_at_ <= at) return;
  settles_at_ = at;
  world_.after(at - world_.now(), alive([this, at] {
                 if (settles_at_ == at) turn();
               }));
}

bool Process::may_go_alone() const {
  if (!is_member() || core_->replica(ddb::proto::oracle_range)->installing()) return false;
  const auto members = ddb::oracle::get_row<ddb::oracle::Members>(*state_, ddb::env::Table::range, ddb::oracle::members_key);
  return members && std::ranges::find(members->list, disk_.store, &ddb::oracle::Member::store) != members->list.end();
}

bool Process::go_alone(const ddb::oracle::Succession& next) {
  const auto* self = core_ ? core_->replica(ddb::proto::oracle_range) : nullptr;
  if (self == nullptr) return false;
  if (alone_ && self->id() == alone_) {
    alone_ = {};
    return true;
  }
  const ddb::proto::RangeDescriptor group = self->descriptor();
  constexpr uint64_t spare = ddb::oracle::succession_ids_spare;
  alone_ = group.next_replica.plus(spare);
  core_->go_alone({.range = ddb::proto::oracle_range, .was = self->id(), .store = disk_.store, .as = alone_, .conf = group.epoch.conf + spare,
                   .seen = group.epoch.split, .split = group.epoch.split + 1, .end = {}});
  if (core_->replica(ddb::proto::oracle_range) == nullptr) {
    ddb::env::WriteBatch rows;
    ddb::oracle::succeed(*state_, next, disk_.store, alone_, rows);
    state_->apply(rows);
  }
  turn();
  return false;
}

/// As server/forwarder.cpp has it.
void Process::forward(Endpoint from, Endpoint to, const ddb::proto::Packet& packet) {
  if (stands_alone_ || core_ == nullptr) return;
  if (const auto* request = std::get_if<ddb::proto::ClientRequest>(&packet)) {
    const bool is_peer = std::ranges::count(options_.oracle ? directory_.oracles : directory_.nodes, to) > 0;
    if (!ddb::proto::may_forward({ddb::proto::PeerRole::gateway, from != far_end(from), is_peer})) return;
    world_.forwarded += request->id != Channels::hello_id;
  }
  network_.send(through(options_.endpoint, from), to, packet);
}

void Process::receive(Endpoint from, const ddb::proto::Packet& packet) {
  if (stands_alone_) return;
  if (const auto* reply = std::get_if<ddb::proto::ClientReply>(&packet)) {
    if (!router_->received(*reply)) oracle_->received(from, *reply);
  } else if (const auto* message = std::get_if<ddb::proto::FoundingMessage>(&packet)) {
    if (founding_) apply_orders(founding_->receive(*message));
  } else if (core_ == nullptr) {
    return;
  } else if (const auto* batch = std::get_if<ddb::proto::PeerBatch>(&packet)) {
    core_->peer(*batch, local_now());
    turn();
  } else if (const auto* request = std::get_if<ddb::proto::ClientRequest>(&packet)) {
    if (request->id == Channels::hello_id) return network_.send(options_.endpoint, from, ddb::proto::ClientReply{request->id, {}});
    auto& connection = connection_of_[from];
    if (!connection) connection = ddb::replica::ConnectionId{from};
    connections_[connection] = from;
    if (!request->range) return administer({connection, request->id}, request->body);
    core_->request({connection, request->id}, request->range, request->body, local_now());
    turn();
  }
}

/// As server/node_server.cpp has it.
void Process::administer(ddb::replica::RequestToken from, ddb::BytesView body) {
  if (body == ddb::proto::long_echo()) return answer({from, ddb::Bytes{body}});
  const auto request = ddb::codec::decode<ddb::proto::AdminRequest>(body);
  require(request.has_value(), "a question to a node cannot be read");
  const auto say = [&](const ddb::proto::AdminReply& reply) { answer({from, ddb::codec::encode(reply)}); };
  std::visit(ddb::Overloaded{[&](const ddb::proto::NodeStatusRequest& of) { say(core_->status(of)); },
                             [&](const ddb::proto::CheckRequest& check) {
                               say(ddb::proto::CheckReply{core_->check(check.ranges, local_now())});
                             },
                             [&](const ddb::proto::FiguresRequest& of) { say(tell_figures(of)); },
                             [&](const ddb::proto::ChangedRangesRequest& of) { say(core_->changed_ranges(of, local_now())); },
                             [&](const ddb::proto::CutsRequest& cuts) { core_->find_cuts(from, cuts, local_now()); },
                             [&](const ddb::proto::EventsRequest&) { say(ddb::proto::EventsReply{}); },
                             [](const auto&) {}},
             *request);
  turn();
}

ddb::proto::FiguresReply Process::tell_figures(const ddb::proto::FiguresRequest& of) {
  auto figures = core_->figures(of, local_now());
  if (world_.now() >= lies_until_) return figures;
  for (auto& range : figures.ranges) {
    if (world_.chance(0.5)) range.leader = range.replica;
    if (world_.chance(0.5)) range.bytes *= world_.random().below(20);
    for (auto& step : range.steps) step.requests = step.core_us = world_.random().below(10 * step.requests + 100);
    for (auto& rows : range.sample) std::swap(rows.first, rows.last);
  }
  return figures;
}

void Process::crowd_disk(ddb::replica::Space left) {
  space_ = left;
  if (core_ == nullptr) return;
  core_->space(left, local_now());
  turn();
}

void Process::send(std::vector<ddb::proto::PeerBatch> batches) {
  for (auto& batch : batches) {
    const auto found = directory_.stores.find(batch.to);
    if (found != directory_.stores.end()) network_.send(options_.endpoint, found->second, std::move(batch));
  }
}

void Process::answer(const ddb::replica::StoreReply& reply) {
  const auto found = connections_.find(reply.to.connection);
  if (found == connections_.end()) return;
  network_.send(options_.endpoint, found->second, ddb::proto::ClientReply{reply.to.request, reply.body});
}

/// OV9, as server/store_host.cpp has it.
void Process::tell_disk_waiters() {
  using ddb::proto::DiskNotice;
  for (const auto& [node, waiters] : core_->disk_waiters()) {
    for (const auto& waiter : waiters) answer({{waiter.connection, DiskNotice::reply_id}, ddb::codec::encode(DiskNotice{{waiter.request}, false, node})});
  }
  world_.after(200ms, alive([this] { tell_disk_waiters(); }));
}

Duration Process::sync_time() {
  const Duration stall = std::max(Duration{}, disk_.stalled - world_.now());
  return stall + disk_.delay + (world_.chance(0.01) ? world_.between(5ms, 60ms) : world_.between(100us, 2ms));
}

/// Log and tables are files of their own: either may be the slower one.
Duration Process::flush_time() {
  const Duration sync = world_.chance(0.5) || disk_.delay > Duration{} ? sync_time() : world_.between(100us, 2ms);
  return world_.chance(0.3) ? sync : sync + world_.between(1ms, 40ms);
}

void Process::write_next() {
  if (writing_) return;
  auto batch = core_->next_batch(local_now());
  if (!batch && cover_due_) batch = core_->cover_batch(local_now());
  if (!batch) return;
  if (disk_.full) return die_of_full_disk();
  writing_ = true;
  cover_due_ = !batch->records.empty() && world_.chance(0.3);  // W2, as of a log that has gone idle
  in_flight_ = std::move(*batch);
  world_.after(sync_time(), alive([this] {
                 writing_ = false;
                 disk_.last_batch = in_flight_->number;
                 disk_.log.push_back(std::move(*in_flight_));
                 in_flight_.reset();
                 core_->batch_synced(disk_.last_batch, local_now());
                 turn();
               }));
}

/// W4: a failed write stops the store at once.
void Process::die_of_full_disk() {
  if (core_ != nullptr) send(core_->disk_failed());
  crash(false);
}

void Process::maybe_flush() {
  const bool due = core_->wants_flush() || (core_->has_unflushed() && world_.now() >= next_flush_);
  if (flushing_ || !due || disk_.full) return;
  flushing_ = true;
  next_flush_ = world_.now() + options_.flush_interval;
  ddb::env::WriteBatch records;
  auto checkpoint = core_->checkpoint(records);
  state_->apply(records);
  flush_ = state_->take_since();
  world_.after(flush_time(),
               alive([this, checkpoint = std::move(checkpoint), synced = disk_.last_batch] {
                 flushing_ = false;
                 disk_.state.apply(*std::exchange(flush_, std::nullopt));
                 disk_.release(synced);
                 if (cold_) cold_->evict();
                 core_->flushed(checkpoint, local_now());
                 core_->rewrite(disk_.pinning());
                 turn();
               }));
}

void Process::make(uint64_t id, ddb::Bytes record_key, std::vector<ddb::env::TableSpan> spans) {
  // I1: of the last flush, without what has been applied since.
  ddb::env::SnapshotMade made;
  const auto& records = disk_.state[ddb::env::Table::range];
  const auto record = records.find(record_key);
  if (record == records.end()) {
    world_.after(1ms, alive([this, id] {
                   core_->snapshot_made(id, ddb::fail(ddb::Code::try_again, "not flushed yet"), local_now());
                   turn();
                 }));
    return;
  }
  made.record = record->second;
  ddb::Bytes data;
  ddb::env::WriteBatch piece;
  for (const auto& span : spans) {
    const auto& rows = disk_.state[span.table];
    for (auto row = rows.lower_bound(span.start); row != rows.end() && (span.end.empty() || row->first < span.end); ++row) {
      piece.put(span.table, row->first, row->second);
      if (piece.ops().size() < 50) continue;
      data += ddb::replica::encode_snapshot_piece(std::exchange(piece, {}));
    }
  }
  data += ddb::replica::encode_snapshot_piece(piece);
  made.size = data.size();
  disk_.files[id] = {std::move(data), false};
  world_.after(world_.between(1ms, 100ms), alive([this, id, made = std::move(made)] {
                 core_->snapshot_made(id, made, local_now());
                 turn();
               }));
}

void Process::scan(uint64_t id, std::vector<ddb::env::TableSpan> spans) {
  ddb::env::WriteBatch read;
  for (const auto& span : spans) {
    const auto& rows = disk_.state[span.table];
    for (auto row = rows.lower_bound(span.start); row != rows.end() && (span.end.empty() || row->first < span.end); ++row) {
      read.put(span.table, row->first, row->second);
    }
  }
  ddb::replica::RowSum sum;
  sum.add(read);
  world_.after(world_.between(1ms, 200ms), alive([this, id, sum = std::move(sum)] {
                 core_->scanned(id, sum, local_now());
                 turn();
               }));
}

ddb::Result<ddb::Bytes> Process::read(uint64_t id, uint64_t offset, size_t size) {
  const auto found = disk_.files.find(id);
  if (found == disk_.files.end()) return ddb::fail(ddb::Code::io, "no such snapshot file");
  return found->second.data.substr(std::min<size_t>(offset, found->second.data.size()), size);
}

ddb::Result<void> Process::reserve(uint64_t, uint64_t) {
  if (disk_.full) return ddb::fail(ddb::Code::store_full, "the disk is full");
  return {};
}

ddb::Result<void> Process::write(uint64_t id, uint64_t offset, ddb::BytesView data) {
  if (disk_.full) return ddb::fail(ddb::Code::store_full, "the disk is full");
  auto& file = disk_.files[id];
  file.data.resize(std::max<size_t>(file.data.size(), offset + data.size()));
  file.data.replace(offset, data.size(), data);
  return {};
}

void Process::seal(uint64_t id) {
  world_.after(sync_time(), alive([this, id] {
                 const auto found = disk_.files.find(id);
                 if (found != disk_.files.end()) found->second.sealed = true;
                 core_->snapshot_sealed(id, {}, local_now());
                 turn();
               }));
}

void Process::drop(uint64_t id) { disk_.files.erase(id); }

}  // namespace sim
