#include "txn/attempt.hpp"

#include <algorithm>
#include <utility>

#include "base/rule.hpp"
#include "txn/read_times.hpp"
#include "txn/validation.hpp"

namespace ddb::txn {

/// Of a part that is not the anchor's.
proto::PrepareRequest Attempt::prepare_request(std::vector<env::Write> writes, std::vector<env::KeySpan> read_spans) const {
  auto proofs = proofs_in(plan_.proofs, writes, read_spans);
  return {.attempt = plan_.attempt, .anchor = anchor(), .read_ts = plan_.read_ts, .writes = std::move(writes),
          .read_spans = std::move(read_spans), .record = proto::RecordKind::none, .keys = {}, .makes_room = plan_.makes_room,
          .proofs = std::move(proofs), .keeps_locks = has_lock_proofs(plan_.proofs)};
}

/// The anchor's prepare again, of its first key alone: it changes nothing (P6), and is heard. Not before the record is there:
/// it would make one. What the answer says is no news: the record is obeyed where it is asked for (V4).
void Attempt::renew() {
  if (over_ || !recorded_ || std::exchange(renewing_, true)) return;
  proto::PrepareRequest request = prepare_request({writes().front()});
  request.record = proto::RecordKind::pending;
  request.min_commit_ts = promised_;
  calls_.call(anchor(), std::move(request), [self = shared_from_this()](Answer) { self->renewing_ = false; });
}

/// It costs nothing: a C that is asked for later is above `given` anyway.
void Attempt::postpone(Timestamp given) {
  if (!may_postpone() && DDB_KEEPS("J3")) return;
  promised_ = min_commit_ts_ = std::max(min_commit_ts_, given.next());
}

void Attempt::validate(std::vector<env::KeySpan> spans, Timestamp at, std::function<void()> passed) {
  const auto unless_over = [self = shared_from_this()](auto&& then) {
    return [self, then](auto&&... with) {
      if (!self->over_) then(std::forward<decltype(with)>(with)...);
    };
  };
  txn::validate(calls_, ranges_, {plan_.attempt, plan_.read_ts, at, std::move(spans), plan_.steps, plan_.cache, plan_.proofs},
                {.passed = unless_over(std::move(passed)),
                 .failed = unless_over([this](Error error) { fail(std::move(error)); }),
                 .met = unless_over([this](const proto::Locked& locked, std::function<void()> again) { meet(locked, std::move(again)); })});
}

/// P7.
void Attempt::timestamp(Timestamp fresh) {
  if (over_) return;
  if (fresh < min_commit_ts_) return events_.want_timestamp();
  refresh(fresh);
}

void Attempt::refresh(Timestamp at) {
  if (!DDB_KEEPS("P7.refresh")) return decide(at);
  validate(plan_.read_spans, at, [self = shared_from_this(), at] { self->decide(at); });
}

void Attempt::decide(Timestamp commit_ts) {
  deciding_ = true;
  proto::DecideRequest request = decision(commit_ts);
  request.certain = told_ || !DDB_KEEPS("K17");
  std::vector<Bytes> keys = request.keys;
  calls_.call(anchor(), std::move(request), [self = shared_from_this(), commit_ts, keys = std::move(keys)](Answer answer) mutable {
    const auto* error = std::get_if<Error>(&answer.reply);
    if (error != nullptr && error->code == Code::wrong_range && self->reroute()) return self->decide(commit_ts);
    const auto* verdict = std::get_if<proto::SettleReply>(&answer.reply);
    if (verdict != nullptr && verdict->resolved) self->resolved_ = std::move(keys);
    self->decided(answer.reply);
  });
}

void Attempt::decided(const proto::RangeReply& reply) {
  const auto* verdict = std::get_if<proto::SettleReply>(&reply);
  if (verdict != nullptr && verdict->commit_ts) {
    commit(*verdict->commit_ts);
    return tidy_up(*verdict->commit_ts);
  }
  if (over_) return;
  const auto* error = std::get_if<Error>(&reply);
  fail(error != nullptr ? *error : Error{Code::conflict, "another transaction gave this one up for dead", "restart the transaction", {}});
}

void Attempt::tidy_up(Timestamp commit_ts) {
  resolve_locks(commit_ts, [self = shared_from_this()](bool all) {
    if (self->plan_.sends_riders) self->calls_.relax();
    if (all) self->calls_.call(self->anchor(), proto::ForgetRequest{self->plan_.attempt, self->anchor()}, [](Answer) {});
  });
}

void Attempt::commit(Timestamp commit_ts) {
  over_ = true;
  if (!std::exchange(told_, true)) events_.committed(commit_ts);
}

void Attempt::fail(Error error) {
  over_ = true;
  events_.failed(std::move(error));
}

bool Attempt::reroute() { return ++reroutes_ <= reroutes_max; }

/// K1: the older one finds out about who is in its way; the younger one gives way.
void Attempt::meet(const proto::Locked& locked, std::function<void()> again) {
  if (DDB_KEEPS("K1") && plan_.attempt.id > locked.attempt.id) {
    const Bytes& key = locked.keys.empty() ? locked.anchor : locked.keys.front();
    return fail({Code::conflict, "key " + to_hex(key) + " is held by the older transaction " + std::to_string(locked.attempt.id.value),
                 "restart the transaction", key});
  }
  recovery_.clear_away(locked, [self = shared_from_this(), again = std::move(again)] {
    if (!self->over_) again();
  });
}

}  // namespace ddb::txn
