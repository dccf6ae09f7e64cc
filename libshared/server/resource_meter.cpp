#include "server/resource_meter.hpp"

#include <algorithm>
#include <utility>

namespace ddb::server {

proto::Resources ResourceMeter::measure(const Sample& now) {
  constexpr Duration window_min = std::chrono::seconds{5};
  if (now.at - newer_.at >= window_min) older_ = std::exchange(newer_, now);
  const auto ms = [](Duration time) -> uint64_t { return time / std::chrono::milliseconds{1}; };
  const uint64_t window_ms = std::max<uint64_t>(ms(now.at - older_.at), 1);
  const auto rate = [&](uint64_t before, uint64_t after) { return (after - std::min(before, after)) * 1000 / window_ms; };
  return {.memory_bytes = now.process.anonymous_bytes,
          .memory_limit = now.process.memory_limit,
          .unflushed_bytes = now.unflushed_bytes,
          .flush_lag_ms = ms(now.flush_lag),
          .window_ms = window_ms,
          .processor_ms = rate(ms(older_.process.processor), ms(now.process.processor)),
          .disk_wait_ms = rate(ms(older_.disk_waits), ms(now.disk_waits)),
          .read_bytes = rate(older_.process.read_bytes, now.process.read_bytes),
          .written_bytes = rate(older_.process.written_bytes, now.process.written_bytes)};
}

}  // namespace ddb::server
