#include "txn/large_attempt.hpp"

#include <algorithm>
#include <utility>

namespace ddb::txn {

void LargeAttempt::start() { send_next(); }

void LargeAttempt::send_next() {
  do {
    const auto piece = pieces_.next();
    if (!piece) return;
    prepare(*piece);
  } while (recorded_);
}

void LargeAttempt::prepare(const Pieces::Piece& piece) {
  const auto begin = writes().begin();
  proto::PrepareRequest request =
      prepare_request({begin + static_cast<std::ptrdiff_t>(piece.first), begin + static_cast<std::ptrdiff_t>(piece.end)});
  if (piece.first == 0) request.record = proto::RecordKind::pending;
  request.large = true;
  prepared_ = true;
  calls_.call(writes()[piece.first].key, std::move(request), [this, self = shared_from_this(), piece](Answer answer) {
    if (!over_) prepare_answered(piece, std::move(answer.reply));
  });
}

void LargeAttempt::prepare_answered(const Pieces::Piece& piece, proto::RangeReply reply) {
  if (const auto* lock = std::get_if<proto::PrepareReply>(&reply)) {
    calls_.got_on();
    reroutes_ = 0;
    min_commit_ts_ = std::max(min_commit_ts_, lock->min_commit_ts);
    tentative_ = tentative_ || lock->tentative;
    recorded_ = recorded_ || piece.first == 0;
    pieces_.done(piece);
    return pieces_.all_done() ? events_.want_timestamp() : send_next();
  }
  if (const auto* locked = std::get_if<proto::Locked>(&reply)) {
    return meet(*locked, [this, piece] { prepare(piece); });
  }
  Error error = error_of(reply);
  if (error.code != Code::wrong_range || !reroute()) return fail(std::move(error));
  if (recorded_) pieces_.cut_anew(piece);
  else pieces_ = Pieces{ranges_, plan_.writes, bounds_};  // the first piece comes first again
  send_next();
}

/// No lock is resolved in the same step: there may be any number of them.
proto::DecideRequest LargeAttempt::decision(Timestamp commit_ts) const {
  return {plan_.attempt, anchor(), commit_ts, {}, spans_of(ranges_, writes())};
}

void LargeAttempt::resolve_locks(std::optional<Timestamp> commit_ts, std::function<void(bool)> done) {
  // After an abort, pieces may still be under way: a resolve of their keys queues behind them, and a search would miss them.
  if (commit_ts && tentative_) {
    const auto spans = spans_of(ranges_, writes());
    return resolve(calls_, ranges_, LockSearch{plan_.attempt, commit_ts, {spans.begin(), spans.end()}}, std::move(done));
  }
  resolve(calls_, plan_.attempt, commit_ts, pieces_.taken(), std::move(done));
}

}  // namespace ddb::txn
