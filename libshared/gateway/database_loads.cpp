#include "gateway/database_loads.hpp"

#include <algorithm>
#include <utility>

namespace ddb::gateway {

namespace {
constexpr Duration load_period = std::chrono::seconds{30};
}

std::shared_ptr<StatementLoad> DatabaseLoads::sum_of(const std::string& database) {
  if (!timer_.pending()) {
    current_began_ = net::Loop::now();
    begin_period();
  }
  return by_name_[database].current;
}

void DatabaseLoads::begin_period() {
  std::erase_if(by_name_,
                [](const auto& one) { return one.second.current.use_count() == 1 && one.second.current->statements == 0; });
  for (auto& [name, periods] : by_name_) periods.previous = std::exchange(*periods.current, {});
  previous_began_ = std::exchange(current_began_, net::Loop::now());
  timer_.after(load_period, [this] { begin_period(); });
}

std::vector<DatabaseLoad> DatabaseLoads::rates() const {
  const double seconds = std::max(std::chrono::duration<double>{net::Loop::now() - previous_began_}.count(), 1.0);
  std::vector<DatabaseLoad> all;
  for (const auto& [name, periods] : by_name_) {
    StatementLoad rate;
    rate.add(periods.previous, 1 / seconds);
    rate.add(*periods.current, 1 / seconds);
    if (rate.statements > 0) all.push_back({name, rate});
  }
  return all;
}

}  // namespace ddb::gateway
