#include "gateway/writer_turn.hpp"

#include <algorithm>
#include <utility>

#include "sql/write/transaction.hpp"

namespace ddb::gateway {

namespace {

constexpr Duration lend_poll = idle_before_lending / 4;
/// WL5. A holder that can lend the lock has done so by then.
constexpr Duration wait_with_rows = std::chrono::seconds{1};

}  // namespace

Result<void> WriterTurn::take(Need need, const sql::LockLimits& limits, const std::function<void()>& unlock_rows) {
  limits_ = &limits;
  if (lock_ && lock_->is_lost()) lock_.reset();
  if (!lock_) {
    const bool gives_way = is_taken_ && limits.timeout.value_or(Duration::max()) > wait_with_rows;
    auto taken = acquire(gives_way ? wait_with_rows : limits.timeout);
    if (!taken && gives_way && taken.error().code == Code::busy) {
      unlock_rows();
      taken = acquire(limits.timeout.transform([](Duration most) { return most - wait_with_rows; }));
    }
    if (!taken && taken.error().code == Code::busy)
      return fail(Code::busy, "database is locked", "its writers take turns: see Writers in ddb-sqlite(1)");
    if (!taken) return taken;
    database_.catalog().row_ids().begin_turn();  // WL2
    timer_.after(lend_poll, [this] { lend_if_idle(); });
  }
  is_taken_ = true;
  need_ = std::max(need_.value_or(need), need);
  return {};
}

Result<void> WriterTurn::acquire(std::optional<Duration> wait) {
  limits_->waiting = true;
  auto lock = DatabaseLock::take(cluster_, scheduler_, database_.name(), {wait, limits_->interrupted, limits_->session});
  limits_->waiting = false;
  if (!lock) return std::unexpected(lock.error());
  if (limits_->interrupted) return interruption();  // the statement would forget it when it begins
  lock_ = *std::move(lock);
  return {};
}

void WriterTurn::pause() {
  if (need_ == Need::transaction) return;
  need_.reset();
  idle_since_ = net::Loop::now();
}

void WriterTurn::end() {
  if (!std::exchange(is_taken_, false)) return;
  lock_.reset();
  need_.reset();
  timer_.cancel();
}

void WriterTurn::lend_if_idle() {
  const bool is_idle = need_ ? need_ == Need::rows && limits_->waiting : net::Loop::now() - idle_since_ >= idle_before_lending;
  if (is_idle && database_.writers() != Writers::single) lock_.reset();
  else timer_.after(lend_poll, [this] { lend_if_idle(); });
}

}  // namespace ddb::gateway
