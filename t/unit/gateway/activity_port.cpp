#include "gateway/activity_port.hpp"

#include <doctest/doctest.h>

#include "client/channel.hpp"
#include "net/keys.hpp"
#include "unit/net/key_directory.hpp"

using namespace ddb;

TEST_CASE("FR3: a port takes fragments from a gateway's key, but not from a user's") {
  const net::Identified ca = net::authority("one");
  const net::KeyDirectory directory;
  directory.put("ca.crt", ca.certificate_text());
  directory.put("route", net::certified({.rank = "gateway", .name = "route"}, &ca));
  directory.put("ada", net::certified({.rank = "user", .name = "ada"}, &ca));
  const auto own = *net::Keys::open(directory.path / "route"), of_user = *net::Keys::open(directory.path / "ada");
  net::Loop loop;
  int taken = 0;
  const auto take = [&](BytesView, const gateway::ActivityPort::Reply& reply) { ++taken, reply("page"); };
  net::Keys::use(own);
  const auto port = *gateway::ActivityPort::open(
      loop, {.listen = *net::parse_address("127.0.0.1:0"), .gateway = "g", .answer = {}, .fragments = take});
  const auto send_with = [&](const std::shared_ptr<net::Keys>& keys) {
    const net::Identity self;
    client::ChannelOptions options;
    options.link.connection.keys = keys;
    client::Channel channel{loop, self, port->address(), {}, options};
    channel.expect_gateway();
    std::optional<Result<Bytes>> answer;
    channel.request({}, gateway::port_question("g", gateway::Topic::fragment), std::chrono::seconds{30},
                    [&](const Result<Bytes>& body) { answer = gateway::read_port_answer(body); });
    loop.run_until([&] { return answer.has_value(); });
    return *answer ? **answer : answer->error().message;
  };
  CHECK(send_with(of_user) == "that takes the certificate of a gateway or an operator");
  CHECK(taken == 0);
  CHECK(send_with(own) == "page");
  net::Keys::use(nullptr);
}
