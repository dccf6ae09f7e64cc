#include "client/channel.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "client/detour_link.hpp"
#include "client/request_batcher.hpp"
#include "codec/archive.hpp"
#include "proto/disk_notice.hpp"

namespace ddb::client {

namespace {

constexpr uint32_t level_of_batches = 9;  // proto::program_level
constexpr Instant never = Instant::max();
constexpr size_t early_bytes_max = 1 << 10;  // SE5: a server takes only small frames before it has read the Hello
constexpr size_t early_requests_max = 32;
constexpr Duration disk_notice_lasts = std::chrono::seconds{2};

}  // namespace

struct Channel::Impl : std::enable_shared_from_this<Impl> {
  /// The direct connection, or the one through a forwarder. After a switch, both may have requests under way.
  struct Way {
    uint64_t heard = 0;  // last_id when something last came from the server
  };
  struct Waiting {
    Stream reply;                            // of a stream; else `done`
    Done<Bytes> done;
    Instant deadline = never;
    bool waits_for_disk = false;             // as the node has said
    Extend extend;                           // may be empty
    std::optional<proto::ClientRequest> unsent;  // waits for the link to come up
    bool left_early = false;                     // a copy of it has left with the Hello
    const Way* way = nullptr;                    // by which it was sent; null: `unsent`
  };
  using Waiters = std::map<uint64_t, Waiting>;

  Impl(net::Loop& the_loop, const net::Identity& the_identity, const net::Address& the_address,
       std::function<void(const proto::Hello&)> on_up, const ChannelOptions& the_options)
      : loop{the_loop}, identity{the_identity}, address{the_address}, up{std::move(on_up)}, options{the_options}, timer{loop} {}

  void connect() {
    options.link.connection = net::for_requests(options.link.connection);
    link = std::make_unique<net::PeerLink>(
        loop, identity, address,
        net::PeerLink::Events{.up = [this](const proto::Hello& hello) { came_up(direct, hello); },
                              .down = [this](const Error& reason) { went_down(reason); },
                              .packet = [this](proto::Packet&& packet) { received(direct, std::move(packet)); },
                              .greeting = [this] { return early_requests(); }},
        options.link);
    detour.emplace(loop, identity, *link, options.link,
                   DetourLink::Events{.up = [this](const proto::Hello& hello) { came_up(forwarded, hello); },
                                      .down = [this](const Error& reason) { fail_all(forwarded, reason); },
                                      .packet = [this](proto::Packet&& packet) { received(forwarded, std::move(packet)); },
                                      .resumed = [this] { end_streams(forwarded); }});
  }

  /// For new requests.
  net::PeerLink& link_in_use() { return detour->is_active() ? detour->link() : *link; }
  const Way& way_in_use() const { return detour->is_active() ? forwarded : direct; }

  Result<void> check(const Bytes& body) const {
    if (body.size() > proto::request_body_bytes_max)
      return fail(Code::too_long, "a request of " + std::to_string(body.size()) + " bytes is over the limit of " + std::to_string(proto::request_body_bytes_max),
                  "make the transaction smaller");
    if (waiters.size() >= options.waiting_max) return fail(Code::try_again, "too many requests wait for " + to_string(address));
    return {};
  }

  uint64_t add(RangeId range, Bytes&& body, Waiting&& waiting, proto::Errand errand = proto::Errand::goes_on, proto::Queueing queueing = {},
               proto::Urgency urgency = proto::Urgency::now) {
    const uint64_t id = ++last_id;
    proto::ClientRequest request{.id = id, .range = range, .body = std::move(body), .errand = errand, .queueing = queueing};
    if (net::PeerLink& to = link_in_use(); to.up()) {
      const bool may_batch = urgency != proto::Urgency::now || !batcher.empty();
      if (may_batch && level >= level_of_batches && &to == link.get()) batcher.add(std::move(request), urgency);
      else to.send(std::move(request));
      waiting.way = &way_in_use();
    } else {
      waiting.unsent = std::move(request);
      link->retry_now();
    }
    watch_deadline(waiting.deadline);
    waiters.emplace(id, std::move(waiting));
    return id;
  }

