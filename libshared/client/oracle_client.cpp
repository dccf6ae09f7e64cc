#include "client/oracle_client.hpp"

#include <algorithm>
#include <deque>
#include <list>
#include <map>
#include <optional>
#include <utility>

#include "base/assert.hpp"
#include "client/meta_pages.hpp"
#include "codec/archive.hpp"
#include "net/entropy.hpp"
#include "net/wall_clock.hpp"
#include "proto/meta_keys.hpp"

namespace ddb::client {

namespace {

using proto::OracleReply;
using proto::OracleRequest;

constexpr Duration pause_min = std::chrono::milliseconds{10};  // when nobody leads, before asking again; doubled
constexpr Duration pause_max = std::chrono::milliseconds{100};
constexpr Duration silence_max = std::chrono::seconds{5};  // of watches, before the leader is probed
constexpr Duration quiet_wait = std::chrono::seconds{2};    // an election is over by then
constexpr Duration notice_extension = std::chrono::milliseconds{1500};  // OV9: of an attempt that waits for the oracle's disks
constexpr uint32_t timestamps_max = regional::oracle_counters;  // in one request
constexpr Duration recent_max = std::chrono::milliseconds{10};  // a commit at an older one would often have to ask for another
constexpr uint32_t spares_asked = 128;                      // P14
constexpr Duration spare_age_max = std::chrono::milliseconds{50};  // a repeated commit is looked for among all versions since its C0
constexpr Duration near_max = std::chrono::milliseconds{5};  // a leader beside this gateway holds latches for such a round trip
constexpr Duration obstacle_patience = std::chrono::seconds{10};  // longer than regional clocks take to start
constexpr size_t addresses_max = 32;                       // learnt ones included
constexpr Duration members_delay = std::chrono::seconds{1};  // who is done by then needs no other members

/// Repeating these could do them twice: when the last attempt ends without an answer, their outcome is unknown.
bool changes_metadata(const OracleRequest& request) {
  if (const auto* page = std::get_if<proto::MetaStageRequest>(&request)) return page->commits;
  return std::holds_alternative<proto::MetaTxnRequest>(request) || std::holds_alternative<proto::LeaseGrantRequest>(request) ||
         std::holds_alternative<proto::LeaseRevokeRequest>(request);
}

AskOracle asking(OracleClient& oracle) {
  return [&oracle](OracleRequest request, Done<OracleReply> done) { oracle.call(std::move(request), std::move(done)); };
}

/// The one kind of reply that a kind of request has.
template <class T>
Done<OracleReply> expecting(Done<T> done) {
  return [done = std::move(done)](Result<OracleReply> reply) mutable {
    if (!reply) return done(std::unexpected(std::move(reply.error())));
    if (auto* error = std::get_if<Error>(&*reply)) return done(std::unexpected(std::move(*error)));
    auto* value = std::get_if<T>(&*reply);
    if (value == nullptr) return done(fail(Code::bad_data, "the oracle's reply is not of the kind asked for"));
    done(std::move(*value));
  };
}

}  // namespace

struct OracleClient::Impl : std::enable_shared_from_this<Impl> {
  struct Call {
    Bytes body;
    Done<OracleReply> done;
    Instant deadline;
    bool changes = false;   // see changes_metadata
    bool is_harmless = false;  // if it is carried out unknown to the caller
    bool in_doubt = false;  // an attempt was sent and not answered
    size_t attempts = 0;    // since the last pause
  };
  using CallPtr = std::shared_ptr<Call>;

  struct Watch {
    Bytes key;
    Bytes end;
    Revision next;  // all below has been reported; zero: from now
    WatchEvents events;
    size_t member = 0;      // where it is open
    uint64_t stream = 0;    // zero: not open
  };

  struct Member {
    net::Address address;
    std::unique_ptr<Channel> channel;
    std::string trouble;  // why its last attempt failed
    bool listed = true;   // a member, as far as is known; else a first hint, or one that was removed
    bool is_stranger = false;  // the last attempt has found somebody else there
    bool has_cluster = false;  // by its last Hello
  };

