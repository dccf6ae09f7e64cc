#include "client/router.hpp"

#include <algorithm>
#include <random>
#include <utility>

#include "client/later.hpp"
#include "client/plain_read.hpp"
#include "client/pushdown_suspensions.hpp"
#include "client/pushdown_trials.hpp"
#include "client/timeout_scaling.hpp"
#include "codec/archive.hpp"
#include "codec/key.hpp"
#include "env/random.hpp"
#include "net/entropy.hpp"
#include "policy/locality.hpp"
#include "proto/held_ids.hpp"
#include "proto/overload.hpp"
#include "proto/pushdown.hpp"
#include "proto/within.hpp"
#include "txn/nearest.hpp"

namespace ddb::client {

namespace {

using proto::RangeReply;
using proto::RangeRequestBody;

constexpr Duration resend_pause_min = std::chrono::milliseconds{2};
constexpr Duration resend_pause_max = std::chrono::milliseconds{100};
constexpr uint64_t answers_per_note = 16;  // of the present: to note each would cost a tenth of a read
constexpr Duration near_patience = std::chrono::milliseconds{300};
constexpr Duration near_leader_max = std::chrono::milliseconds{5};
constexpr uint32_t long_page_rows = 2048;  // backups ask for at least so many
constexpr size_t extended_bytes_min = 16 << 10;  // OV9: of a request with so many keys that reading them may take seconds
constexpr uint32_t near_in_a_row = 1024;  // then others have their turn, and it is found out how near they are

/// The first repetition goes at once: most likely the answer named the new leader. The pauses grow by a quarter each, so whatever
/// was away is found within a quarter of the time that it was away.
Duration pause_before(uint32_t repeats) {
  if (repeats <= 1) return {};
  Duration pause = resend_pause_min;
  for (; repeats > 2 && pause < resend_pause_max; --repeats) pause += pause / 4;
  return std::min(pause, resend_pause_max);
}

/// Another replica leads, or another range holds the keys, than was believed.
bool is_misrouted(const RangeReply& reply) {
  const auto* error = std::get_if<Error>(&reply);
  return std::holds_alternative<proto::Redirect>(reply) || (error != nullptr && error->code == Code::wrong_range);
}

bool is_for_anybody(const RangeRequestBody& body) {
  if (const auto* validate = std::get_if<proto::ValidateRequest>(&body)) return validate->anywhere;
  const auto* read = std::get_if<proto::ReadRequest>(&body);
  return read != nullptr && read->anywhere;
}

/// X4: such a page keeps a node from its other work. Every write waits for the leader, and for only one of the followers.
bool spares_leader(const RangeRequestBody& body) {
  const auto* read = std::get_if<proto::ReadRequest>(&body);
  return read != nullptr && read->scan && (read->rows_max >= long_page_rows || read->parts > 0);
}

/// X6: other parts of the scan are under way, and each should have a node to itself.
bool is_part(const RangeRequestBody& body) {
  const auto* read = std::get_if<proto::ReadRequest>(&body);
  return read != nullptr && read->parts > 0;
}

uint64_t table_of_key(BytesView key) {
  uint64_t table = 0, index = 0;
  (void)codec::take_key_prefix(key, table, index);
  return table;
}

/// OV5: each database has one flow for the pages of long scans, one for other scans, and one for all other requests.
uint32_t flow_of(BytesView key, const RangeRequestBody& body) {
  const auto* read = std::get_if<proto::ReadRequest>(&body);
  const bool scans = read != nullptr && read->scan;
  return static_cast<uint32_t>(table_of_key(key) >> proto::object_ids_log2) * 3 + (spares_leader(body) ? 2 : scans ? 1 : 0);
}

/// PD3: a current read is short, and its timestamp may be an old one.
Timestamp lasting_read_ts(const proto::ReadRequest& read) { return read.wants_current ? Timestamp{} : read.read_ts; }

/// Why the nearest replica has not answered a read of the past, and what counts that; null: it has.
struct SentOn {
  const char* reason;
  uint64_t Figures::* figure;
};
constexpr SentOn silent_near{"no near one answers", &Figures::sent_on_unfit};
const SentOn* sent_on(const RangeReply& reply) {
  static constexpr SentOn behind{"the nearest is behind", &Figures::sent_on_behind};
  static constexpr SentOn locked{"a transaction is under way", &Figures::sent_on_locked};
  static constexpr SentOn unfit{"the nearest cannot serve", &Figures::sent_on_unfit};
  if (std::holds_alternative<proto::Redirect>(reply)) return &unfit;
  const auto* why = std::get_if<proto::Behind>(&reply);
  if (why == nullptr) return nullptr;
  if (why->why == proto::Behind::Why::not_closed) return &behind;
  return why->why == proto::Behind::Why::locked ? &locked : &unfit;
}

/// As codec::encode(RangeRequest{epoch, body}), without a copy of the body.
Bytes encode_request(const proto::Epoch& epoch, const RangeRequestBody& body) {
  constexpr size_t usual_bytes = 127;
  Bytes out;
  out.reserve(usual_bytes);
  codec::Packer packer{out};
  packer.array(2);
  codec::pack(packer, epoch);
  codec::pack(packer, body);
  return out;
}

/// Whoever does not lead names the leader then, instead of answering himself.
std::shared_ptr<const RangeRequestBody> for_leader(const RangeRequestBody& body) {
  auto same = std::make_shared<RangeRequestBody>(body);
  if (auto* read = std::get_if<proto::ReadRequest>(same.get()); read != nullptr) read->anywhere = false;
  if (auto* validate = std::get_if<proto::ValidateRequest>(same.get()); validate != nullptr) validate->anywhere = false;
  return same;
}

}  // namespace

struct Router::Impl : std::enable_shared_from_this<Impl> {
  struct Request {
    Bytes key;
    std::shared_ptr<const RangeRequestBody> body;
    Instant deadline;
    Done<RangeReply> done;
    bool near = false;                // of the past: any replica will do
    const char* reason = "";          // why it went on to the leader
    std::vector<ReplicaId> silent{};  // near ones, asked in vain
    proto::Errand errand;
    Instant expires;
    Extend extend;
    proto::Urgency urgency;
  };

