#include "net/wall_clock.hpp"

#include <doctest/doctest.h>

#include "net/chrony.hpp"

using namespace ddb;
using namespace std::chrono_literals;

namespace {

/// Of a chronyd that is 2^-9 s behind its server, with a root delay of 2^-10 s and a root dispersion of 2^-12 s.
Bytes tracking_reply() {
  Bytes reply(104, '\0');
  const auto put = [&](size_t at, std::initializer_list<uint8_t> bytes) {
    for (const uint8_t byte : bytes) reply[at++] = static_cast<char>(byte);
  };
  put(0, {6, 2, 0, 0, 0, 33, 0, 5});
  put(16, {0, 0, 1, 2});
  put(28, {127, 0, 0, 1});
  put(68, {0xf3, 0x80, 0, 0});
  put(92, {0xf0, 0x80, 0, 0});
  put(96, {0xec, 0x80, 0, 0});
  return reply;
}
constexpr uint32_t tracking_sequence = 0x102;

}  // namespace

TEST_CASE("RC5: chrony's error is the remaining offset, half the root delay and the root dispersion") {
  CHECK(net::chrony_error(tracking_reply(), tracking_sequence).value() == 2686us);
  CHECK(net::chrony_request(tracking_sequence).size() == tracking_reply().size());
}

TEST_CASE("RC5: a chronyd that is not synchronized, or only to itself, or expects a leap second, gives no bound") {
  for (const char leap : {'\1', '\2', '\3'}) {
    Bytes reply = tracking_reply();
    reply[55] = leap;
    CHECK_FALSE(net::chrony_error(reply, tracking_sequence).value());
  }
  CHECK_FALSE(net::chrony_error(tracking_reply().replace(28, 4, "\x7f\x7f\1\1"), tracking_sequence).value());
}

TEST_CASE("a datagram that is cut short, refused or for another request is no answer, and no bytes give a negative error") {
  CHECK_FALSE(net::chrony_error(tracking_reply(), tracking_sequence + 1));
  CHECK_FALSE(net::chrony_error(tracking_reply().replace(9, 1, "\1"), tracking_sequence));
  for (size_t at = 0; at < tracking_reply().size(); ++at) {
    CHECK_FALSE(net::chrony_error(tracking_reply().substr(0, at), tracking_sequence));
    for (const char byte : {'\x7f', '\x80', '\xff'}) {
      const auto error = net::chrony_error(tracking_reply().replace(at, 1, 1, byte), tracking_sequence);
      CHECK(error.value_or(std::nullopt).value_or(0us) >= 0us);
    }
  }
}

TEST_CASE("DDB_CLOCK is chrony, its port, or an error with a unit") {
  using net::ClockSetting;
  CHECK(ClockSetting::parse("2ms")->stated == 2ms);
  CHECK(ClockSetting::parse("500us")->stated == 500us);
  CHECK(ClockSetting::parse("chrony")->chrony_port == 323);
  CHECK(ClockSetting::parse("chrony:1323")->chrony_port == 1323);
  for (const char* text : {"2", "ms", "-2ms", "2s", "0.5ms", "chrony:", "chrony:0", "chrony:70000", "chrony:host:323", "ntp"})
    CHECK(ClockSetting::parse(text).error().code == Code::usage);

  net::Loop loop;
  CHECK_FALSE(net::open_wall_clock(loop, *ClockSetting::parse("")));
  CHECK(net::open_wall_clock(loop, *ClockSetting::parse("2ms"))().error == 2ms);
}
