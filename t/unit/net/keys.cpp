#include "net/keys.hpp"

#include <doctest/doctest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <boost/asio/ip/tcp.hpp>
#include <filesystem>
#include <fstream>
#include <optional>
#include <vector>

#include "certificates.hpp"
#include "key_directory.hpp"
#include "loopback.hpp"

using namespace ddb;
using namespace ddb::net;

namespace {

struct TwoKeys {
  TwoKeys() {
    directory.put("ca.crt", ca.certificate_text());
    directory.put("node", certified({.rank = "member", .name = "node"}, &ca));
    directory.put("ada", certified({.rank = "user", .name = "ada"}, &ca));
  }
  std::shared_ptr<Keys> open(const std::string& name) const {
    auto keys = Keys::open(directory.path / name);
    REQUIRE(keys);
    return *std::move(keys);
  }
  Identified ca = authority("one");
  KeyDirectory directory;
};

/// What becomes of an attempt, to the one who dials; the listener lives as long.
struct Attempt {
  Attempt(Loop& loop, const std::shared_ptr<Keys>& server, const std::shared_ptr<Keys>& client) {
    listener = *Listener::open(loop, any_port,
                               {.connection = {.keys = server}, .refused = [this](const std::string& line) { refused = line; }},
                               [this](ConnectionPtr one) { accepted = std::move(one); });
    const Dialer dialer{loop, listener->address(), std::chrono::seconds{5}, {.keys = client}, [this](Result<ConnectionPtr> done) {
                          dialed = std::move(done);
                        }};
    run_until(loop, [this] { return dialed.has_value(); }, std::chrono::seconds{30});
  }
  std::unique_ptr<Listener> listener;
  ConnectionPtr accepted;
  std::optional<Result<ConnectionPtr>> dialed;
  std::string refused;
};

}  // namespace

TEST_CASE("keys are found by their directory, or by a name in it") {
  const TwoKeys both;
  const std::string place = both.directory.path;
  CHECK(Keys::open(place).error().code == Code::usage);
  CHECK(both.open("node")->can_serve());
  CHECK(Keys::open(place + "/nobody").error().code == Code::not_found);
  CHECK(Keys::open(place + "/none/at/all").error().code == Code::not_found);
  std::filesystem::remove(both.directory.path / "ada.key");
  both.directory.put(".ada.key", "being put in place");
  both.directory.put("ca.key", "the authority's");
  CHECK(Keys::open(place).value()->can_serve());
  CHECK(Keys::open(place + "/").value()->can_serve());
  both.directory.put("node.key", certified({}).key_text(), 0644);
  CHECK(Keys::open(place).error().message == "others can read the key " + place + "/node.key");
}

TEST_CASE("a directory that cannot be read is not an empty one") {
  const KeyDirectory directory;
  CHECK(!Keys::open(directory.path).value()->loaded());
  std::filesystem::create_symlink("loop", directory.path / "loop");
  const auto unreadable = Keys::open(directory.path / "loop");
  REQUIRE(!unreadable);
  CHECK(unreadable.error().message.starts_with("cannot read "));
  std::filesystem::create_symlink("required", directory.path / "required");
  CHECK(Keys::open(directory.path).error().message.find("required") != std::string::npos);
}

TEST_CASE("SE2: whatever happens to the files, a server goes on with the keys that it has") {
  const Identified ca = authority("one"), own = certified({}, &ca);
  const KeyDirectory top;
  std::filesystem::create_directory(top.path / "first");
  const auto fill = [&](const std::string& directory, const Identified& who) {
    std::filesystem::create_directory(top.path / directory);
    top.put(directory + "/ca.crt", ca.certificate_text());
    top.put(directory + "/x", who);
  };
  fill("first", own);
  std::filesystem::create_directory_symlink("first", top.path / "now");
  const auto keys = Keys::open(top.path / "now").value();
  REQUIRE(keys->serve());
  const auto before = keys->context();

  std::filesystem::remove(top.path / "first/x.key");
  CHECK(!keys->reload());
  std::filesystem::remove_all(top.path / "first");
  CHECK(!keys->reload());
  std::filesystem::remove(top.path / "now");
  std::filesystem::create_directory(top.path / "now");
  CHECK(!keys->reload());
  top.put("now/required", "");
  top.put("now/ca.crt", ca.certificate_text());
  CHECK(!keys->reload());
  keys->allow_plain();
  CHECK(!keys->plain_allowed());
  CHECK(keys->context() == before);
  CHECK(keys->can_serve());

  // A swap brings another directory at once.
  std::filesystem::remove_all(top.path / "now");
  fill("second", certified({}, &ca));
  std::filesystem::create_directory_symlink("second", top.path / "new");
  std::filesystem::rename(top.path / "new", top.path / "now");
  CHECK(keys->reload());
  CHECK(keys->context() != before);
  CHECK(!keys->plain_allowed());
}

