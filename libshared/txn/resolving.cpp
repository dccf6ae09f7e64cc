#include "txn/resolving.hpp"

#include <utility>

#include "env/span.hpp"

namespace ddb::txn {

namespace {

constexpr size_t resolves_max = 3;  // of one search, at the same time

void resolve_group(Calls& calls, const Ranges& ranges, const proto::ResolveRequest& request,
                   const std::shared_ptr<Countdown>& groups) {
  calls.call(request.keys.front(), request, [&calls, &ranges, request, groups](Answer answer) {
    // The range has been split: its parts, then. Any other refusal would be the same again: whoever meets the locks tries.
    if (!is_wrong_range(answer.reply)) return groups->count_down(std::holds_alternative<proto::Done>(answer.reply));
    resolve(calls, ranges, request, [groups](bool all) { groups->count_down(all); });
  });
}

class PieceResolver : public std::enable_shared_from_this<PieceResolver> {
 public:
  PieceResolver(Calls& calls, const proto::Attempt& attempt, std::optional<Timestamp> commit_ts, Pieces pieces, Resolved done)
      : calls_{calls}, attempt_{attempt}, commit_ts_{commit_ts}, pieces_{std::move(pieces)}, done_{std::move(done)} {}

  void go_on() {
    while (const auto piece = pieces_.next()) send(*piece);
    if (pieces_.all_done()) done_(all_ && !pieces_.error());
  }

 private:
  void send(const Pieces::Piece& piece) {
    proto::ResolveRequest request{attempt_, commit_ts_, {}};
    request.keys.reserve(piece.end - piece.first);
    for (const env::Write& write : piece.writes()) request.keys.push_back(write.key);
    const Bytes key = request.keys.front();
    calls_.call(key, std::move(request),
                [self = shared_from_this(), piece](const Answer& answer) { self->answered(piece, answer.reply); });
  }

  void answered(const Pieces::Piece& piece, const proto::RangeReply& reply) {
    if (is_wrong_range(reply)) {
      pieces_.cut_anew(piece);
      return go_on();
    }
    calls_.got_on();
    all_ = all_ && std::holds_alternative<proto::Done>(reply);
    pieces_.done(piece);
    go_on();
  }

  Calls& calls_;
  const proto::Attempt attempt_;
  const std::optional<Timestamp> commit_ts_;
  Pieces pieces_;
  const Resolved done_;
  bool all_ = true;
};

/// One question at a time; what was found is resolved meanwhile.
class LockFinder : public std::enable_shared_from_this<LockFinder> {
 public:
  LockFinder(Calls& calls, const Ranges& ranges, LockSearch search, Resolved done)
      : calls_{calls}, ranges_{ranges}, search_{std::move(search)}, done_{std::move(done)} {}

  void go_on() {
    if (!asking_ && !search_.spans.empty() && resolving_ < resolves_max) return ask();
    if (!asking_ && search_.spans.empty() && resolving_ == 0) done_(all_);
  }

 private:
  void ask() {
    env::KeySpan span = std::move(search_.spans.front());
    search_.spans.pop_front();
    const env::KeySpan here = env::intersect(span, ranges_.range_of(span.start));
    if (here.end != span.end) search_.spans.push_front({here.end, std::move(span.end)});
    asking_ = true;
    calls_.call(here.start, proto::FindLocksRequest{search_.attempt, here},
                [self = shared_from_this(), here](Answer answer) { self->answered(here, std::move(answer.reply)); });
  }

  void answered(const env::KeySpan& span, proto::RangeReply reply) {
    asking_ = false;
    auto* found = std::get_if<proto::FindLocksReply>(&reply);
    if (is_wrong_range(reply)) {
      search_.spans.push_front(span);
    } else if (found == nullptr) {
      all_ = false;
    } else {
      // T6: to look at the same keys again makes sense only when these are resolved.
      if (found->next == span.start && !is_refused_) search_.spans.push_back(span);
      if (found->next > span.start) search_.spans.push_front({*found->next, span.end});
      take_away(std::move(found->keys));
    }
    go_on();
  }

  void take_away(std::vector<Bytes> keys) {
    if (keys.empty() && search_.to_last_found) search_.spans.clear();
    if (keys.empty()) return;
    ++resolving_;
    resolve(calls_, ranges_, search_.attempt, search_.commit_ts, keys, [self = shared_from_this()](bool all) {
      --self->resolving_;
      self->calls_.got_on();
      self->all_ = self->all_ && all;
      self->is_refused_ = self->is_refused_ || !all;
      self->go_on();
    });
  }

  Calls& calls_;
  const Ranges& ranges_;
  LockSearch search_;
  const Resolved done_;
  size_t resolving_ = 0;
  bool asking_ = false;
  bool is_refused_ = false;  // a resolve was
  bool all_ = true;
};

}  // namespace

void resolve(Calls& calls, const Ranges& ranges, const proto::Attempt& attempt, std::optional<Timestamp> commit_ts,
             const std::vector<Bytes>& keys, Resolved done) {
  resolve(calls, ranges, proto::ResolveRequest{attempt, commit_ts, keys}, std::move(done));
}

void resolve(Calls& calls, const Ranges& ranges, proto::ResolveRequest request, Resolved done) {
  auto groups = cut(ranges, request.keys);
  if (groups.empty()) return done(true);
  const auto latch = std::make_shared<Countdown>(groups.size(), std::move(done));
  for (auto& group : groups) {
    request.keys = std::move(group);
    resolve_group(calls, ranges, request, latch);
  }
}

void resolve(Calls& calls, const proto::Attempt& attempt, std::optional<Timestamp> commit_ts, Pieces pieces, Resolved done) {
  std::make_shared<PieceResolver>(calls, attempt, commit_ts, std::move(pieces), std::move(done))->go_on();
}

void resolve(Calls& calls, const Ranges& ranges, LockSearch search, Resolved done) {
  std::make_shared<LockFinder>(calls, ranges, std::move(search), std::move(done))->go_on();
}

}  // namespace ddb::txn
