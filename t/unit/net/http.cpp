#include <doctest/doctest.h>

#include <vector>

#include "net/http_server.hpp"
#include "unit/net/loopback.hpp"

using namespace ddb;

namespace {

Result<std::optional<net::HttpRequest>> first_request(std::string_view bytes) {
  net::HttpReader reader{10};
  reader.feed(bytes);
  return reader.next();
}

/// A server whose requests the test answers.
struct HttpFixture {
  struct Peer {
    net::ConnectionPtr connection;
    std::string received;
    bool closed = false;
  };

  explicit HttpFixture(Duration patience = std::chrono::seconds{60}) {
    const auto keep = [this](net::HttpRequest request, const net::Connection&, const net::HttpReply& reply) {
      calls.emplace_back(std::move(request), reply);
    };
    const net::HttpOptions options{.listen = net::any_port, .body_bytes_max = 10, .connections_max = 2, .patience = patience};
    server = net::HttpServer::open(loop, options, keep).value();
  }

  void connect(Peer& peer, std::string_view bytes) {
    const net::Dialer dialer{
        loop, server->address(), std::chrono::seconds{5}, {.framed = false}, [&](Result<net::ConnectionPtr> dialed) {
          peer.connection = dialed.value();
        }};
    until([&] { return peer.connection != nullptr; });
    peer.connection->start(
        {.frame = [&peer](BytesView piece) { peer.received += piece; }, .closed = [&peer](const Error&) { peer.closed = true; }});
    peer.connection->send(bytes);
  }

  void until(const std::function<bool()>& done) { net::run_until(loop, done, std::chrono::seconds{30}); }

  net::Loop loop;
  std::unique_ptr<net::HttpServer> server;
  std::vector<std::pair<net::HttpRequest, net::HttpReply>> calls;
  Peer one, two, three;
};

}  // namespace

TEST_CASE("an HTTP request counts once it is complete, and other protocols are refused at once") {
  const std::string request = "POST /a%20b?c=d HTTP/1.1\r\nHOST: x\r\nContent-Length: 2\r\n\r\n{}";
  for (size_t size = 0; size < request.size(); ++size) CHECK(!first_request(request.substr(0, size)).value());
  CHECK(first_request(request).value() ==
        net::HttpRequest{"POST", "/a%20b", {{"host", "x"}, {"content-length", "2"}}, "{}", true});
  CHECK(first_request("GET /metrics HTTP/1.0\n\n").value() == net::HttpRequest{"GET", "/metrics"});
  CHECK(first_request("PUT / HTTP/1.1\nTransfer-Encoding: chunked\n\n1\r\na\r\n2\r\nbc\r\n0\r\n\r\n").value()->body == "abc");
  for (const char* bad : {"\x16\x03", "GET\r\n\r\n", "GET metrics HTTP/1.1\r\n\r\n", "PRI * HTTP/2.0\r\n\r\n",
                          "PUT / HTTP/1.1\nContent-Length: -1\n\n", "PUT / HTTP/1.1\nTransfer-Encoding: gzip\n\n"})
    CHECK_MESSAGE(first_request(bad).error().code == Code::bad_data, bad);
  CHECK(first_request(std::string(net::http_head_bytes_max, 'A')).error().code == Code::too_long);
  CHECK(first_request("PUT / HTTP/1.1\nContent-Length: 11\n\n").error().code == Code::too_long);
  CHECK(first_request("PUT / HTTP/1.1\nTransfer-Encoding: chunked\n\nb\r\n").error().code == Code::too_long);
  CHECK(net::percent_decoded("a%20b%2f%zz%4") == "a b/%zz%4");
}

TEST_CASE("the requests of an HTTP connection are answered one at a time") {
  HttpFixture t;
  t.connect(t.one, "HEAD /1 HTTP/1.1\n\nGET /2 HTTP/1.1\n\nPUT /3 HTTP/1.1\nExpect: 100-continue\nContent-Length: 1\n\n");
  t.until([&] { return t.calls.size() == 1; });
  t.calls[0].second.send({.body = "hidden"});
  t.until([&] { return t.calls.size() == 2; });
  t.calls[1].second.begin({.body = "ab"});
  t.calls[1].second.write("c");
  t.calls[1].second.end();
  t.until([&] { return t.one.received.ends_with("\r\n\r\n2\r\nab\r\n1\r\nc\r\n0\r\n\r\nHTTP/1.1 100 Continue\r\n\r\n"); });
  CHECK((t.one.received.contains("Content-Length: 6\r\n") && !t.one.received.contains("hidden")));
  t.one.connection->send("xPUT /4 HTTP/1.1\nContent-Length: 11\n\n");
  t.until([&] { return t.calls.size() == 3; });
  CHECK(t.calls[2].first.body == "x");
  t.calls[2].second.send({});
  t.until([&] { return t.one.closed; });
  CHECK(t.one.received.contains("HTTP/1.1 413 "));
}

TEST_CASE("a full HTTP server closes an idle connection, and none that waits for its response") {
  HttpFixture t;
  t.connect(t.one, "GET / HTTP/1.1\n\n");
  t.until([&] { return t.calls.size() == 1; });
  t.connect(t.two, "GET");
  t.connect(t.three, "GET / HTTP/1.1\n\n");
  t.until([&] { return t.two.closed && t.calls.size() == 2; });
  HttpFixture::Peer four;
  t.connect(four, "GET / HTTP/1.1\n\n");
  t.until([&] { return four.closed; });
  CHECK((four.received.starts_with("HTTP/1.1 503 ") && !t.one.closed && !t.three.closed));
}

TEST_CASE("an HTTP client that hangs up, or does not read, abandons its reply") {
  HttpFixture t{std::chrono::milliseconds{300}};
  int abandoned = 0;
  t.connect(t.one, "GET / HTTP/1.1\n\n");
  t.until([&] { return t.calls.size() == 1; });
  const net::HttpReply reply = t.calls[0].second;
  reply.on_abandoned([&] { ++abandoned; });
  SUBCASE("hangs up") { t.one.connection->close(); }
  SUBCASE("does not read") {
    t.one.connection->pause(true);
    reply.begin({});
    reply.write(std::string(32 << 20, 'x'));
    CHECK(reply.is_congested());
  }
  t.until([&] { return abandoned == 1; });
  CHECK(!reply.is_congested());
}