  /// What an attempt does with the pushdown of its request.
  enum class Pushed : uint8_t {
    nothing,   // it has none
    withheld,  // PD2
    sent,
    on_trial,  // PD4
  };

  Impl(RangeCache& the_cache, net::Loop& the_loop, const net::Identity& the_identity, const RouterOptions& the_options)
      : cache{the_cache}, loop{the_loop}, identity{the_identity}, options{the_options}, later{loop} {}

  /// Null: that is no address.
  Channel* channel(const std::string& text) {
    const auto found = channels.find(text);
    if (found != channels.end()) return found->second.get();
    const auto address = net::parse_address(text);
    if (!address) return nullptr;
    return (channels[text] = std::make_unique<Channel>(loop, identity, *address, nullptr, options.channel)).get();
  }

  void count(uint64_t Figures::* figure) {
    if (options.figures != nullptr) ++(options.figures->*figure);
  }

  void finish(Request& request, Result<RangeReply>&& reply) {
    --under_way;
    request.done(std::move(reply));
  }

  void fail_later(Request request, Error error) {
    loop.post([self = weak_from_this(), request = std::move(request), error = std::move(error)]() mutable {
      if (const auto impl = self.lock()) --impl->under_way;
      request.done(std::unexpected(std::move(error)));
    });
  }

  /// The map lacks the way: read it, then try once more.
  void find_out(Request request) {
    count(&Figures::map_reads);
    cache.load([self = weak_from_this(), request = std::move(request)](Result<void> loaded) mutable {
      const auto impl = self.lock();
      if (!impl) return;
      if (!loaded) return impl->finish(request, std::unexpected(loaded.error()));
      impl->dispatch(std::move(request), false);
    });
  }

  struct Target {
    ReplicaId replica;
    Channel* channel = nullptr;
  };

  /// X4. Nullopt: none is known to answer.
  std::optional<Target> choose_near(const txn::RangeMap::Route& route, const Request& request) {
    const auto& silent = request.silent;
    std::vector<Target> targets;
    std::vector<txn::Candidate> candidates;
    for (const auto& replica : txn::RangeMap::targets(route)) {
      const auto* address = cache.map().address(replica.node);
      Channel* to = address != nullptr && replica.role != proto::ReplicaRole::removed ? channel(*address) : nullptr;
      if (to == nullptr || !to->responsive() || std::ranges::find(silent, replica.id) != silent.end()) continue;
      targets.push_back({replica.id, to});
      const size_t labels = options.locality.empty() ? 0 : policy::shared_labels(options.locality, cache.map().locality(replica.node));
      const bool goes_on = to == near_last && near_asked % near_in_a_row != 0;
      const bool spared = replica.id == route.leader && spares_leader(*request.body);
      candidates.push_back({round_trips.least(*address, net::Loop::now()), to->waiting(), labels, goes_on, spared});
    }
    if (targets.empty()) return std::nullopt;
    const Target& chosen = targets[is_part(*request.body) ? txn::idlest_near(candidates) : txn::nearest(candidates, random)];
    near_asked = chosen.channel == std::exchange(near_last, chosen.channel) ? near_asked + 1 : 1;
    return chosen;
  }