  Impl(net::Loop& the_loop, net::Identity& the_identity, OracleClientOptions the_options, regional::Clock& the_clock)
      : loop{the_loop}, identity{the_identity}, options{std::move(the_options)}, retry{loop}, clock{the_clock}, renewal{loop}, probe{loop}, look{loop}, request_id{net::entropy()} {
    DDB_ASSERT(!options.addresses.empty());
    for (const auto& address : options.addresses) members.push_back({address, nullptr, {}});
  }

  Channel& channel(size_t member) {
    auto& slot = members[member];
    if (!slot.channel)
      slot.channel = std::make_unique<Channel>(
          loop, identity, slot.address,
          [this, member](const proto::Hello& hello) {
            members[member].has_cluster = hello.cluster != 0;
            if (identity.cluster == 0) identity.cluster = hello.cluster;
          },
          options.channel);
    return *slot.channel;
  }

  // Who leads: a guess, corrected by redirects and failures.
  void follow(const std::string& leader, size_t from);
  void leave(size_t member);
  void set_leader(size_t member);
  void offer_members(Channel& to, Instant now);
  bool is_spare(const Member& member) const;
  std::optional<size_t> place_of(const net::Address& address);

  // Who the members are.
  void read_members();
  void learn(const Bytes& addresses);

  // Calls.
  void attempt(CallPtr call);
  void answered(CallPtr call, size_t member, Result<Bytes> body);
  void judge(CallPtr call, size_t member, OracleReply reply);
  void again(CallPtr call);
  void give_up(Call& call);
  std::string troubles() const;
  void warn_of_wait();
  void resume_later();
  void resume();

  // Timestamps.
  void send_waiters(bool renews = false);
  void send_waiters_soon();
  void want(Done<Timestamp> done);

  // The regional clock.
  void want_above(Timestamp above, From from, Done<Timestamp> done);
  void after(Duration delay, net::Task task);
  void renew_later();
  void warn_of_obstacle(Instant now);

  // Watches.
  WatchId add_watch(Watch watch);
  void open(WatchId id, Watch& watch);
  void watch_reply(WatchId id, Result<Bytes> body);
  void close(Watch& watch);
  void probe_later();

  net::Loop& loop;
  net::Identity& identity;
  OracleClientOptions options;
  std::vector<Member> members;
  size_t leader = 0;

  net::Timer retry;
  Duration pause = pause_min;
  std::vector<CallPtr> paused;
  std::optional<Instant> unanswered;  // since when; max: that has been told

  std::deque<Done<Timestamp>> waiters;  // for timestamps, not yet in a request
  bool timestamps_in_flight = false;
  Timestamp highest;  // of those given
  Instant highest_asked{};
  Instant highest_heard{};
  bool spares_wanted = false;
  Timestamp next_spare;
  uint32_t spares_left = 0;
  Instant spares_until{};

  regional::Clock& clock;
  net::Timer renewal;
  std::list<net::Timer> delays;
  std::optional<Instant> hindered;  // since when the clock gives nothing; max: that has been told

  std::map<WatchId, Watch> watches;
  WatchId last_watch = 0;
  net::Timer probe;
  Instant watch_heard{};
  net::Timer look;
  bool looked = false;  // for the members, or is about to

