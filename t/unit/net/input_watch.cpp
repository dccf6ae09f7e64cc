// What an InputWatch must not miss, as connections see it.
#include <doctest/doctest.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>

#include "env/random.hpp"
#include "loopback.hpp"

using namespace ddb;
using namespace ddb::net;

namespace {

/// A stream that has read one byte, and waits for more.
struct WaitingStream {
  explicit WaitingStream(Loop& loop) : peer{loop.io()} {
    auto listener =
        Listener::open(loop, any_port, {.connection = {.framed = false}}, [&](ConnectionPtr one) { stream = std::move(one); });
    REQUIRE(listener);
    peer.connect({boost::asio::ip::make_address(any_port.host), (*listener)->address().port});
    peer.set_option(boost::asio::ip::tcp::no_delay{true});
    run_until(loop, [&] { return stream != nullptr; });
    stream->start({.frame = [&](BytesView piece) { seen += piece; }, .closed = [&](const Error&) { closed = true; }});
    write("a");
    run_until(loop, [&] { return seen == sent; });
  }
  void write(BytesView bytes) {
    sent += bytes;
    boost::asio::write(peer, boost::asio::buffer(bytes));
  }

  boost::asio::ip::tcp::socket peer;
  ConnectionPtr stream;
  Bytes sent, seen;
  bool closed = false;
};

}  // namespace

TEST_CASE("the end of a stream is noticed when it comes together with the last bytes") {
  Loop loop;
  WaitingStream one{loop};
  one.write("bc");
  SUBCASE("closed") { one.peer.close(); }
  SUBCASE("closed for writing") { one.peer.shutdown(boost::asio::socket_base::shutdown_send); }
  SUBCASE("reset") {
    one.peer.set_option(boost::asio::socket_base::linger{true, 0});
    one.peer.close();
  }
  run_until(loop, [&] { return one.closed; });
  CHECK(one.seen == "abc");
}

TEST_CASE("a stream misses nothing in any order of writes, pauses and its end") {
  Loop loop;
  ConnectionPtr earlier;  // closed, so the next stream may get its descriptor
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    CAPTURE(seed);
    Random random{seed};
    WaitingStream one{loop};
    earlier = one.stream;
    for (uint64_t steps = random.below(8); steps > 0; --steps) {
      const uint64_t step = random.below(4);
      if (step == 0) one.stream->pause(random.below(2) == 0);
      if (step == 1) run_for(loop, std::chrono::microseconds{100});
      if (step >= 2) one.write(Bytes(random.below(4) == 0 ? 64 << 10 : 1 + random.below(100), static_cast<char>('a' + steps)));
    }
    const bool ends = random.below(2) == 0;
    if (ends) one.peer.close();
    if (random.below(2) == 0) run_for(loop, std::chrono::microseconds{100});
    one.stream->pause(false);
    run_until(loop, [&] { return one.seen == one.sent && one.closed == ends; });
    one.stream->close();
  }
}
