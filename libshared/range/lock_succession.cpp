#include "range/lock_succession.hpp"

#include <utility>

namespace ddb::range {

namespace {

constexpr Duration copy_interval = std::chrono::milliseconds{500};
constexpr Duration hand_over_time = std::chrono::seconds{1};

}  // namespace

void LockSuccession::receive(std::vector<proto::RowLock> locks, Term term, Instant now) {
  locks_ = std::move(locks);
  term_ = term;
  received_at_ = now;
}

void LockSuccession::forget(Timestamp id) {
  std::erase_if(locks_, [&](const proto::RowLock& lock) { return lock.id == id; });
}

std::vector<proto::RowLock> LockSuccession::take(Term term, Instant now) {
  std::vector<proto::RowLock> locks = std::exchange(locks_, {});
  if (now - received_at_ >= lasts) return {};
  has_copy_ = has_copy_ || !locks.empty();
  if (term == term_) return locks;
  for (proto::RowLock& lock : locks) lock.floors.clear();  // a leader in between may have given the row to others
  return locks;
}

bool LockSuccession::renews_copy(const std::vector<proto::RowLock>& locks, Instant now) {
  const bool is_due = locks.empty() ? has_copy_ : locks != locks_ || now - received_at_ >= copy_interval;
  if (!is_due || now < no_copy_until_) return false;
  receive(locks, {}, now);
  has_copy_ = !locks.empty();
  return true;
}

void LockSuccession::handed_over(Instant now) {
  no_copy_until_ = now + hand_over_time;
  std::erase_if(locks_, [](const proto::RowLock& lock) { return lock.is_copy; });
}

}  // namespace ddb::range
