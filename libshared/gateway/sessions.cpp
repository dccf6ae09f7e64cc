#include "gateway/sessions.hpp"

#include <utility>

#include "sql/row/sql_clock.hpp"

namespace ddb::gateway {

int64_t unix_microseconds() { return sql::time_of_day().count(); }

uint32_t Sessions::next_number() {
  ++accepted_;
  do last_ = last_ % INT32_MAX + 1;
  while (members_.contains(last_));
  return last_;
}

std::vector<Activity> Sessions::list() const {
  std::vector<Activity> all;
  const int64_t now = unix_microseconds();
  for (const auto& [number, member] : members_) {
    auto one = member.activity();
    if (!one) continue;
    one->gateway = gateway_;
    one->seen_at = now;
    all.push_back(*std::move(one));
  }
  return all;
}

bool Sessions::signal(uint32_t number, int64_t connected_at, bool ends) {
  const auto found = members_.find(number);
  const auto activity = found == members_.end() ? std::nullopt : found->second.activity();
  if (!activity || activity->connected_at != connected_at) return false;
  found->second.signal(ends);
  return true;
}

}  // namespace ddb::gateway
