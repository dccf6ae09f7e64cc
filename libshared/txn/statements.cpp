#include "txn/statements.hpp"

#include <algorithm>
#include <utility>

namespace ddb::txn {

env::KeySpan kept_span(const Bytes& key, bool alone) {
  return {key, alone ? env::shared_lock_of(key) + '\0' : env::shared_lock_of(key)};
}

void Statements::forget_after(uint32_t step) {
  while (!kept_.empty() && kept_.back().step > step) kept_.pop_back();
  ended_ = std::min(ended_, kept_.size());
}

void Statements::end(Timestamp read_ts) {
  for (; ended_ < kept_.size(); ++ended_) kept_[ended_].since = read_ts;
}

void Statements::add(env::KeySpan span, Timestamp since) {
  by_time_.try_emplace(since, spans_max).first->second.add(std::move(span));
}

void Statements::add_locks(std::vector<env::Write>& writes) {
  repeat();
  if (kept_.empty()) return;
  std::map<Bytes, Timestamp> locks;  // by key, since when it is had alone; zero: it is shared
  for (const Kept& one : kept_) {
    add(kept_span(one.key, one.alone), one.since);
    if (Timestamp& since = locks[one.key]; one.alone && !since) since = one.since;
  }
  for (const env::Write& write : writes) locks.erase(write.key);
  for (const auto& [key, since] : locks)
    writes.push_back({env::WriteKind::erase, since ? env::lock_of(key) : env::shared_lock_of(key), {}, since});
}

void Statements::add(const std::vector<env::Write>& writes) {
  for (const env::Write& write : writes)
    if (write.since) add(span_of(write.key), write.since);
}

std::optional<Statements::Part> Statements::after(Timestamp time) {
  const auto next = by_time_.upper_bound(time);
  if (next == by_time_.end()) return std::nullopt;
  return Part{next->first, next->second.spans()};
}

void Statements::join(Timestamp now) {
  SpanSet all{spans_max};
  for (auto& [since, read] : by_time_)
    for (const env::KeySpan& span : read.spans()) all.add(span);
  by_time_.clear();
  by_time_.emplace(now, std::move(all));
}

}  // namespace ddb::txn
