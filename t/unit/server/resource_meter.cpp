#include "server/resource_meter.hpp"

#include <doctest/doctest.h>

using namespace ddb;
using namespace std::chrono_literals;

TEST_CASE("rates of resources are recent, and frequent requests do not shorten their window") {
  server::ResourceMeter meter{server::ResourceMeter::Sample{}};
  const auto measure = [&](Duration at, Duration used) {
    return meter.measure({.at = Instant{} + at, .process = {.processor = used}, .disk_waits = 2 * used});
  };
  CHECK(measure(0s, 0s).processor_ms == 0);
  CHECK(measure(10s, 10s).processor_ms == 1000);
  CHECK(measure(20s, 11s).processor_ms == 100);
  CHECK(measure(21s, 12200ms) == proto::Resources{.window_ms = 11'000, .processor_ms = 200, .disk_wait_ms = 400});
}
