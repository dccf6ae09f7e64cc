#include "foresight.hpp"

#include "codec/archive.hpp"
#include "prices.hpp"
#include "proto/cached_ranges.hpp"

namespace sim {

void Foresight::begin() {
  if (ended_) return;
  world_.after(world_.between(50ms, 1s), [this] {
    if (ended_) return;
    change();
    begin();
  });
}

void Foresight::change() {
  std::vector<std::pair<const Process*, ddb::proto::RangeDescriptor>> led;
  for (const auto& process : processes_) {
    if (process->is_oracle() || !process->serving()) continue;
    for (const auto& replica : process->core()->status().replicas) {
      if (replica.descriptor.id && replica.leader == replica.replica) led.emplace_back(process.get(), replica.descriptor);
    }
  }
  if (led.empty()) return;
  const auto prices = std::ranges::find_if(led, [](const auto& one) { return one.second.span.start == Prices::key; });
  const bool caches_prices = prices != led.end() && world_.chance(0.3);
  const auto& [leader, range] = caches_prices ? *prices : led[world_.random().below(led.size())];
  constexpr uint32_t lengths[] = {0, 200, 1000, 1000, ddb::proto::cached_ahead_ms};
  const uint32_t length = caches_prices ? ddb::proto::cached_ahead_ms : lengths[world_.random().below(std::size(lengths))];
  const ddb::proto::AheadRequest wanted{range.id, range.span.start, length};
  network_.send(
      self_, leader->endpoint(),
      ddb::proto::ClientRequest{++requests_, range.id, ddb::codec::encode(ddb::proto::RangeRequest{range.epoch, wanted})});
}

}  // namespace sim