  /// A request that a node may drop has no effect, so it need not wait a round trip for the Hello. Until that comes it stays `unsent`.
  std::vector<proto::Packet> early_requests() {
    std::vector<proto::Packet> early;
    for (auto& [id, waiting] : waiters) {
      waiting.left_early = waiting.unsent && waiting.unsent->queueing.timeout_ms > 0 && waiting.unsent->body.size() <= early_bytes_max &&
                           early.size() < early_requests_max;
      if (waiting.left_early) early.emplace_back(*waiting.unsent);
    }
    return early;
  }

  void came_up(Way& way, const proto::Hello& hello) {
    const auto self = shared_from_this();
    way.heard = last_id;
    refusal.reset();
    level = hello.level;
    if (up) up(hello);
    for (auto& [id, waiting] : waiters)
      if (waiting.unsent) {
        if (!waiting.left_early || &way == &forwarded) link_in_use().send(std::move(*waiting.unsent));
        waiting.unsent.reset();
        waiting.way = &way;
      }
    if (&way == &forwarded) end_streams(direct);
  }

  /// Only requests notice that a connection hangs, so streams must not stay on one that gets no more. Their owners open them again.
  void end_streams(const Way& way) {
    const auto is_stream = [&](const auto& one) { return one.second.reply && one.second.way == &way; };
    if (std::ranges::none_of(waiters, is_stream)) return;
    give_up(way);
    fail_all(way, {Code::unavailable, "it is reached by another way now", {}, {}});
  }

  void give_up(const Way& way) {
    has_failed = true;
    &way == &direct ? link->redial() : detour->close();
  }

  void received(Way& way, proto::Packet&& packet) {
    auto* reply = std::get_if<proto::ClientReply>(&packet);
    if (reply == nullptr) return;  // nothing else is meant for a client
    way.heard = last_id;
    if (reply->id == proto::DiskNotice::reply_id) return hear_of_disk(reply->body);
    const auto found = waiters.find(reply->id);
    if (found == waiters.end()) return;  // it gave up
    const auto self = shared_from_this();
    if (found->second.reply) {
      const Stream stream = found->second.reply;  // a copy: the callback may cancel
      stream(std::move(reply->body));
    } else {
      auto done = std::move(found->second.done);
      waiters.erase(found);
      done(std::move(reply->body));
    }
  }

  void hear_of_disk(BytesView body) {
    const auto notice = codec::decode<proto::DiskNotice>(body);
    if (!notice) return;
    slow_until = net::Loop::now() + disk_notice_lasts;
    slow_node = notice->node;
    for (const uint64_t id : notice->requests) {
      const auto found = waiters.find(id);
      if (found == waiters.end()) continue;
      Waiting& waiting = found->second;
      waiting.waits_for_disk = true;
      if (waiting.extend && !notice->is_stalled) waiting.deadline = std::max(waiting.deadline, waiting.extend());
    }
  }

  void went_down(const Error& reason) {
    refusal = reason.code == Code::refused ? std::optional{reason} : std::nullopt;
    fail_all(direct, reason);
  }

  Error reason_for(const Waiting& waiting, const Error& reason) const {
    // PD1: a node may have died of an early request before its Hello has left.
    if (waiting.unsent && waiting.left_early && reason.code == Code::unavailable) return {Code::unknown_outcome, reason.message, reason.hint, {}};
    if (waiting.unsent) return reason;
    return {Code::unknown_outcome, "no answer from " + to_string(address) + ": " + reason.message, {}, {}};
  }

  static void end(Waiting waiting, const Error& reason) {
    if (waiting.reply) {
      waiting.reply(std::unexpected(reason));
    } else {
      waiting.done(std::unexpected(reason));
    }
  }

  /// Unsent requests wait for the direct link.
  void fail_all(const Way& way, const Error& reason) {
    const auto self = shared_from_this();
    has_failed = true;
    if (&way == &direct) batcher.clear();
    Waiters failed;
    for (auto it = waiters.begin(); it != waiters.end();) {
      const auto one = it++;
      if ((one->second.unsent ? &direct : one->second.way) == &way) failed.insert(waiters.extract(one));
    }
    for (auto& [id, waiting] : failed) {
      const Error error = reason_for(waiting, reason);
      end(std::move(waiting), error);
    }
  }

  void watch_deadline(Instant deadline) {
    if (deadline >= timer_at) return;
    timer_at = deadline;
    timer.after(std::max(deadline - net::Loop::now(), Duration{0}), [this] { expire(); });
  }