TEST_CASE("SE1: with keys a client speaks TLS, or not at all; a server speaks to its own machine as well") {
  const TwoKeys both;
  Loop loop;
  const Attempt secured{loop, both.open("node"), both.open("ada")};
  REQUIRE(*secured.dialed);
  CHECK((**secured.dialed)->encrypted());
  CHECK((**secured.dialed)->party() == proto::PeerIdentity{proto::PeerRole::member, "node"});
  CHECK(check_gateway(***secured.dialed));

  std::vector<ConnectionPtr> accepted;
  const auto plain = Listener::open(loop, any_port, {}, [&](ConnectionPtr one) {
    accepted.push_back(std::move(one));
    accepted.back()->limit_frames(16 << 10);  // as all do with those who have yet to say who they are: a ClientHello is too long
    accepted.back()->start({.frame = [](BytesView) {}, .closed = [](const Error&) {}});
  });
  const auto dial = [&](const std::shared_ptr<Keys>& keys) {
    std::optional<Result<ConnectionPtr>> dialed;
    const Dialer dialer{loop, (*plain)->address(), std::chrono::seconds{20}, {.keys = keys}, [&](Result<ConnectionPtr> done) {
                          dialed = std::move(done);
                        }};
    run_until(loop, [&] { return dialed.has_value(); }, std::chrono::seconds{30});
    return *std::move(dialed);
  };
  const auto refused = dial(both.open("ada"));
  REQUIRE(!refused);
  CHECK(refused.error().message.find("support TLS") != std::string::npos);
  const auto server = both.open("node");
  REQUIRE(server->serve());
  CHECK(dial(server));

  // Where the keys should be there are none.
  const KeyDirectory empty;
  const auto none = Keys::open(empty.path).value();
  const auto silent = dial(none);
  REQUIRE(!silent);
  CHECK(silent.error().code == Code::refused);
  none->may_be_missing();
  CHECK(dial(none));
}

TEST_CASE("a server that dies during a handshake is unavailable, and not one without TLS") {
  const TwoKeys both;
  Loop loop;
  int resets = 0;
  std::unique_ptr<Listener> dying;
  dying = *Listener::open(loop, any_port, {}, [&](ConnectionPtr one) {
    if (++resets == 2) loop.post([&dying, queued = std::move(one)] { dying.reset(); });
  });
  std::optional<Result<ConnectionPtr>> dialed;
  const Dialer dialer{
      loop, dying->address(), std::chrono::seconds{20}, {.keys = both.open("ada")}, [&](Result<ConnectionPtr> done) {
        dialed = std::move(done);
      }};
  run_until(loop, [&] { return dialed.has_value(); }, std::chrono::seconds{30});
  CHECK(resets == 2);
  REQUIRE(!*dialed);
  CHECK(dialed->error().code == Code::unavailable);
}

TEST_CASE("SE5: a server begins no handshake for a client that has given up") {
  namespace ip = boost::asio::ip;
  const TwoKeys both;
  Loop loop;
  for (const bool gives_up : {true, false}) {
    std::string refused;
    const auto listener = *Listener::open(
        loop, any_port, {.connection = {.keys = both.open("node")}, .refused = [&](const std::string& line) { refused = line; }},
        [](ConnectionPtr) { FAIL("it was let in"); });
    ip::tcp::socket client{loop.io()};
    client.connect({ip::address_v4::loopback(), listener->address().port});
    client.send(boost::asio::buffer(std::string_view{"\x16\x03\xff\xff\xff no ClientHello"}));
    if (gives_up) client.close();
    run_until(loop, [&] { return !refused.empty(); }, std::chrono::seconds{30});
    CHECK(refused.contains("has left before its handshake") == gives_up);
  }
}

TEST_CASE("a user's certificate is no gateway's") {
  const TwoKeys both;
  Loop loop;
  const Attempt impostor{loop, both.open("ada"), both.open("node")};
  REQUIRE(*impostor.dialed);
  CHECK(check_gateway(***impostor.dialed).error().code == Code::refused);
}

