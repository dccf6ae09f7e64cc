#include "server/oracle_host.hpp"

#include <algorithm>

#include "codec/archive.hpp"
#include "net/advertise.hpp"
#include "net/entropy.hpp"
#include "net/wall_clock.hpp"
#include "proto/admin.hpp"
#include "replica/record.hpp"
#include "replica/sealed.hpp"
#include "server/founding_file.hpp"

namespace ddb::server {

namespace {

constexpr Duration members_interval = std::chrono::milliseconds{500};
constexpr Duration serving_interval = std::chrono::milliseconds{20};  // until it serves

/// N3: it has been told.
std::unexpected<Error> removed() {
  return fail(Code::refused, "this member has been removed from the oracle",
              "to add it again, start it from another, empty directory");
}

}  // namespace

OracleHost::OracleHost(net::Loop& loop, std::string directory, OracleHostOptions options, OracleHostEvents events)
    : loop_{loop},
      directory_{std::move(directory)},
      options_{std::move(options)},
      events_{std::move(events)},
      members_timer_{loop} {}

OracleHost::~OracleHost() = default;

Result<std::unique_ptr<OracleHost>> OracleHost::open(net::Loop& loop, const std::string& directory,
                                                     const net::Address& address, OracleHostOptions options,
                                                     OracleHostEvents events) {
  std::unique_ptr<OracleHost> host{new OracleHost{loop, directory, std::move(options), std::move(events)}};
  auto store = lmdb::Engine::open(directory, host->options_.disk);
  if (!store) return std::unexpected(store.error());
  host->store_ = std::move(*store);
  host->net_identity_ = {host->identity().cluster, host->identity().store};
  if (auto listening = host->listen(address); !listening) return std::unexpected(listening.error());
  if (auto prepared = host->prepare_founding(); !prepared) return std::unexpected(prepared.error());
  return host;
}

Result<void> OracleHost::listen(const net::Address& address) {
  auto incoming = Incoming::open(
      loop_, address, options_.insecure, proto::Asked::oracle, net_identity_,
      {.request = [this](replica::RequestToken from, proto::ClientRequest what) { request(from, what.range, std::move(what.body)); },
       .peers =
           [this](const proto::PeerBatch& batch) {
             if (host_) host_->feed([&](replica::Store& core, Instant now) { core.peer(batch, now); });
           },
       .closed =
           [this](replica::ConnectionId connection) {
             if (host_) host_->feed([&](replica::Store& core, Instant now) { core.closed(connection, now); });
           },
       .founding =
           [this](const proto::FoundingMessage& message) {
             if (founding_) founding_->receive(message);
           },
       .refused = events_.refused,
       .is_peer = [this](const net::Address& at, StoreId peer) { return peers_ && peers_->has(at, peer); },
       .doubted =
           [this] {
             if (peers_) peers_->try_long_packets();
           }});
  if (!incoming) return std::unexpected(incoming.error());
  incoming_ = std::move(*incoming);
  const auto advertised = net::advertised_address(incoming_->address(), options_.advertise, options_.contacts, events_.refused);
  if (!advertised) return std::unexpected(advertised.error());
  // Founders on one machine may list each other by wildcards, and find themselves in the list by that name.
  const std::string given = options_.advertise.empty() ? net::to_string(incoming_->address()) : options_.advertise;
  options_.advertise = std::ranges::count(options_.peers, given) > 0 ? given : net::to_string(*advertised);
  if (options_.peers.empty()) options_.peers = {options_.advertise};
  return {};
}

const lmdb::Identity& OracleHost::identity() const { return host_ ? host_->identity() : store_->identity(); }

Result<void> OracleHost::prepare_founding() {
  auto state = read_founding(directory_);
  if (!state) return std::unexpected(state.error());
  if (!state->record && (options_.join || identity().cluster != 0)) return {};
  auto founding = FoundingHost::open(loop_, net_identity_, directory_, std::move(*state), options_.peers, options_.advertise,
                                     {.complete = [this] { start(); }, .failed = events_.failed});
  if (!founding) return std::unexpected(founding.error());
  founding_ = std::move(*founding);
  return {};
}

void OracleHost::begin() {
  if (founding_ && !founding_->complete()) return founding_->begin();
  if (founding_ || identity().cluster != 0) start();
}

std::string OracleHost::waiting_for() const {
  if (!founding_ && !host_) return "has not heard from the oracle that it is to join";
  if (!founding_ && replica() == nullptr) return "waits to be added: run ddb-oracle add " + options_.advertise;
  return !founding_ || founding_->complete() ? "is about to serve" : founding_->waiting_for();
}

// --- Life ---

void OracleHost::meet(const proto::OracleStatusReply& oracle) {
  if (!host_ && !founding_) {
    // Of nothing, but it tells whose directory this is.
    if (auto written = write_founding(directory_, {}); !written) return events_.failed(written.error());
    if (auto adopted = store_->adopt(oracle.cluster, NodeId{}); !adopted) return events_.failed(adopted.error());
    start();
  }
  if (!host_ || serving_) return;
  for (const auto& member : oracle.members) set_peer(member.store, member.address);
}

bool OracleHost::abandon_founding() {
  if (founding_ && founding_->has_record()) return false;
  founding_.reset();
  return true;
}

void OracleHost::start() {
  if (host_) return;
  if (auto started = start_store(); !started) return events_.failed(started.error());
  if (founding_) give_birth();
  follow_members();
}

/// What was founded, or joined, has gone on as another oracle, which this is.
Result<void> OracleHost::follow_succession() {
  const auto next = oracle::successor_of(store_->state(), identity().cluster);
  if (!next) return {};
  founding_.reset();
  if (auto written = write_founding(directory_, {}); !written) return written;
  return store_->succeed(*next);
}

Result<void> OracleHost::start_store() {
  if (auto followed = follow_succession(); !followed) return followed;
  if (founding_) {
    if (auto adopted = store_->adopt(founding_->record().cluster, founding_->node()); !adopted) return adopted;
  }
  net_identity_.cluster = identity().cluster;
  if (auto sound = replica::check_records(store_->state(), false); !sound) return sound;
  const Bytes record = replica::record_key(proto::oracle_range);
  const auto trace = store_->state().get(env::Table::range, record);
  if (trace && !replica::open_record<replica::ReplicaRecord>(record, *trace)->replica) return removed();
  if (auto whole = oracle::check(store_->state()); !whole) return whole;
  if (founding_ && !trace) {
    env::WriteBatch rows;  // durable in one flush with the birth of the replica
    oracle::found(founding_->record(), options_.replicas, rows, options_.machine.knows);
    store_->state().apply(rows);
  }
  options_.store.core.has_oracle = false;
  options_.store.needs = [this] { return replica() == nullptr ? 0 : machine_->needed(); };
  options_.machine.address_of = [this](replica::ConnectionId connection) { return incoming_->peer(connection); };
  peers_ = std::make_unique<Peers>(loop_, net_identity_, [this](StoreId peer) {
    if (host_) host_->feed([&](replica::Store& core, Instant now) { core.unreachable(peer, now); });
  });
  Events told{.warning = events_.refused, .failed = events_.failed, .story = events_.story};
  if (events_.story) {
    history_ = std::make_unique<EventHistory>(directory_, wall_clock_millis);
    told = history_->recording(told);
  }
  options_.machine.regional.source = net::open_wall_clock(loop_);
  (void)regional::read_wall(options_.machine.regional.source);  // the first reading asks chronyd
  options_.machine.story = told.story;
  options_.machine.clocks_changed = [story = told.story](proto::ClocksState state, const std::string& reason) {
    const std::string why = reason.empty() ? "" : " reason=\"" + reason + "\"";
    if (story) story(!reason.empty(), std::string{"event=regional_clocks state=\""} + regional::name_of(state) + "\"" + why);
  };
  auto host = StoreHost::start(
      loop_, std::move(store_), directory_, options_.store,
      [this](replica::MachineHost& machine_host) {
        auto machine = std::make_unique<oracle::Machine>(machine_host, options_.machine);
        machine_ = machine.get();
        return machine;
      },
      {.send = [this](proto::PeerBatch batch) { peers_->send(std::move(batch)); },
       .is_lossy = [this](StoreId peer) { return peers_->is_lossy(peer); },
       .reply = [this](replica::StoreReply reply) { incoming_->reply(std::move(reply)); },
       .oracle = [](replica::OracleCall) {},
       .warning = told.warning,
       .failed = told.failed,
       .story = told.story,
       .waiting = [this](const auto& requests, bool is_stalled, NodeId) { incoming_->tell_waiting(requests, is_stalled); }});
  if (!host) return std::unexpected(host.error());
  host_ = std::move(*host);
  return {};
}

/// Z2: of a founder, unless that was done in an earlier life.
void OracleHost::give_birth() {
  const auto& record = founding_->record();
  for (const auto& member : record.members) set_peer(member.store, member.address);
  host_->feed([&](replica::Store& core, Instant) { core.create(oracle::founding_descriptor(record)); });
}

void OracleHost::set_peer(StoreId store, const std::string& address) {
  const auto parsed = net::parse_address(address);
  if (parsed && store && store != identity().store) peers_->set_address(store, *parsed);
}

void OracleHost::found_elsewhere(ReplicaId id, const std::string& address) {
  const auto all = members();
  const auto member = std::ranges::find(all, id, &oracle::Member::id);
  if (member != all.end() && member->address != address) moves_[member->store] = {member->address, address};
}

bool OracleHost::go_alone(const oracle::Succession& next) {
  const replica::Replica* self = replica();
  if (self == nullptr) return false;
  if (alone_ && self->id() == alone_) return true;
  const proto::RangeDescriptor group = self->descriptor();
  alone_ = ReplicaId{group.next_replica.value + oracle::succession_ids_spare};
  host_->feed([&](replica::Store& core, Instant) {
    core.go_alone({.range = proto::oracle_range, .was = self->id(), .store = identity().store, .as = alone_,
                   .conf = group.epoch.conf + oracle::succession_ids_spare, .seen = group.epoch.split, .split = group.epoch.split + 1, .end = {}});
    if (core.replica(proto::oracle_range) != nullptr) return;
    env::WriteBatch rows;  // durable in one flush with the birth of the replica that is alone
    oracle::succeed(host_->state(), next, identity().store, alone_, rows);
    host_->state().apply(rows);
  });
  return false;
}

/// Z1: where the others are now is in the log.
void OracleHost::follow_members() {
  if (replica() != nullptr && !hears_leader()) {
    for (const auto& member : oracle::unapplied_members(replica()->raft())) set_peer(member.store, member.address);
  }
  if (serving_ && replica() == nullptr && !alone_) return events_.failed(removed().error());
  const auto all = members();
  for (const auto& member : all) {
    const auto move = moves_.find(member.store);
    const bool moved = move != moves_.end() && move->second.from == member.address;  // else the log knows better by now
    set_peer(member.store, moved ? move->second.to : member.address);
  }
  members_timer_.after(all.empty() ? serving_interval : members_interval, [this] { follow_members(); });
  if (!all.empty() && !std::exchange(serving_, true)) events_.serving();
}

const replica::Replica* OracleHost::replica() const { return host_ ? host_->core().replica(proto::oracle_range) : nullptr; }
ReplicaId OracleHost::self() const { return replica() == nullptr ? ReplicaId{} : replica()->id(); }
bool OracleHost::hears_leader() const { return replica() != nullptr && oracle::hears_leader(*replica(), net::Loop::now()); }

std::vector<oracle::Member> OracleHost::members() const {
  return replica() == nullptr ? std::vector<oracle::Member>{} : machine_->members();
}

ProbeHost::Subject OracleHost::probe_subject() const {
  if (!host_) return {};
  return {.address = options_.advertise, .store = host_.get(), .peers = peers_->addresses(), .link_faults = peers_->link_faults()};
}

/// To who asks for the status of a member that does not serve yet.
proto::OracleReply OracleHost::waiting_reply() const {
  if (founding_) {
    return Error{Code::try_again, "the oracle is being founded: " + options_.advertise + " " + waiting_for(),
                 "start all members, with the same --peers", {}};
  }
  proto::OracleStatusReply status;
  status.cluster = identity().cluster;
  status.store = identity().store;
  return status;
}

void OracleHost::request(replica::RequestToken from, RangeId range, Bytes body) {
  // Its replica lives once its birth is durable.
  if (replica() == nullptr) {
    const bool asks_why = body == codec::encode(proto::OracleRequest{proto::OracleStatusRequest{}});
    // An emptied directory among founded ones waits here for ever: the others may know a leader.
    return incoming_->reply({from, codec::encode(asks_why ? waiting_reply() : proto::OracleReply{proto::OracleRedirect{}})});
  }
  if (range == proto::oracle_range) return host_->feed([&](replica::Store& core, Instant now) { core.request(from, range, body, now); });
  const Error refusal{Code::refused, options_.advertise + " is an oracle: it has no range " + std::to_string(range.value),
                      "ask a node", {}};
  if (range) return incoming_->reply({from, codec::encode(proto::RangeReply{refusal})});
  const auto asked = codec::decode<proto::AdminRequest>(body);
  if (const auto* probe = asked ? std::get_if<proto::ProbeRequest>(&*asked) : nullptr) return probes_.answer(*probe, *incoming_, from);
  if (const auto* of = asked ? std::get_if<proto::EventsRequest>(&*asked) : nullptr)
    return incoming_->reply({from, codec::encode(proto::AdminReply{history_ ? history_->tell(*of) : proto::EventsReply{}})});
  incoming_->reply({from, codec::encode(asked ? proto::AdminReply{host_->core().status()} : proto::AdminReply{asked.error()})});
}

void OracleHost::stop(Duration patience, std::function<void()> done) {
  if (history_) history_->add(false, "event=stopping");
  if (!host_) return loop_.post(std::move(done));
  host_->stop(patience, std::move(done));
}

}  // namespace ddb::server
