#include <doctest/doctest.h>

#include <list>

#include "client/channel.hpp"
#include "codec/archive.hpp"
#include "net/keys.hpp"
#include "server/incoming.hpp"
#include "unit/net/key_directory.hpp"
#include "unit/net/loopback.hpp"

using namespace ddb;
using namespace std::chrono_literals;

namespace {

/// Tells each request how it came. While it is cut off, it greets only forwarders.
struct CutOffServer {
  struct Visitor {
    net::ConnectionPtr connection;
    bool is_forwarded = false;
  };

  explicit CutOffServer(net::Loop& loop)
      : listener{net::Listener::open(loop, net::any_port, {}, std::bind_front(&CutOffServer::accept, this)).value()} {}

  void accept(const net::ConnectionPtr& connection) {
    Visitor& visitor = visitors.emplace_back(Visitor{connection});
    connection->start(
        {.frame = [this, &visitor](BytesView frame) { answer(visitor, codec::decode<proto::Packet>(frame).value()); },
         .closed = [](const Error&) {}});
  }

  void answer(Visitor& visitor, const proto::Packet& packet) {
    const auto say = [&](const proto::Packet& reply) { visitor.connection->send(codec::encode(reply)); };
    if (const auto* hello = std::get_if<proto::Hello>(&packet)) {
      visitor.is_forwarded = !hello->origin.empty();
      if (is_cut_off && !visitor.is_forwarded) return visitor.connection->close();
      return say(proto::Hello{.cluster = 42, .store = store});
    }
    last = std::get<proto::ClientRequest>(packet);  // its Hello is of an earlier release, so no Ping may come
    say(proto::ClientReply{last.id, visitor.is_forwarded ? "forwarded" : "direct"});
  }

  bool has_forwarded_connection() const {
    return std::ranges::any_of(visitors, [](const Visitor& one) { return one.is_forwarded && one.connection->open(); });
  }

  std::unique_ptr<net::Listener> listener;
  std::list<Visitor> visitors{};
  StoreId store{1};
  bool is_cut_off = true;
  proto::ClientRequest last{};
};

struct ForwarderFixture {
  std::unique_ptr<server::Incoming> open_follower() {
    server::Incoming::Events events;
    events.closed = [](replica::ConnectionId) {};
    events.request = [](replica::RequestToken, const proto::ClientRequest&) {
      FAIL_CHECK("the forwarder must not answer itself");
    };
    events.is_peer = [this](const net::Address& at, StoreId store) {
      return at == leader.listener->address() && store.value <= 1;
    };
    auto opened = server::Incoming::open(loop, net::any_port, false, proto::Asked::node, identity, events).value();
    forwarders.push_back(opened->address());
    return opened;
  }

  Bytes ask() {
    if (!channel) channel.emplace(loop, identity, leader.listener->address());
    if (channel->wants_forwarders(net::Loop::now())) channel->offer_forwarders([this] { return forwarders; });
    std::optional<Bytes> answer;
    channel->request(RangeId{7}, "read", 20s, [&](Result<Bytes>&& reply) { answer = reply.value_or("error"); },
                     proto::Errand::begins, {3, 900});
    loop.run_until([&] { return answer.has_value(); });
    return *answer;
  }

  /// Returns how many requests have failed before.
  int ask_until(BytesView wanted) {
    int errors = 0;
    const Instant end = net::Loop::now() + 30s;
    for (Bytes answer; (answer = ask()) != wanted; net::run_for(loop, 50ms)) {
      REQUIRE(net::Loop::now() < end);
      errors += answer == "error";
    }
    return errors;
  }

  bool is_forwarded(const net::Hop& hop) {
    std::optional<bool> is_up;
    const net::PeerLink::Events events{[&](const proto::Hello&) { is_up = true; }, [&](const Error&) { is_up = false; }, {}};
    const net::PeerLink link{loop, identity, follower->address(), events, {.hop = hop}};
    net::run_until(loop, [&] { return is_up.has_value(); }, 30s);
    return *is_up;
  }

  net::Loop loop;
  net::Identity identity;
  CutOffServer leader{loop};
  std::vector<net::Address> forwarders;
  std::unique_ptr<server::Incoming> follower = open_follower();
  std::optional<client::Channel> channel;
};

}  // namespace

TEST_CASE_FIXTURE(ForwarderFixture, "FW1: a request arrives unchanged, and another forwarder replaces a lost one") {
  ask_until("forwarded");
  CHECK(leader.last == proto::ClientRequest{leader.last.id, RangeId{7}, "read", proto::Errand::begins, {3, 900}});
  CHECK(channel->responsive());
  follower = open_follower();
  ask_until("forwarded");
  leader.visitors.clear();
  net::run_until(loop, [&] { return !channel->responsive(); });
}