  /// Its address; null: not known.
  const std::string* leader_of(const txn::RangeMap::Route& route) const {
    const auto& replicas = route.descriptor.replicas;
    const auto leader = std::ranges::find(replicas, route.leader, &proto::ReplicaInfo::id);
    return leader != replicas.end() ? cache.map().address(leader->node) : nullptr;
  }

  /// FW1.
  void offer_replicas(Channel& to, const txn::RangeMap::Route& route, Instant now) {
    if (!to.wants_forwarders(now)) return;
    to.offer_forwarders([this, replicas = route.descriptor.replicas] {
      std::vector<net::Address> addresses;
      for (const auto& replica : replicas) {
        const std::string* text = cache.map().address(replica.node);
        if (const auto address = net::parse_address(text != nullptr ? *text : "")) addresses.push_back(*address);
      }
      return addresses;
    });
  }

  /// FW1, for a request to no range. Otherwise upkeep would take a node that it cannot reach for dead.
  void offer_connected(Channel& to) {
    if (!to.wants_forwarders(net::Loop::now())) return;
    to.offer_forwarders([this] {
      std::vector<net::Address> addresses;
      for (const auto& [text, other] : channels)
        if (other->up() && !other->link_fault()) addresses.push_back(other->address());
      return addresses;
    });
  }

  /// The leader, or who comes next if its process is known not to answer: one that is connected, for another may have gone as well.
  Result<Target> choose(const txn::RangeMap::Route* route) {
    if (route == nullptr) return fail(Code::unavailable, "no range holds the key", "start nodes: they form the first range");
    const std::string* leader = leader_of(*route);
    if (Channel* to = leader != nullptr ? channel(*leader) : nullptr) {
      if (to->up()) return Target{route->leader, to};
      offer_replicas(*to, *route, net::Loop::now());
    }
    Target first, unheard;
    for (const auto& replica : txn::RangeMap::targets(*route)) {
      const auto* address = cache.map().address(replica.node);
      Channel* to = address != nullptr ? channel(*address) : nullptr;
      if (to == nullptr) continue;
      if (to->up() || (first.channel == nullptr && to->responsive())) return Target{replica.id, to};
      if (first.channel == nullptr) first = {replica.id, to};
      if (unheard.channel == nullptr && to->responsive()) unheard = {replica.id, to};
    }
    if (unheard.channel != nullptr) return unheard;
    if (first.channel != nullptr) return first;
    return fail(Code::unavailable, "no node of range " + std::to_string(route->descriptor.id.value) + " has a known address");
  }

  const Channel* find_channel(NodeId node) {
    const std::string* address = cache.map().address(node);
    const auto found = address != nullptr ? channels.find(*address) : channels.end();
    return found != channels.end() ? found->second.get() : nullptr;
  }

  void dispatch(Request&& request, bool may_load) {
    const auto* route = cache.map().find(request.key);
    const auto near = request.near && route != nullptr ? choose_near(*route, request) : std::nullopt;
    if (request.near && route != nullptr && !near) send_to_leader(request, silent_near);
    auto target = near ? Result<Target>{*near} : choose(route);
    if (!target && may_load) return find_out(std::move(request));
    if (!target) return fail_later(std::move(request), std::move(target.error()));
    if (!proto::is_within(*request.body, route->descriptor.span))
      return fail_later(std::move(request), {Code::wrong_range, "the request spans several ranges", {}, {}});
    if (const auto* read = proto::read_with_pushdown(*request.body)) return push_down(*target, *route, *read, std::move(request));
    transmit(*target, *route, std::move(request), Pushed::nothing);
  }

  PushdownSuspensions::Scope scope_of(const Request& request) const {
    return {identity.cluster, !std::get<proto::ReadRequest>(*request.body).keys.empty()};
  }

