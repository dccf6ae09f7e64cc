#include "sql/row/single_flight.hpp"

#include <list>

namespace ddb::sql {

struct SingleFlight::Flight {
  std::list<std::function<void()>> waiters;
  Result<void> result = fail(Code::try_again, "another session has failed");  // if the job throws
};

Result<void> SingleFlight::run(const std::function<Result<void>()>& job, uint64_t key) {
  if (!park_) return job();
  for (bool began_later = false; running_.contains(key); began_later = true) {
    const std::shared_ptr<Flight> other = running_.at(key);
    if (auto woken = park_(other->waiters.emplace_back(), interruptible_); !woken) return woken;
    if (began_later) return other->result;
  }
  const auto own = std::make_shared<Flight>();
  running_.emplace(key, own);
  const auto land = [this, key](Flight* flight) {
    running_.erase(key);
    for (const auto& wake : flight->waiters) wake();
  };
  const std::unique_ptr<Flight, decltype(land)> at_exit{own.get(), land};
  return own->result = job();
}

}  // namespace ddb::sql
