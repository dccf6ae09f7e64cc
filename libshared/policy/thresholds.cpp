#include "policy/thresholds.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

namespace ddb::policy {

namespace {

constexpr uint64_t years_in_seconds = 100 * 366 * 86'400ULL;

class Settings {
 public:
  Settings(const env::MetaRange& range, std::vector<std::string>& complaints) : range_{range}, complaints_{complaints} {}

  uint64_t read(const char* key, uint64_t otherwise, uint64_t min, uint64_t max) {
    const auto entry = std::ranges::find(range_.entries, key, &env::MetaEntry::key);
    if (entry == range_.entries.end()) return otherwise;
    uint64_t number = 0;
    const auto [end, error] = std::from_chars(entry->value.data(), entry->value.data() + entry->value.size(), number);
    if (error == std::errc{} && end == entry->value.data() + entry->value.size() && number >= min && number <= max) return number;
    complaints_.push_back(fmt::format("{} has to be a number from {} to {}: going by {} until ddb-oracle put changes it", key,
                                      min, max, otherwise));
    return otherwise;
  }

  Duration read(const char* key, Duration otherwise, uint64_t min) {
    const auto seconds = static_cast<uint64_t>(std::chrono::duration_cast<std::chrono::seconds>(otherwise).count());
    return std::chrono::seconds{read(key, seconds, min, years_in_seconds)};
  }

 private:
  const env::MetaRange& range_;
  std::vector<std::string>& complaints_;
};

}  // namespace

Thresholds read_thresholds(const env::MetaRange& settings, std::vector<std::string>& complaints) {
  Settings from{settings, complaints};
  Thresholds out;
  out.split_bytes = from.read("config/split_bytes", out.split_bytes, 10'000, uint64_t{1} << 50);
  out.split_requests = from.read("config/split_requests", out.split_requests, 1, 1'000'000'000);
  out.split_cpu = from.read("config/split_cpu", out.split_cpu, 1, 100);
  out.split_network = from.read("config/split_network", out.split_network, 1000, uint64_t{1} << 50);
  out.repair_after = from.read("config/repair_after", out.repair_after, 1);
  out.balance_after = from.read("config/balance_after", out.balance_after, 1);
  out.copy_rate = from.read("config/copy_rate", out.copy_rate, 1000, uint64_t{1} << 50);
  out.replicas = static_cast<uint32_t>(from.read("config/replicas", out.replicas, 1, 9));
  return out;
}

}  // namespace ddb::policy
