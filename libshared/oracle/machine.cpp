#include "oracle/machine.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "base/overloaded.hpp"
#include "base/rule.hpp"
#include "oracle/changes.hpp"
#include "oracle/gateways.hpp"
#include "oracle/levels.hpp"
#include "oracle/staging.hpp"
#include "proto/meta_list.hpp"
#include "proto/recovery.hpp"
#include "proto/version.hpp"

namespace ddb::oracle {

namespace {

using proto::OracleReply;
using replica::RequestToken;
using std::chrono::milliseconds;

constexpr size_t address_bytes_max = 1024;

Result<void> check_name(StoreId store, Incarnation incarnation, const std::string& address,
                        const std::string& locality) {
  if (store && incarnation && !address.empty() && address.size() <= address_bytes_max &&
      locality.size() <= address_bytes_max) {
    return {};
  }
  return fail(Code::usage, "a registration needs store, incarnation, and an address of at most " +
                               std::to_string(address_bytes_max) + " bytes");
}

}  // namespace

Machine::Machine(replica::MachineHost& host, const Options& options)
    : host_{host},
      options_{options},
      clock_{options.clock},
      wall_{{.host = host,
             .record = record_,
             .members = members_,
             .clock = clock_,
             .is_alone = options.alone,
             .level = [this] { return level(); },
             .propose = [this](const proto::MetaTxnRequest& txn) { return host_.propose(codec::encode(Command{txn}), ++last_cookie_).has_value(); },
             .extend_mark = [this] { extend_mark(); },
             .story = options.story}},
      grants_{options.regional},
      history_{options.history_age, options.history_bytes_max} {}

void Machine::loaded() {
  auto record = get_row<Record>(host_.state(), env::Table::range, record_key);
  auto members = get_row<Members>(host_.state(), env::Table::range, members_key);
  // A member that has yet to receive its first snapshot has neither; one that is being installed may have one of them.
  const bool whole = record && members;
  record_ = whole ? *record : Record{};
  if (whole) record_.inherited_level = inherited_level(host_.state());
  note_needed();
  members_ = whole ? std::move(members->list) : std::vector<Member>{};
}

void Machine::reply(RequestToken to, const OracleReply& body) { host_.reply(to, codec::encode(body)); }

OracleReply Machine::redirect() const {
  const ReplicaId leader = host_.leader();
  const auto found = std::ranges::find(members_, leader, &Member::id);
  // A leader that may not serve yet does not send clients to itself.
  if (leader == host_.id() || found == members_.end()) return proto::OracleRedirect{};
  return proto::OracleRedirect{found->address};
}

OracleReply Machine::status() const {
  proto::OracleStatusReply status;
  status.version = proto::program_version;
  status.wall_millis = host_.wall_millis();
  status.cluster = record_.cluster;
  status.self = host_.id().value;
  status.leader = host_.leader().value;
  status.term = host_.term().value;
  status.commit = host_.reached().value;  // what is committed as far as this member can tell a client
  status.applied = host_.reached().value;
  status.revision = record_.revision;
  status.clocks = clocks();
  for (const auto& member : members_) {
    status.members.push_back({member.id.value, member.address, member.store, state_of(member, host_.descriptor()), 0, member.locality});
  }
  if (!host_.leads()) return status;
  for (const auto& follower : host_.followers()) {
    const auto found = std::ranges::find(status.members, follower.id.value, &proto::OracleMember::id);
    if (found != status.members.end()) found->behind = follower.behind;
  }
  each_row<StoreRow>(host_.state(), store_rows, [&](uint64_t, const StoreRow& row) {
    if (written_off(host_.state(), row.info.store)) return;
    const auto left = stores_.left(row.info.store, host_.now()) / milliseconds{1};
    status.stores.push_back({row.info.node, row.info.store, row.info.incarnation, row.info.address, row.info.locality,
                             static_cast<uint64_t>(left)});
  });
  std::ranges::sort(status.stores, {}, &proto::StoreStatus::node);
  return status;
}

Watches::Tell Machine::tell() {
  return [this](RequestToken to, const proto::WatchReply& body) { reply(to, body); };
}

// --- Requests ---

Result<void> Machine::check_request(const proto::OracleRequest& request) const {
  if (const auto* want = std::get_if<proto::TimestampRequest>(&request)) {
    if (want->count >= 1 && want->count <= timestamps_max) return {};
    return fail(Code::usage, std::to_string(want->count) + " timestamps are asked for",
                "ask for 1 to " + std::to_string(timestamps_max));
  }
  if (const auto* txn = std::get_if<proto::MetaTxnRequest>(&request)) return check_write(*txn);
  if (const auto* page = std::get_if<proto::MetaStageRequest>(&request)) {
    if (level() < proto::level_of_staged_txns)
      return fail(Code::refused, "the cluster may go back to a release without staged transactions", "run ddb-oracle upgrade");
    if (auto room = page->commits ? Result<void>{} : check_space(); !room) return room;
    auto sound = check_stage(*page);
    return sound ? check_write(page->txn) : sound;
  }
  if (const auto* store = std::get_if<proto::RegisterStoreRequest>(&request)) {
    auto named = check_name(store->store, store->incarnation, store->address, store->locality);
    return named ? check_level("the node at " + store->address, store->level) : named;
  }
  if (const auto* member = std::get_if<proto::RegisterMemberRequest>(&request)) {
    auto named = check_name(member->store, member->incarnation, member->address, member->locality);
    return named ? check_level("the oracle's member at " + member->address, member->level) : named;
  }
  if (const auto* member = std::get_if<proto::AddMemberRequest>(&request)) {
    return check_name(member->store, Incarnation{1}, member->address, {});
  }
  if (const auto* member = std::get_if<proto::RemoveMemberRequest>(&request)) {
    return check_removal(host_.descriptor(), ReplicaId{member->member}, host_.followers(), host_.id());
  }
  return {};
}

Result<void> Machine::check_write(const proto::MetaTxnRequest& txn) const {
  if (auto whole = check_whole(); !whole) return whole;
  if (record_.next_remembered - record_.first_remembered >= options_.remembered_max) {
    return fail(Code::try_again, "the oracle remembers too many transactions already");
  }
  if (std::ranges::any_of(txn.ops, [](const env::MetaOp& op) { return op.value && !op.lease && proto::find_meta_key(op.key) == nullptr; })) {
    if (auto room = check_space(); !room) return room;
  }
  if (auto given = check_ids(txn); !given) return given;
  auto sound = check_txn(txn);
  return sound ? check_gateways(host_.state(), level(), txn) : sound;
}

/// O4: no read or compare sees a part of a staged transaction.
Result<void> Machine::check_whole() const {
  if (!is_applying_pages(host_.state())) return {};
  return fail(Code::try_again, "the oracle is applying a large transaction");
}

/// A11: ddb's own keys are still taken: they are small, and DROP and the removal of old versions need them. So is what goes with its
/// lease: without one no gateway starts, and nobody could read, or delete what fills the disk.
Result<void> Machine::check_space() const {
  if (!host_.space_low()) return {};
  return fail(Code::store_full, "the oracle's disk is nearly full", "make room on the disk of its members");
}

void Machine::request(RequestToken from, BytesView body) {
  auto request = codec::decode<proto::OracleRequest>(body);
  if (!request) return reply(from, request.error());
  if (std::holds_alternative<proto::OracleStatusRequest>(*request)) return reply(from, status());
  if (!host_.leads()) return reply(from, redirect());
  if (auto ok = check_request(*request); !ok) return reply(from, ok.error());
  std::visit(
      Overloaded{
          [&](const proto::MetaTxnRequest& txn) {
            const auto heard = wall_.forbids(txn) ? std::nullopt : hear(txn);
            heard ? propose_txn(from, *heard) : reply(from, env::MetaTxnResult{false, record_.revision});
          },
          [&](const proto::MetaStageRequest& page) { propose(from, page); },
          [&](const proto::LeaseGrantRequest& grant) { propose(from, grant); },
          [&](const proto::LeaseRevokeRequest& revoke) { propose(from, EndLease{revoke.lease}); },
          [&](const proto::RegisterStoreRequest& store) {
            propose(from, store);
            registration_ = last_cookie_;
          },
          [&](const proto::RegisterMemberRequest& member) {
            propose(from, member);
            registration_ = last_cookie_;
          },
          [&](const proto::LevelRequest& level) { serve_level(from, level); },
          [&](const proto::AddMemberRequest& member) {
            propose(from, member);
            addition_ = last_cookie_;
          },
          [&](const proto::RemoveMemberRequest& member) { propose(from, member); },
          [&](const proto::WatchCancelRequest& cancel) {
            watches_.cancel({from.connection, cancel.request});
            reply(from, proto::DoneReply{});
          },
          [&](const auto&) { admit({from, std::move(*request)}); },
      },
      *request);
}

void Machine::propose(RequestToken from, const Command& command) {
  if (pending_.size() >= options_.pending_max) return reply(from, error(Code::try_again, "the oracle is overloaded"));
  const auto index = host_.propose(codec::encode(command), ++last_cookie_);
  if (!index) return reply(from, index.error().code == Code::not_leader ? redirect() : OracleReply{index.error()});
  pending_.emplace(last_cookie_, from);
}

void Machine::propose_txn(RequestToken from, proto::MetaTxnRequest txn) {
  if (options_.address_of) note_gateways(host_.state(), txn, options_.address_of(from.connection));
  propose(from, std::move(txn));
}

/// L1, O1: served at once under the lease, else by the next confirmation that leaves.
void Machine::admit(Waiting waiting) {
  if (host_.lease_valid() || !DDB_KEEPS("O1.lease")) return serve(waiting);
  if (gathered_.size() >= options_.waiting_max) {
    return reply(waiting.from, error(Code::try_again, "the oracle's leader waits for its quorum"));
  }
  gathered_.push_back(std::move(waiting));
  confirm_gathered();
}

/// One confirmation is under way at a time; it serves only those that were gathered before it left.
void Machine::confirm_gathered() {
  if (confirmation_ != 0 || gathered_.empty()) return;
  confirming_ = std::exchange(gathered_, {});
  confirmation_ = ++last_cookie_;
  host_.confirm(confirmation_);
}

void Machine::confirmed(uint64_t cookie) {
  if (cookie != confirmation_) return;
  confirmation_ = 0;
  for (const auto& waiting : std::exchange(confirming_, {})) serve(waiting);
  confirm_gathered();
}

void Machine::serve(const Waiting& waiting) {
  const RequestToken from = waiting.from;
  std::visit(Overloaded{
                 [&](const proto::TimestampRequest& want) { serve_timestamps(from, want); },
                 [&](const proto::MetaRangeRequest& asked) { reply(from, range(asked)); },
                 [&](const proto::LeaseKeepAliveRequest& keep) { reply(from, keep_alive(keep.lease)); },
                 [&](const proto::StoreHeartbeatRequest& beat) {
                   hear_clock(from, beat.clock);
                   reply(from, heartbeat(beat));
                 },
                 [&](const proto::WatchRequest& wanted) { watch(from, wanted); },
                 [&](const proto::LeapRequest& order) { reply(from, wall_.serve(order)); },
                 [&](const auto&) { DDB_ASSERT(false); },  // request() admits nothing else
             },
             waiting.request);
}

void Machine::serve_timestamps(RequestToken from, const proto::TimestampRequest& request) {
  if (request.wants_revision) {
    if (auto whole = check_whole(); !whole) return reply(from, whole.error());
  }
  const bool is_regional = grants_.is_active();
  if (is_regional) {
    if (auto ready = prepare_timestamps(from, request); !ready) return reply(from, ready.error());
  }
  if (const auto first = clock_.take(request.count, host_.now(), wall_.trusted())) {
    drawn_ = true;
    proto::TimestampReply given{*first};
    if (is_regional) given.regional = regional_time(request, *first);
    if (request.wants_revision) {
      given.revision = record_.revision;
      given.leadership = static_cast<uint64_t>(leads_since_.time_since_epoch().count());  // a term may be used again after a snapshot
    }
    return reply(from, given);
  }
  if (beyond_mark_.size() >= options_.waiting_max) {
    return reply(from, error(Code::try_again, "more timestamps are requested than the current time allows"));
  }
  beyond_mark_.push_back({from, request});
  extend_mark();
}

OracleReply Machine::range(const proto::MetaRangeRequest& request) {
  if (request.key == proto::cluster_time_key && request.end.empty())
    return env::MetaRange{record_.revision, {{request.key, codec::encode(wall_.status()), {}, {}, 0, {}}}};
  if (auto whole = check_whole(); !whole) return whole.error();
  if (request.changes) {
    auto page = read_changes(host_.state(), record_, *request.changes);
    if (!page) return page.error();
    page->changes.cluster_level = options_.alone ? needed_ : level();  // an earlier program may open an embedded database
    return *std::move(page);
  }
  if (request.is_paged && !request.end.empty()) {
    proto::MetaPage page = read_page(host_.state(), request.key, request.end, proto::meta_page_bytes);
    page.range.revision = record_.revision;
    if (page.next.empty()) return std::move(page.range);
    return page;
  }
  auto entries = read_entries(host_.state(), request.key, request.end);
  if (!entries) return entries.error();
  return env::MetaRange{record_.revision, std::move(*entries)};
}

OracleReply Machine::keep_alive(LeaseId lease) {
  if (!leases_.renew(lease, host_.now())) {
    return error(Code::not_found, "lease " + std::to_string(lease.value) + " has run out");
  }
  return proto::LeaseReply{lease, static_cast<uint64_t>(leases_.ttl(lease) / milliseconds{1})};
}

/// N4: with its lease a store hears what it must know before it serves on; and that it is to tell what it holds (N5).
OracleReply Machine::orders_for(StoreId store) const {
  env::MetaRange orders{record_.revision, {}};
  for (const Bytes& prefix : {Bytes{proto::written_off_prefix}, Bytes{proto::go_alone_keys(store)}}) {
    auto entries = read_entries(host_.state(), prefix, prefix_end(prefix));
    if (!entries) return entries.error();
    std::ranges::move(*entries, std::back_inserter(orders.entries));
  }
  if (is_awaited(store)) orders.entries.push_back({proto::awaited_key, {}, {}, {}, 0, {}});
  if (grants_.shares_counters()) orders.entries.push_back({proto::regional_clocks_key, {}, {}, {}, 0, {}});
  orders.entries.push_back({.key = proto::level_key, .value = std::to_string(level()), .create_revision = {}, .mod_revision = {}, .version = 0, .lease = {}});
  return orders;
}

OracleReply Machine::heartbeat(const proto::StoreHeartbeatRequest& request) {
  if (auto refusal = written_off(host_.state(), request.store)) return *std::move(refusal);
  const auto row = get_row<StoreRow>(host_.state(), env::Table::range, row_key(store_rows, request.store.value));
  if (!row || row->info.incarnation != request.incarnation) {
    return error(Code::refused,
                 "store " + std::to_string(request.store.value) + " is not registered with incarnation " +
                     std::to_string(request.incarnation.value),
                 "it was started from a copy of its directory, or somewhere else");
  }
  wall_.hear(request.store, request.wall_millis);
  if (auto wait = no_lease_yet(request.store)) return *std::move(wait);
  note_level(request.store, {request.level, request.incarnation});
  stores_.set(request.store, store_lease, host_.now());
  told_level_[request.store] = level();
  return orders_for(request.store);
}

void Machine::watch(RequestToken from, const proto::WatchRequest& request) {
  const Revision first = request.from ? request.from : record_.revision.next();
  if (first <= record_.compacted) {
    return reply(from, error(Code::too_old,
                             "revision " + std::to_string(first.value) + " is forgotten: history begins after " +
                                 std::to_string(record_.compacted.value),
                             "read the range and watch from there on"));
  }
  if (watches_.size() >= options_.watches_max) {
    return reply(from, error(Code::try_again, "the oracle has too many watches"));
  }
  watches_.open(from, request, first, record_.revision, host_.state(), tell());
}

void Machine::list_disk_waiters(std::vector<RequestToken>& out, bool is_log_slow) const {
  if (!is_log_slow) return;
  for (const auto& [cookie, from] : pending_) out.push_back(from);
  for (const Waiting& waiting : beyond_mark_) out.push_back(waiting.from);
}

void Machine::told(ReplicaId from, const proto::PeerBody& body) {
  if (const auto* probe = std::get_if<proto::ClockProbe>(&body)) wall_.told(from, *probe);
}

void Machine::connection_closed(replica::ConnectionId connection) { watches_.close(connection); }

}  // namespace ddb::oracle
