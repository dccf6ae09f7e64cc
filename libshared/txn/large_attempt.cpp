#include "txn/large_attempt.hpp"

#include <algorithm>
#include <utility>

#include "txn/span_set.hpp"

namespace ddb::txn {

void LargeAttempt::start() { send_next(); }

void LargeAttempt::send_next() {
  do {
    const auto piece = pieces_.next();
    if (pieces_.error()) return fail(*pieces_.error());
    if (!piece) return;
    prepare(*piece);
  } while (recorded_);
}

void LargeAttempt::prepare(const Pieces::Piece& piece) {
  const auto sent = piece.writes();
  proto::PrepareRequest request = prepare_request({sent.begin(), sent.end()});
  if (sent.front().key == anchor()) request.record = proto::RecordKind::pending;
  request.large = true;
  prepared_ = true;
  calls_.call(sent.front().key, std::move(request), [this, self = shared_from_this(), piece](Answer answer) {
    if (!over_) prepare_answered(piece, std::move(answer.reply));
  });
}

void LargeAttempt::prepare_answered(const Pieces::Piece& piece, proto::RangeReply reply) {
  if (const auto* lock = std::get_if<proto::PrepareReply>(&reply)) {
    calls_.got_on();
    reroutes_ = 0;
    min_commit_ts_ = std::max(min_commit_ts_, lock->min_commit_ts);
    tentative_ = tentative_ || lock->tentative;
    recorded_ = recorded_ || piece.writes().front().key == anchor();
    locked_.push_back({piece.writes().front().key, span_of(piece.writes().back().key).end});
    pieces_.done(piece);
    return pieces_.all_done() ? events_.want_timestamp() : send_next();
  }
  if (const auto* locked = std::get_if<proto::Locked>(&reply)) {
    return meet(*locked, [this, piece] { prepare(piece); });
  }
  Error error = error_of(reply);
  if (error.code != Code::wrong_range || !reroute()) return fail(std::move(error));
  if (recorded_) pieces_.cut_anew(piece);
  else pieces_ = Pieces{ranges_, plan_.writes, plan_.spilled, bounds_};  // the first piece comes first again
  send_next();
}

/// No lock is resolved in the same step: there may be any number of them.
proto::DecideRequest LargeAttempt::decision(Timestamp commit_ts) const {
  return {plan_.attempt, anchor(), commit_ts, {}, spans_of(ranges_, locked_)};
}

void LargeAttempt::resolve_locks(std::optional<Timestamp> commit_ts, std::function<void(bool)> done) {
  // After an abort, pieces may still be under way: a resolve of their keys queues behind them, and a search would miss them.
  if (commit_ts && tentative_) {
    const auto spans = spans_of(ranges_, locked_);
    return resolve(calls_, ranges_, LockSearch{plan_.attempt, commit_ts, {spans.begin(), spans.end()}}, std::move(done));
  }
  resolve(calls_, plan_.attempt, commit_ts, pieces_.taken(), std::move(done));
}

}  // namespace ddb::txn