  void push_down(const Target& target, const txn::RangeMap::Route& route, const proto::ReadRequest& read, Request&& request) {
    using Turn = PushdownTrials::Turn;
    const Instant now = net::Loop::now();
    const auto scope = scope_of(request);
    if (suspensions.withholds(scope, lasting_read_ts(read), now)) return transmit(target, route, std::move(request), Pushed::withheld);
    if (scope.is_of_keys || read.select.empty()) return transmit(target, route, std::move(request), Pushed::sent);
    const NodeId node = std::ranges::find(route.descriptor.replicas, target.replica, &proto::ReplicaInfo::id)->node;
    const Turn turn = trials.turn_of(read, table_of_key(request.key), node, now);
    if (turn == Turn::later) return trials.wait(read, [this, request = std::move(request)]() mutable { dispatch(std::move(request), true); });
    transmit(target, route, std::move(request), turn == Turn::trial ? Pushed::on_trial : Pushed::sent);
  }

  /// PD1.
  void suspend_pushdown(const Request& request, const Channel& lost, RangeId range) {
    const auto& read = std::get<proto::ReadRequest>(*request.body);
    const auto length = suspensions.suspend(scope_of(request), lasting_read_ts(read), net::Loop::now());
    if (length && suspended) suspended(to_string(lost.address()), range, *length);
  }

  void end_pushdown(const Request& request, Pushed pushed, Result<RangeReply>& reply) {
    const auto& read = std::get<proto::ReadRequest>(*request.body);
    auto* const rows = reply ? std::get_if<proto::ReadReply>(&*reply) : nullptr;
    if (pushed == Pushed::on_trial) trials.end(read, table_of_key(request.key), rows != nullptr, net::Loop::now());
    if (pushed != Pushed::withheld || rows == nullptr) return;
    if (auto applied = apply_pushdown(read, *rows); !applied) *reply = std::move(applied.error());
  }

  /// There are others: to wait for one that stands still, or was lost, is worth no more than a few of its round trips.
  Duration patience_with_near(const Channel& to) const {
    const auto usual = round_trips.least(to_string(to.address()), net::Loop::now());
    return std::min(options.attempt_timeout, std::max<Duration>(near_patience, 4 * usual.value_or(Duration{})));
  }

  void note_round_trip(const Channel& to, Instant sent, bool near) {
    if (!near && ++answers % answers_per_note != 0) return;
    const Instant now = net::Loop::now();
    round_trips.note(to_string(to.address()), now - sent, now);
  }

  /// OV9: each notice gives the request the time of one more attempt. A read is not worth waiting for after it expires (OV4).
  Extend extension_of(const Request& request, size_t bytes) const {
    const bool is_large = bytes >= extended_bytes_min || std::holds_alternative<proto::ValidateRequest>(*request.body);
    if (is_large && request.extend) return [this, extend = request.extend] { return std::min(extend(), net::Loop::now() + options.attempt_timeout); };
    const Instant end = std::holds_alternative<proto::ReadRequest>(*request.body) ? std::min(request.deadline, request.expires) : request.deadline;
    return [this, end] { return std::min(end, net::Loop::now() + options.attempt_timeout); };
  }