TEST_CASE("SE1, SE4: who may be spoken to without TLS") {
  const TwoKeys both;
  const KeyDirectory empty;
  const auto opened = [&](bool loaded) { return loaded ? both.open("node") : Keys::open(empty.path).value(); };
  for (const bool loaded : {false, true}) {
    CAPTURE(loaded);
    const auto client = opened(loaded);
    CHECK(!client->may_go_without(true));
    CHECK(!client->may_go_without(false));
    const auto by_setting = opened(loaded);
    by_setting->may_be_missing();
    CHECK(by_setting->may_go_without(true) == !loaded);
    CHECK(by_setting->may_go_without(false) == !loaded);
    const auto server = opened(loaded);
    REQUIRE(server->serve());
    CHECK(server->may_go_without(true));
    CHECK(!server->may_go_without(false));
    server->allow_plain();
    CHECK(server->may_go_without(false));
  }
  empty.put("required", "");
  const auto required = opened(false);
  required->allow_plain();
  required->may_be_missing();
  REQUIRE(required->serve());
  CHECK(!required->may_go_without(false));
  CHECK(!required->may_go_without(true));
  Loop loop;
  const auto listens =
      Listener::open(loop, {"0.0.0.0", 0}, {.insecure = true, .connection = {.keys = required}}, [](ConnectionPtr) {});
  REQUIRE(!listens);
  CHECK(listens.error().message.find("required") != std::string::npos);
}

TEST_CASE("a server does not begin with half of a pair") {
  const KeyDirectory directory;
  const Identified ca = authority("one");
  directory.put("ca.crt", ca.certificate_text());
  directory.put("x.crt", certified({}, &ca).certificate_text());
  Loop loop;
  const auto keys = Keys::open(directory.path).value();
  const auto listens =
      Listener::open(loop, {"0.0.0.0", 0}, {.insecure = true, .connection = {.keys = keys}}, [](ConnectionPtr) {});
  REQUIRE(!listens);
  CHECK(listens.error().message.find("only x.crt") != std::string::npos);
}

TEST_CASE("traffic keys are renewed both ways, and nothing on its way is lost") {
  const TwoKeys both;
  const auto server = both.open("node"), client = both.open("ada");
  std::array<int, 2> updates{};  // received by each side
  const auto watch = [](const std::shared_ptr<Keys>& keys, int& count) {
    SSL_CTX_set_msg_callback(keys->context()->native_handle(), [](int sent, int, int type, const void* bytes, size_t size, SSL*,
                                                                  void* to) {
      if (sent == 0 && type == SSL3_RT_HANDSHAKE && size > 0 && *static_cast<const unsigned char*>(bytes) == SSL3_MT_KEY_UPDATE)
        ++*static_cast<int*>(to);
    });
    SSL_CTX_set_msg_callback_arg(keys->context()->native_handle(), &count);
  };
  watch(server, updates[0]);
  watch(client, updates[1]);
  SUBCASE("by both") {
    server->set_traffic({.records_max = 50, .age_max = std::chrono::hours{1}});
    client->set_traffic({.records_max = 33, .age_max = std::chrono::hours{1}});
  }
  SUBCASE("by one") { client->set_traffic({.records_max = 20, .age_max = std::chrono::hours{1}}); }
  SUBCASE("by time") { server->set_traffic({.records_max = 1 << 22, .age_max = std::chrono::microseconds{1}}); }
  Loop loop;
  const Attempt attempt{loop, server, client};
  REQUIRE(*attempt.dialed);
  run_until(loop, [&] { return attempt.accepted != nullptr; });
  std::array<std::vector<Bytes>, 2> heard;
  const auto listen = [&](const ConnectionPtr& connection, std::vector<Bytes>& to) {
    connection->start({.frame = [&](BytesView payload) { to.emplace_back(payload); },
                       .closed = [](const Error& reason) { FAIL(reason.message); }});
  };
  listen(attempt.accepted, heard[0]);
  listen(**attempt.dialed, heard[1]);
  std::vector<Bytes> said;
  for (int i = 0; i < 300; ++i) said.emplace_back(i % 7 == 0 ? 200'000 : 1 + i, static_cast<char>('a' + i % 26));
  for (size_t i = 0; i < said.size(); ++i) {
    attempt.accepted->send(said[i]);
    (**attempt.dialed)->send(said[i]);
    if (i % 10 == 0) run_for(loop, Duration{0});
  }
  run_until(loop, [&] { return heard[0].size() == said.size() && heard[1].size() == said.size(); }, std::chrono::seconds{60});
  CHECK(heard[0] == said);
  CHECK(heard[1] == said);
  CHECK(updates[0] > 1);
  CHECK(updates[1] > 1);
}

TEST_CASE("traffic keys are due after so many records or so much time, and not when nothing was sent") {
  const Instant start{};
  TrafficKeys keys{{.records_max = 3, .age_max = std::chrono::hours{1}}, start};
  CHECK(!keys.due(start + std::chrono::hours{9}));
  keys.used();
  CHECK(!keys.due(start));
  CHECK(keys.due(start + std::chrono::hours{1}));
  keys.used();
  keys.used();
  CHECK(keys.due(start));
  keys.renewed(start);
  CHECK(!keys.due(start + std::chrono::hours{9}));
}