TEST_CASE_FIXTURE(ForwarderFixture, "FW1: an earlier release does not know forward_to, and gets no requests") {
  CutOffServer earlier{loop};
  earlier.is_cut_off = false;
  forwarders.insert(forwarders.begin(), earlier.listener->address());
  ask_until("forwarded");
  CHECK_FALSE(earlier.visitors.empty());
  CHECK(earlier.last.id == 0);
}

TEST_CASE_FIXTURE(ForwarderFixture, "FW2: a forwarder connects only to its peers") {
  const std::string peer = to_string(leader.listener->address());
  const CutOffServer stranger{loop};
  CHECK_FALSE(is_forwarded({.forward_to = to_string(stranger.listener->address())}));
  CHECK_FALSE(is_forwarded({.forward_to = "no address"}));
  CHECK_FALSE(is_forwarded({.forward_to = peer, .origin = peer}));
  CHECK(is_forwarded({.forward_to = peer}));
  CHECK(stranger.visitors.empty());
  leader.store = StoreId{2};
  CHECK_FALSE(is_forwarded({.forward_to = peer}));
}

TEST_CASE("FW2: a forwarded request has the rights of its sender, and its address") {
  const net::Identified ca = net::authority("one");
  const net::KeyDirectory directory;
  directory.put("ca.crt", ca.certificate_text());
  for (const char* rank : {"member", "gateway", "user"}) directory.put(rank, net::certified({.rank = rank}, &ca));
  net::Keys::use(net::Keys::open(directory.path / "member").value());
  const std::shared_ptr<void> restore{nullptr, [](void*) { net::Keys::use(nullptr); }};
  net::Loop loop;
  const net::Identity identity{42, StoreId{1}};
  std::unique_ptr<server::Incoming> leader;
  server::Incoming::Events events;
  events.closed = [](replica::ConnectionId) {};
  events.request = [&](replica::RequestToken from, const proto::ClientRequest&) {
    leader->reply({from, leader->peer(from.connection)});
  };
  leader = server::Incoming::open(loop, net::any_port, false, proto::Asked::oracle, identity, events).value();
  events.request = {};
  events.is_peer = [&](const net::Address& at, StoreId) { return at == leader->address(); };
  const auto follower = server::Incoming::open(loop, net::any_port, false, proto::Asked::oracle, identity, events).value();

  const auto ask = [&](const char* rank, const net::Hop& hop, const std::optional<proto::OracleRequest>& request) {
    net::PeerLinkOptions options{.connect_timeout = 30s, .hop = hop};
    options.connection.keys = net::Keys::open(directory.path / rank).value();
    client::Channel channel{loop, identity, (hop.forward_to.empty() ? leader : follower)->address(), {}, {options}};
    std::optional<Bytes> answer;
    channel.request(proto::oracle_range, request ? codec::encode(*request) : "unknown", 30s,
                    [&](Result<Bytes>&& reply) { answer = reply.value_or("error"); });
    loop.run_until([&] { return answer.has_value(); });
    return *answer;
  };
  const net::Hop to_leader{.forward_to = to_string(leader->address())};
  CHECK(ask("gateway", to_leader, proto::TimestampRequest{}).starts_with("127.0.0.1:"));
  CHECK(ask("gateway", to_leader, proto::RemoveMemberRequest{}).contains("certificate of an operator"));
  CHECK(ask("gateway", to_leader, std::nullopt).contains("certificate of a member"));
  CHECK(ask("user", to_leader, proto::TimestampRequest{}) == "error");
  CHECK(ask("member", {.origin = "client"}, proto::TimestampRequest{}) == "client");
  CHECK(ask("gateway", {.origin = "client"}, proto::TimestampRequest{}).starts_with("127.0.0.1:"));
}

TEST_CASE_FIXTURE(ForwarderFixture, "FW4: no request fails on the way back, and the forwarded connection ends with its client") {
  ask_until("forwarded");
  leader.is_cut_off = false;
  CHECK(ask_until("direct") == 0);
  net::run_for(loop, 50ms);
  CHECK(leader.has_forwarded_connection());
  channel.reset();
  net::run_until(loop, [&] { return !leader.has_forwarded_connection(); });
}

TEST_CASE_FIXTURE(ForwarderFixture, "FW4: a stream does not stay behind on the forwarded connection") {
  ask_until("forwarded");
  std::vector<Bytes> replies;
  channel->open_stream(RangeId{7}, "watch", [&](const Result<Bytes>& reply) { replies.push_back(reply.value_or("error")); });
  leader.is_cut_off = false;
  ask_until("direct");
  CHECK(replies == std::vector<Bytes>{"forwarded", "error"});
  net::run_until(loop, [&] { return !leader.has_forwarded_connection(); });
}