  void transmit(const Target& target, const txn::RangeMap::Route& route, Request&& request, Pushed pushed) {
    const Instant now = net::Loop::now();
    const Duration left = request.deadline - now;
    const auto* const read = std::get_if<proto::ReadRequest>(request.body.get());
    if (left <= Duration::zero()) {
      if (pushed == Pushed::on_trial) trials.end(*read, table_of_key(request.key), false, now);
      return fail_later(std::move(request), {Code::unavailable, "no time is left to ask " + to_string(target.channel->address()), {}, {}});
    }
    if (!target.channel->has_open_batch()) count(&Figures::requests);
    offer_replicas(*target.channel, route, now);
    const proto::Epoch& epoch = route.descriptor.epoch;
    Bytes encoded = pushed == Pushed::withheld ? encode_request(epoch, plain_read(*read)) : encode_request(epoch, *request.body);
    // A node that is busy with a page for a moment must not count as lost (PD1).
    const bool computes = pushed >= Pushed::sent && read->keys.empty();
    // Sent again too early, a large request would only add to what the node has to do.
    const Duration patience = request.near && !computes ? patience_with_near(*target.channel) : options.attempt_timeout;
    const Duration timeout = std::min(left, patience + time_for(encoded.size()));
    repeats.sent();
    const proto::Errand errand = request.errand;
    const proto::Urgency urgency = request.urgency;
    proto::Queueing queueing{.flow = flow_of(request.key, *request.body)};
    if (read != nullptr && !read->update_id) {
      const Duration useful = request.expires > now ? std::min(timeout, request.expires - now) : timeout;
      queueing.timeout_ms = static_cast<uint32_t>(std::chrono::ceil<std::chrono::milliseconds>(useful).count());
    }
    Extend extend = extension_of(request, encoded.size());
    target.channel->request(route.descriptor.id, std::move(encoded), timeout,
                            [this, range = route.descriptor.id, to = target, sent = now, pushed,
                             request = std::move(request)](Result<Bytes> body) mutable {
                              if (body) note_round_trip(*to.channel, sent, request.near);
                              else if (pushed >= Pushed::sent && body.error().code == Code::unknown_outcome && !to.channel->up())
                                suspend_pushdown(request, *to.channel, range);
                              auto reply = body ? codec::decode<RangeReply>(*body) : std::unexpected(std::move(body.error()));
                              learn(range, to.replica, body.has_value(), reply);
                              if (reply) learn_ahead(range, request.near, *reply);
                              if (pushed != Pushed::nothing) end_pushdown(request, pushed, reply);
                              answered(std::move(request), std::move(reply), to);
                            }, errand, queueing, std::move(extend), urgency);
  }

  void send_to_leader(Request& request, const SentOn& on) {
    count(on.figure);
    request.near = false;
    request.reason = on.reason;
    request.body = for_leader(*request.body);
  }

  /// X5: whom the nearest cannot tell, the leader can. If it does not answer at all, the next one may.
  void answered(Request&& request, Result<RangeReply>&& reply, const Target& by) {
    const auto* error = reply ? std::get_if<Error>(&*reply) : nullptr;
    if (const auto told = error != nullptr ? proto::time_to_come_back(*error) : std::nullopt) {
      return turned_away(std::move(request), std::move(reply), *told);
    }
    if (request.near && !reply) {
      request.silent.push_back(by.replica);
      return dispatch(std::move(request), true);
    }
    if (const SentOn* on = request.near ? sent_on(*reply) : nullptr; on != nullptr) {
      near_last = nullptr;
      send_to_leader(request, *on);
      return dispatch(std::move(request), true);
    }
    if (reply && std::holds_alternative<proto::Behind>(*reply)) reply = fail(Code::unavailable, "no replica that answers can read at that time yet");
    if (request.near && reply) count(&Figures::near_reads);
    answerer = by.channel;
    reason = request.near ? "nearest" : request.reason;
    finish(request, std::move(reply));
  }

  /// U11. Who is not to ask again hears of that after the same time: most callers would try again at once.
  void turned_away(Request request, Result<RangeReply> reply, Duration told) {
    count(&Figures::requests_refused);
    const Duration pause = proto::Repeats::pause(told, random.next());
    if (net::Loop::now() + pause >= request.deadline) return finish(request, std::move(reply));
    later.after(pause, [this, again = repeats.take(), request = std::move(request), reply = std::move(reply)]() mutable {
      again ? dispatch(std::move(request), true) : finish(request, std::move(reply));
    });
  }

  /// E1: where any replica tells the present, and where none does any more but the leader.
  void learn_ahead(RangeId range, bool near, const RangeReply& reply) {
    const auto* read = std::get_if<proto::ReadReply>(&reply);
    const bool ahead = read != nullptr && read->ahead;
    if (ahead != near && (read != nullptr || std::holds_alternative<proto::Behind>(reply))) cache.map().learn_ahead(range, ahead);
  }

  /// The reply stays where it is, because moving one is as costly as decoding it.
  void learn(RangeId range, ReplicaId replica, bool has_answered, Result<RangeReply>& reply) {
    if (!has_answered) {
      const bool own_fault = reply.error().code == Code::try_again || reply.error().code == Code::too_long;
      if (!own_fault) cache.map().suspect(range, replica);
      return;
    }
    if (reply && is_misrouted(*reply)) count(&Figures::requests_misrouted);
    const auto* redirect = reply ? std::get_if<proto::Redirect>(&*reply) : nullptr;
    if (redirect != nullptr) {
      cache.map().suspect(range, replica);
      cache.map().learn(*redirect, range);
    }
    if (!reply) reply = std::unexpected(Error{Code::unknown_outcome, "a node's answer cannot be read", {}, {}});
  }