  void expire() {
    const auto self = shared_from_this();
    const Instant now = net::Loop::now();
    const Error silent{Code::unavailable, to_string(address) + " does not answer in time", {}, {}};
    const Error slow{Code::unavailable, slow_node ? "it waits for a slow disk at node " + std::to_string(slow_node.value) : "its disk is slow", {}, {}};
    timer_at = never;
    const Way* hung = nullptr;
    std::vector<Waiting> late;
    for (auto it = waiters.begin(); it != waiters.end();) {
      if (it->second.deadline <= now) {
        if (const Way* way = it->second.way; way != nullptr && way->heard < it->first) hung = way;
        late.push_back(std::move(it->second));
        it = waiters.erase(it);
      } else {
        watch_deadline(it->second.deadline);
        ++it;
      }
    }
    if (hung != nullptr) give_up(*hung);
    for (auto& waiting : late) {
      const Error error = reason_for(waiting, waiting.waits_for_disk ? slow : silent);
      end(std::move(waiting), error);
    }
    if (hung != nullptr) fail_all(*hung, silent);
  }

  void stop() {
    batcher.clear();
    detour.reset();
    link.reset();
    timer.cancel();
    waiters.clear();
  }

  net::Loop& loop;
  const net::Identity& identity;
  net::Address address;
  std::function<void(const proto::Hello&)> up;
  ChannelOptions options;
  net::Timer timer;
  Instant timer_at = never;
  Way direct;
  Way forwarded;
  bool has_failed = false;  // ever
  Instant slow_until{};
  NodeId slow_node{};  // as in the last DiskNotice
  std::optional<Error> refusal;
  uint64_t last_id = 0;
  Waiters waiters;
  std::unique_ptr<net::PeerLink> link;
  std::optional<DetourLink> detour;  // with `link`
  std::optional<uint32_t> level;     // of the server's program
  RequestBatcher batcher{loop, [this](proto::Packet&& packet) { link->send(std::move(packet)); }};
};

Channel::Channel(net::Loop& loop, const net::Identity& identity, const net::Address& address,
                 std::function<void(const proto::Hello&)> up, const ChannelOptions& options)
    : impl_{std::make_shared<Impl>(loop, identity, address, std::move(up), options)} {
  impl_->connect();
}

Channel::~Channel() { impl_->stop(); }

void Channel::request(RangeId range, Bytes body, Duration timeout, Done<Bytes> done, proto::Errand errand, proto::Queueing queueing, Extend extend,
                      proto::Urgency urgency) {
  if (auto fits = impl_->check(body); !fits) {
    impl_->loop.post([done = std::move(done), error = std::move(fits.error())]() mutable { done(std::unexpected(std::move(error))); });
    return;
  }
  Impl::Waiting waiting;
  waiting.done = std::move(done);
  waiting.extend = std::move(extend);
  waiting.deadline = net::Loop::now() + timeout;
  impl_->add(range, std::move(body), std::move(waiting), errand, queueing, urgency);
}

uint64_t Channel::open_stream(RangeId range, Bytes body, Stream stream) {
  Impl::Waiting waiting;
  waiting.reply = std::move(stream);
  return impl_->add(range, std::move(body), std::move(waiting));
}

bool Channel::wants_forwarders(Instant now) const { return impl_->link->health().is_impaired(now) && impl_->detour->is_idle(); }
void Channel::offer_forwarders(std::function<std::vector<net::Address>()> forwarders) { impl_->detour->offer(std::move(forwarders)); }
std::optional<proto::LinkFault> Channel::link_fault() const { return impl_->link->fault(); }
void Channel::cancel(uint64_t id) { impl_->waiters.erase(id); }
void Channel::expect_gateway() { impl_->link->expect_gateway(); }
bool Channel::up() const { return impl_->link_in_use().up(); }
bool Channel::responsive() const { return !impl_->has_failed || up(); }
const std::optional<Error>& Channel::refusal() const { return impl_->refusal; }
bool Channel::has_slow_disk(NodeId node) const { return up() && node == impl_->slow_node && net::Loop::now() < impl_->slow_until; }
bool Channel::has_open_batch() const { return !impl_->batcher.empty(); }
std::optional<uint32_t> Channel::level() const { return impl_->level; }
bool Channel::idle() const { return impl_->waiters.empty(); }
size_t Channel::waiting() const { return impl_->waiters.size(); }
const net::Address& Channel::address() const { return impl_->address; }

}  // namespace ddb::client