  uint64_t request_id;  // of the next transaction: a random start, so that no two clients share one
};

void OracleClient::Impl::set_leader(size_t member) {
  leader = member;
  for (auto& [id, watch] : watches)
    if (watch.member != leader) close(watch);
  if (!watches.empty()) resume_later();
}

/// FW1.
void OracleClient::Impl::offer_members(Channel& to, Instant now) {
  if (!to.wants_forwarders(now)) return;
  to.offer_forwarders([this] {
    std::vector<net::Address> addresses;
    for (const Member& member : members)
      if (!is_spare(member)) addresses.push_back(member.address);
    return addresses;
  });
}

/// `from` says that `address` leads; empty: it does not know.
void OracleClient::Impl::follow(const std::string& address, size_t from) {
  const auto parsed = net::parse_address(address);
  if (!parsed) return leave(from);
  const auto member = place_of(*parsed);
  if (!member) return leave(from);
  if (*member == leader) return;
  // The others may take an election timeout to notice what is known here already.
  const auto& channel = members[*member].channel;
  if (!channel || channel->responsive()) return set_leader(*member);
  offer_members(*channel, net::Loop::now());
  leave(from);
}

/// To the next one that answers, as far as is known; who is silent costs an attempt's time, and is heard of once it is back. If none
/// does: to the next one that is worth asking, or just the next one.
void OracleClient::Impl::leave(size_t member) {
  if (leader != member) return;
  const auto next = [&](auto&& worth_asking) {
    size_t i = (member + 1) % members.size();
    while (i != member && !worth_asking(members[i])) i = (i + 1) % members.size();
    return i;
  };
  const auto answers = [](const Member& one) { return !one.channel || one.channel->responsive(); };
  size_t to = next(answers);
  if (to == member && !answers(members[member])) to = next([this](const Member& one) { return !is_spare(one); });
  if (to == member && !answers(members[member])) to = (member + 1) % members.size();
  set_leader(to);
}

/// Asked only when nobody else answers.
bool OracleClient::Impl::is_spare(const Member& member) const {
  return !member.listed && member.channel && !member.channel->responsive();
}

/// Finds the address among the members, or adds it; when there are too many, in place of one that has gone.
std::optional<size_t> OracleClient::Impl::place_of(const net::Address& address) {
  const auto found = std::ranges::find(members, address, &Member::address);
  if (found != members.end()) return static_cast<size_t>(found - members.begin());
  if (members.size() < addresses_max) {
    members.push_back({address, nullptr, {}});
    return members.size() - 1;
  }
  for (size_t i = 0; i < members.size(); ++i) {
    if (i == leader || !is_spare(members[i]) || !members[i].channel->idle()) continue;
    members[i] = {address, nullptr, {}};
    return i;
  }
  return std::nullopt;
}

/// Z1: who the members are is in the log, and under a key; what this client was started with is a first hint.
void OracleClient::Impl::read_members() {
  auto call = std::make_shared<Call>();
  call->body = codec::encode(OracleRequest{proto::MetaRangeRequest{proto::oracles_key, {}}});
  call->deadline = net::Loop::now() + options.timeout;
  call->done = expecting<env::MetaRange>([this](Result<env::MetaRange> range) {
    if (!range) return look.after(silence_max, [this] { read_members(); });
    if (!range->entries.empty()) learn(range->entries.front().value);
    add_watch({.key = proto::oracles_key,
               .end = {},
               .next = range->revision.next(),
               .events = {.changed =
                              [this](const proto::WatchReply& reply) {
                                if (!reply.events.empty()) learn(reply.events.back().entry.value);
                              },
                          .lost = [this](const Error&) { look.after({}, [this] { read_members(); }); }}});
  });
  attempt(std::move(call));
}

void OracleClient::Impl::learn(const Bytes& addresses) {
  const auto all = net::parse_addresses(addresses);
  if (!all) return;
  for (auto& member : members) member.listed = std::ranges::find(*all, member.address) != all->end();
  for (const auto& address : *all) (void)place_of(address);
}

void OracleClient::Impl::attempt(CallPtr call) {
  const Instant now = net::Loop::now();
  const Duration left = call->deadline - now;
  if (left <= Duration::zero()) return give_up(*call);
  ++call->attempts;
  offer_members(channel(leader), now);
  Bytes body = call->body;
  const Duration timeout = std::min(left, options.attempt_timeout);
  const auto timeout_ms = static_cast<uint32_t>(std::chrono::ceil<std::chrono::milliseconds>(timeout).count());
  const proto::Queueing queueing{.timeout_ms = call->is_harmless ? timeout_ms : 0};
  Extend extend = [end = call->deadline] { return std::min(end, net::Loop::now() + notice_extension); };
  channel(leader).request(proto::oracle_range, std::move(body), timeout,
                          [this, call = std::move(call), member = leader](Result<Bytes> reply) mutable {
                            answered(std::move(call), member, std::move(reply));
                          }, proto::Errand::goes_on, queueing, std::move(extend));
}

void OracleClient::Impl::answered(CallPtr call, size_t member, Result<Bytes> body) {
  // Z4: another cluster, or another program, may have got the address that a member had. That is no answer of this oracle, as long as it
  // may have others.
  bool& is_stranger = members[member].is_stranger;
  if (body) {
    auto reply = codec::decode<OracleReply>(*body);
    if (!reply) return call->done(std::unexpected(std::move(reply.error())));
    const auto* refusal = std::get_if<Error>(&*reply);
    is_stranger = refusal != nullptr && refusal->code == Code::refused && identity.cluster != 0 && !members[member].has_cluster;
    if (!is_stranger) return judge(std::move(call), member, std::move(*reply));
    // It may have joined since its Hello. That of a new connection will tell.
    if (auto& old = members[member].channel; old->idle()) loop.post([retired = std::shared_ptr{std::move(old)}] {});
    body = std::unexpected(*refusal);
  } else {
    is_stranger = net::is_of_another_cluster(body.error()) || (body.error().code == Code::bad_data && identity.cluster != 0);
  }
  const Error& error = body.error();
  members[member].trouble = error.message;
  const bool hopeless = is_stranger ? std::ranges::all_of(members, &Member::is_stranger)
                                    : error.code == Code::refused || error.code == Code::bad_data || error.code == Code::too_long;
  if (hopeless) return call->done(std::unexpected(error));
  call->in_doubt = call->in_doubt || error.code == Code::unknown_outcome;
  if (error.code != Code::try_again) leave(member);
  again(std::move(call));
}

void OracleClient::Impl::judge(CallPtr call, size_t member, OracleReply reply) {
  if (const auto* redirect = std::get_if<proto::OracleRedirect>(&reply)) {
    members[member].trouble = to_string(members[member].address) + ": not the leader";
    follow(redirect->leader, member);
    return again(std::move(call));
  }
  const auto* error = std::get_if<Error>(&reply);
  if (error == nullptr) {
    pause = pause_min;
    unanswered.reset();
    if (!std::exchange(looked, true)) look.after(members_delay, [this] { read_members(); });
    return call->done(std::move(reply));
  }
  // A leader that fell with the change under way: a repetition finds what became of it, by its request id.
  const bool in_doubt = error->code == Code::unknown_outcome;
  if (!in_doubt && error->code != Code::try_again && error->code != Code::not_leader) return call->done(std::unexpected(*error));
  call->in_doubt = call->in_doubt || in_doubt;
  members[member].trouble = to_string(members[member].address) + ": " + error->message;
  call->attempts = members.size();  // the leader is known, so pause
  again(std::move(call));
}

/// At once while there is an address that this call has not asked; else after a pause.
void OracleClient::Impl::again(CallPtr call) {
  const auto spare = std::ranges::count_if(members, [this](const Member& member) { return is_spare(member); });
  if (call->attempts + static_cast<size_t>(spare) < members.size()) return attempt(std::move(call));
  call->attempts = 0;
  paused.push_back(std::move(call));
  warn_of_wait();
  resume_later();
}

/// Whoever sits before a screen learns what the silence is about.
void OracleClient::Impl::warn_of_wait() {
  const Instant now = net::Loop::now();
  if (!unanswered) unanswered = now;
  if (!options.warning || now - *unanswered < quiet_wait) return;
  unanswered = Instant::max();
  options.warning("still waiting: no oracle answers (" + troubles() + ")");
}

void OracleClient::Impl::resume_later() {
  if (retry.pending()) return;
  retry.after(pause, [this] { resume(); });
  pause = std::min(2 * pause, pause_max);
}

void OracleClient::Impl::resume() {
  for (auto& call : std::exchange(paused, {})) attempt(std::move(call));
  for (auto& [id, watch] : watches)
    if (watch.stream == 0) open(id, watch);
}

std::string OracleClient::Impl::troubles() const {
  std::string text;
  for (const auto& member : members) {
    if (is_spare(member)) continue;
    if (!text.empty()) text += "; ";
    text += member.trouble.empty() ? to_string(member.address) + ": not asked" : member.trouble;
  }
  return text;
}

void OracleClient::Impl::give_up(Call& call) {
  unanswered.reset();
  if (call.changes && call.in_doubt)
    return call.done(fail(Code::unknown_outcome, "the oracle did not confirm a change in time (" + troubles() + ")",
                          "read it back to see whether it happened"));
  call.done(fail(Code::unavailable, "no oracle answers (" + troubles() + ")", "check the addresses, or start the oracle"));
}

/// One request in flight serves the waiters that were there when it left (O1); later ones take the next. `renews`: it leaves without
/// waiters too, for the regional clock's grant.
void OracleClient::Impl::send_waiters(bool renews) {
  if (timestamps_in_flight || (waiters.empty() && !renews)) return;
  timestamps_in_flight = true;
  const uint32_t spares = std::exchange(spares_wanted, false) ? spares_asked : 0;
  const auto count = static_cast<uint32_t>(std::min<size_t>(waiters.size(), timestamps_max - 1 - spares));
  std::vector<Done<Timestamp>> served;
  for (uint32_t i = 0; i < count; ++i) {
    served.push_back(std::move(waiters.front()));
    waiters.pop_front();
  }
  if (options.figures != nullptr && count > 0) {
    ++options.figures->timestamp_requests;
    options.figures->timestamps += count;
  }
  auto call = std::make_shared<Call>();
  // One more, above all of these: a short transaction commits at it, and needs no second trip to the oracle (P2).
  const auto question = clock.ask(spares + count + 1, net::Loop::now());
  call->body = codec::encode(OracleRequest{question.request});
  call->deadline = question.asked + options.timeout;
  call->done = expecting<proto::TimestampReply>([this, spares, served = std::move(served), question](Result<proto::TimestampReply> reply) mutable {
    const Instant asked = question.asked;
    timestamps_in_flight = false;
    if (reply) {
      highest = Timestamp{reply->first.value + spares + served.size()};
      highest_asked = asked;
      highest_heard = net::Loop::now();
      clock.note_round_trip(highest_heard - asked);
      clock.hear(question, *reply, highest_heard);
    }
    if (clock.is_watched()) renew_later();
    if (reply && spares > 0 && highest_heard - asked <= near_max) {
      next_spare = reply->first;
      spares_left = spares;
      spares_until = asked + spare_age_max;
    }
    send_waiters();
    for (uint64_t i = 0; i < served.size(); ++i)
      served[i](reply ? Result<Timestamp>{Timestamp{reply->first.value + spares + i}} : std::unexpected(reply.error()));
  });
  attempt(std::move(call));
}

/// All who ask in one turn of the loop share a request.
void OracleClient::Impl::send_waiters_soon() {
  loop.post([weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->send_waiters();
  });
}

void OracleClient::Impl::want(Done<Timestamp> done) {
  waiters.push_back(std::move(done));
  if (waiters.size() == 1) send_waiters_soon();
}

/// RC6.
void OracleClient::Impl::want_above(Timestamp above, From from, Done<Timestamp> done) {
  const Instant now = net::Loop::now();
  const auto next = from == From::nearest ? clock.next(above, now) : regional::Clock::Next{.wait = clock.oracle_delay(above, now)};
  if (next.ts) return after({}, [ts = next.ts, done = std::move(done)]() mutable { done(ts); });
  if (next.wait > Duration{})
    return after(next.wait, [this, above, from, done = std::move(done)]() mutable { want_above(above, from, std::move(done)); });
  want([this, above, from, done = std::move(done)](Result<Timestamp> ts) mutable {
    ts && !clock.will_do(*ts, above) ? want_above(above, from, std::move(done)) : done(std::move(ts));
  });
}

void OracleClient::Impl::after(Duration delay, net::Task task) {
  const auto timer = delays.emplace(delays.end(), loop);
  timer->after(delay, [this, timer, task = std::move(task)]() mutable {
    net::Task due = std::move(task);
    delays.erase(timer);
    due();
  });
}

/// RC1. A request in flight does the same when it ends.
void OracleClient::Impl::renew_later() {
  const Instant now = net::Loop::now();
  warn_of_obstacle(now);
  renewal.after(std::max(clock.renewal_due(), now) - now, [this] { send_waiters(clock.is_watched()); });
}

void OracleClient::Impl::warn_of_obstacle(Instant now) {
  const std::string obstacle = options.warning && clock.is_on() ? clock.obstacle(now) : "";
  if (obstacle.empty()) return hindered.reset();
  if (!hindered) hindered = now;
  if (now - *hindered < obstacle_patience) return;
  hindered = Instant::max();
  options.warning("regional clocks are on, but this program waits for the oracle's timestamps: " + obstacle + "; see ddb-regions(7)");
}

OracleClient::WatchId OracleClient::Impl::add_watch(Watch watch) {
  const WatchId id = ++last_watch;
  open(id, watches[id] = std::move(watch));
  return id;
}

void OracleClient::Impl::open(WatchId id, Watch& watch) {
  watch.member = leader;
  const OracleRequest request{proto::WatchRequest{.key = watch.key, .end = watch.end, .from = watch.next}};
  watch.stream = channel(leader).open_stream(proto::oracle_range, codec::encode(request),
                                             [this, id](Result<Bytes> body) { watch_reply(id, std::move(body)); });
  watch_heard = net::Loop::now();
  probe_later();
}

void OracleClient::Impl::close(Watch& watch) {
  if (watch.stream == 0) return;
  auto& at = channel(watch.member);
  at.cancel(watch.stream);
  if (at.up())
    at.request(proto::oracle_range, codec::encode(OracleRequest{proto::WatchCancelRequest{watch.stream}}),
               options.attempt_timeout, [](Result<Bytes>) {});
  watch.stream = 0;
}

void OracleClient::Impl::watch_reply(WatchId id, Result<Bytes> body) {
  const auto found = watches.find(id);
  if (found == watches.end()) return;  // it was given up while everything that waited for this connection was told of its end
  Watch& watch = found->second;
  const size_t member = watch.member;
  const auto reply = body ? codec::decode<OracleReply>(*body) : Result<OracleReply>{std::unexpected(body.error())};
  watch_heard = net::Loop::now();
  if (const auto* changes = reply ? std::get_if<proto::WatchReply>(&*reply) : nullptr) {
    if (changes->revision < watch.next) return;
    watch.next = changes->revision.next();
    const auto changed = watch.events.changed;  // a copy: the callback may unwatch
    return changed(*changes);
  }
  watch.stream = 0;
  const auto* error = reply ? std::get_if<Error>(&*reply) : &reply.error();
  if (error != nullptr && error->code == Code::too_old) {
    const auto lost = std::move(watch.events.lost);
    watches.erase(id);
    return lost(*error);
  }
  if (const auto* redirect = reply ? std::get_if<proto::OracleRedirect>(&*reply) : nullptr) {
    follow(redirect->leader, member);
  } else if (!body) {
    leave(member);
  }
  resume_later();
}

/// A hung leader sends no changes, and no word of it: a call finds out, and takes the watches along.
void OracleClient::Impl::probe_later() {
  if (probe.pending()) return;
  probe.after(silence_max, [this] {
    if (watches.empty()) return;
    if (net::Loop::now() - watch_heard >= silence_max) {
      // Not a timestamp: that would keep an idle oracle's log busy.
      auto call = std::make_shared<Call>();
      call->body = codec::encode(OracleRequest{proto::MetaRangeRequest{proto::config_replicas, {}}});
      call->deadline = net::Loop::now() + options.timeout;
      call->done = [](Result<OracleReply>) {};
      attempt(std::move(call));
    }
    probe_later();
  });
}

OracleClient::OracleClient(net::Loop& loop, net::Identity& identity, OracleClientOptions options)
    : clock_{net::open_wall_clock(loop), net::entropy() | 1}, impl_{std::make_shared<Impl>(loop, identity, std::move(options), clock_)} {
  if (impl_->options.figures != nullptr) impl_->options.figures->clock = &clock_;
}
OracleClient::~OracleClient() = default;

void OracleClient::timestamp(Done<Timestamp> done) { impl_->want(std::move(done)); }

void OracleClient::timestamp_above(Timestamp above, From from, Done<Timestamp> done) {
  impl_->want_above(std::max(above, clock_.highest()), from, std::move(done));
}

Timestamp OracleClient::recent_timestamp() const {
  // Far from the oracle there is more to gain.
  const bool recent = net::Loop::now() - impl_->highest_heard < std::max(recent_max, (impl_->highest_heard - impl_->highest_asked) / 2);
  return recent ? impl_->highest : Timestamp{};
}

Timestamp OracleClient::spare_timestamp() {
  if (impl_->spares_left == 0 || net::Loop::now() >= impl_->spares_until) {
    impl_->spares_wanted = true;
    return {};
  }
  --impl_->spares_left;
  return std::exchange(impl_->next_spare, impl_->next_spare.next());
}

env::Kv::Lately OracleClient::lately() const {
  if (!impl_->highest) return {};
  const Duration age = net::Loop::now() - impl_->highest_asked;
  const auto passed = static_cast<uint64_t>(age / std::chrono::milliseconds{1});
  return {impl_->highest, Timestamp{impl_->highest.value + Timestamp::of(passed, 0).value}, age};
}

void OracleClient::call(OracleRequest request, Done<OracleReply> done, Duration timeout) {
  auto call = std::make_shared<Impl::Call>();
  call->changes = changes_metadata(request);
  // A lease that nobody knows of runs out.
  call->is_harmless = std::holds_alternative<proto::MetaRangeRequest>(request) || std::holds_alternative<proto::LeaseGrantRequest>(request);
  call->body = codec::encode(request);
  call->done = std::move(done);
  call->deadline = net::Loop::now() + (timeout > Duration::zero() ? timeout : impl_->options.timeout);
  impl_->attempt(std::move(call));
}

void OracleClient::range(Bytes key, Bytes end, Done<env::MetaRange> done) {
  read_in_pages(asking(*this), {std::move(key), std::move(end)}, std::move(done));
}

void OracleClient::changes(env::MetaChangesQuery query, Done<env::MetaChanges> done) {
  read_changes_in_pages(asking(*this), std::move(query), std::move(done));
}

void OracleClient::stamp(Done<proto::TimestampReply> done) {
  call(proto::TimestampRequest{.wants_revision = true}, expecting(std::move(done)));
}

void OracleClient::stage(proto::MetaStageRequest request, Done<env::MetaTxnResult> done) {
  request.txn.request_id = impl_->request_id++;
  call(std::move(request), expecting(std::move(done)));
}

void OracleClient::txn(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops, Done<env::MetaTxnResult> done) {
  call(proto::MetaTxnRequest{std::move(compares), std::move(ops), impl_->request_id++}, expecting(std::move(done)));
}

void OracleClient::grant(uint64_t ttl_ms, Done<proto::LeaseReply> done) {
  call(proto::LeaseGrantRequest{ttl_ms}, expecting(std::move(done)));
}

void OracleClient::keep_alive(LeaseId lease, Done<proto::LeaseReply> done) {
  call(proto::LeaseKeepAliveRequest{lease}, expecting(std::move(done)));
}

void OracleClient::revoke(LeaseId lease, Done<proto::DoneReply> done) {
  call(proto::LeaseRevokeRequest{lease}, expecting(std::move(done)));
}

void OracleClient::register_store(proto::RegisterStoreRequest request, Done<proto::RegisterStoreReply> done) {
  call(std::move(request), expecting(std::move(done)));
}

void OracleClient::heartbeat(proto::StoreHeartbeatRequest request, Done<proto::DoneReply> done) {
  call(std::move(request), expecting(std::move(done)));
}

void OracleClient::status(const net::Address& address, Done<proto::OracleStatusReply> done) {
  const auto found = std::ranges::find(impl_->members, address, &Impl::Member::address);
  DDB_ASSERT(found != impl_->members.end());
  impl_->channel(static_cast<size_t>(found - impl_->members.begin()))
      .request(proto::oracle_range, codec::encode(OracleRequest{proto::OracleStatusRequest{}}), impl_->options.attempt_timeout,
               [done = expecting(std::move(done))](Result<Bytes> body) mutable {
                 done(body ? codec::decode<OracleReply>(*body) : std::unexpected(body.error()));
               });
}

OracleClient::WatchId OracleClient::watch(Bytes key, Bytes end, Revision from, WatchEvents events) {
  return impl_->add_watch({.key = std::move(key), .end = std::move(end), .next = from, .events = std::move(events)});
}

void OracleClient::unwatch(WatchId id) {
  const auto found = impl_->watches.find(id);
  if (found == impl_->watches.end()) return;
  impl_->close(found->second);
  impl_->watches.erase(found);
}

std::vector<proto::LinkFault> OracleClient::link_faults() const {
  std::vector<proto::LinkFault> faults;
  for (const auto& member : impl_->members)
    if (auto fault = member.listed && member.channel ? member.channel->link_fault() : std::nullopt) faults.push_back(*std::move(fault));
  return faults;
}

net::Loop& OracleClient::loop() { return impl_->loop; }
const net::Identity& OracleClient::identity() const { return impl_->identity; }
void OracleClient::set_cluster(uint64_t cluster) { impl_->identity.cluster = cluster; }
std::vector<net::Address> OracleClient::addresses() const {
  std::vector<net::Address> out;
  for (const auto& member : impl_->members) out.push_back(member.address);
  return out;
}

}  // namespace ddb::client