  RangeCache& cache;
  net::Loop& loop;
  const net::Identity& identity;
  RouterOptions options;
  Later later;
  size_t under_way = 0;
  txn::RoundTrips round_trips;
  uint64_t answers = 0;
  const Channel* near_last = nullptr;  // of those near, asked so many times in a row
  uint32_t near_asked = 0;
  proto::Repeats repeats;
  PushdownSuspensions& suspensions = PushdownSuspensions::of_process();
  PushdownTrials trials;
  Suspended suspended;
  Random random{net::entropy()};
  const Channel* answerer = nullptr;
  const char* reason = "";
  std::map<std::string, std::unique_ptr<Channel>> channels;  // by address
};

Router::Router(RangeCache& cache, net::Loop& loop, const net::Identity& identity, const RouterOptions& options)
    : impl_{std::make_shared<Impl>(cache, loop, identity, options)} {}
Router::~Router() = default;

void Router::send(const Bytes& key, std::shared_ptr<const RangeRequestBody> body, uint32_t repeats, Instant deadline,
                  Done<RangeReply> done, proto::Errand errand, Instant expires, Extend extend, proto::Urgency urgency) {
  ++impl_->under_way;
  const bool near = is_for_anybody(*body);
  Impl::Request request{
      .key = key, .body = std::move(body), .deadline = deadline, .done = std::move(done), .near = near, .errand = errand,
      .expires = expires, .extend = std::move(extend), .urgency = urgency};
  const Duration pause = pause_before(repeats);
  if (pause == Duration::zero()) return impl_->dispatch(std::move(request), true);
  impl_->later.after(std::min(pause, std::max(deadline - net::Loop::now(), Duration{0})),
                     [impl = impl_.get(), request = std::move(request)]() mutable { impl->dispatch(std::move(request), true); });
}

void Router::ask(const net::Address& address, const proto::AdminRequest& request, Duration timeout, Done<proto::AdminReply> done) {
  Channel& to = *impl_->channel(to_string(address));
  impl_->offer_connected(to);
  to.request(RangeId{}, codec::encode(request), timeout, [done = std::move(done)](Result<Bytes> body) mutable {
    if (!body) return done(std::unexpected(std::move(body.error())));
    done(codec::decode<proto::AdminReply>(*body));
  });
}

void Router::on_suspension(Suspended tell) { impl_->suspended = std::move(tell); }

bool Router::leads_near(BytesView key) const {
  const auto* route = impl_->cache.map().find(key);
  const auto* address = route != nullptr ? impl_->leader_of(*route) : nullptr;
  const auto round_trip = address != nullptr ? impl_->round_trips.least(*address, net::Loop::now()) : std::nullopt;
  return round_trip && *round_trip <= near_leader_max;
}

bool Router::has_node_below(uint32_t level) const {
  return std::ranges::any_of(impl_->channels, [&](const auto& one) { return one.second->level().value_or(level) < level && one.second->up(); });
}

bool Router::cannot_reach(NodeId node) const {
  const Channel* const channel = impl_->find_channel(node);
  return channel != nullptr && !channel->responsive();
}

bool Router::has_slow_disk(NodeId node) const {
  const Channel* const channel = impl_->find_channel(node);
  if (channel != nullptr && channel->has_slow_disk()) return true;
  return std::ranges::any_of(impl_->channels, [&](const auto& other) { return other.second->has_slow_disk(node); });
}

std::optional<Error> Router::refusal(NodeId node) const {
  const Channel* const channel = impl_->find_channel(node);
  return channel != nullptr ? channel->refusal() : std::nullopt;
}

std::vector<proto::LinkFault> Router::link_faults() const {
  std::vector<proto::LinkFault> faults;
  for (const auto& [address, channel] : impl_->channels)
    if (auto fault = channel->link_fault()) faults.push_back(*std::move(fault));
  return faults;
}

Router::Answerer Router::answerer() const {
  return {impl_->answerer != nullptr ? to_string(impl_->answerer->address()) : std::string{}, impl_->reason};
}

size_t Router::under_way() const { return impl_->under_way; }

RangeCache& Router::cache() { return impl_->cache; }

}  // namespace ddb::client
