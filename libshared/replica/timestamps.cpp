#include "replica/timestamps.hpp"

#include <algorithm>
#include <utility>

#include "base/rule.hpp"

namespace ddb::replica {

namespace {
constexpr size_t batch_max = 1024;
constexpr Duration retry_delay = std::chrono::milliseconds{20};
constexpr Duration streak_gap_max = std::chrono::milliseconds{1200};
}  // namespace

void TimestampQueue::pump(Instant now) {
  now_ = now;
  if (clock_.is_watched() && queued_.empty() && now >= renewal_due()) want([](Timestamp) {});
  if (in_flight_ || queued_.empty() || now < not_before_) return;
  const size_t count = std::min(queued_.size(), batch_max);
  std::vector<Done> waiters{std::make_move_iterator(queued_.begin()),
                            std::make_move_iterator(queued_.begin() + static_cast<ptrdiff_t>(count))};
  queued_.erase(queued_.begin(), queued_.begin() + static_cast<ptrdiff_t>(count));
  in_flight_ = true;
  asked_since_ = std::min(asked_since_, now);
  const auto question = clock_.ask(static_cast<uint32_t>(count), now);
  calls_.call(question.request, [this, question, held = std::move(waiters)](Result<proto::OracleReply> reply) mutable {
    answered(question, std::move(held), std::move(reply));
  });
}

void TimestampQueue::probe() {
  if (!in_flight_ && queued_.empty()) want([](Timestamp) {});
}

Duration TimestampQueue::streak(Instant now) const {
  return now > answered_at_ + streak_gap_max ? Duration{} : answered_at_ - streak_since_;
}

bool TimestampQueue::give_regional(Instant now) {
  bool any = false;
  for (RegionalWaiter& waiter : std::exchange(regional_, {})) {
    const auto next = now < waiter.due ? regional::Clock::Next{.wait = waiter.due - now} : clock_.next(waiter.above, now);
    if (next.ts) {
      any = true;
      waiter.done(next.ts);
    } else if (next.wait > Duration{}) {
      waiter.due = now + next.wait;
      regional_.push_back(std::move(waiter));
    } else {
      ask_oracle(std::move(waiter));
    }
  }
  return any;
}

void TimestampQueue::ask_oracle(RegionalWaiter waiter) {
  want([this, held = std::move(waiter)](Timestamp ts) mutable {
    clock_.will_do(ts, held.above) ? held.done(ts) : regional_.push_back(std::move(held));
  });
}

Instant TimestampQueue::regional_due() const {
  return regional_.empty() ? Instant::max() : std::ranges::min_element(regional_, {}, &RegionalWaiter::due)->due;
}

Timestamp TimestampQueue::past_part(Timestamp ts) const {
  return clock_.is_on() && DDB_KEEPS("RC4.closed") ? std::min(ts, clock_.past(now_)) : ts;
}

void TimestampQueue::answered(const regional::Clock::Question& question, std::vector<Done> waiters,
                              Result<proto::OracleReply> reply) {
  in_flight_ = false;
  const auto* got = reply ? std::get_if<proto::TimestampReply>(&*reply) : nullptr;
  if (got == nullptr) {
    queued_.insert(queued_.begin(), std::make_move_iterator(waiters.begin()), std::make_move_iterator(waiters.end()));
    not_before_ = now_ + retry_delay;
    return;
  }
  if (now_ > answered_at_ + streak_gap_max) streak_since_ = now_;
  answered_at_ = now_;
  asked_since_ = Instant::max();
  clock_.hear(question, *got, now_);
  latest_ = got->first;
  Timestamp next = got->first;
  for (const Done& done : waiters) {
    done(next);
    next = next.next();
  }
}

}  // namespace ddb::replica
