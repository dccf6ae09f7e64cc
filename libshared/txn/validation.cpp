#include "txn/validation.hpp"

#include <algorithm>
#include <memory>
#include <span>
#include <utility>

#include "base/rule.hpp"
#include "env/span.hpp"
#include "txn/cell_reads.hpp"

namespace ddb::txn {

namespace {

/// What one range is asked, one request after the other.
using Parts = std::shared_ptr<const std::vector<std::vector<env::KeySpan>>>;

class Validator : public std::enable_shared_from_this<Validator> {
 public:
  Validator(Calls& calls, const Ranges& ranges, const Validation& what, ValidationEvents events)
      : calls_{calls}, ranges_{ranges}, attempt_{what.attempt}, read_ts_{what.read_ts}, at_{what.at}, steps_{what.steps}, proofs_{what.proofs},
        events_{std::move(events)} {}

  void ask(const std::vector<env::KeySpan>& spans) {
    auto ranges = cut(ranges_, {}, spans);
    left_ += ranges.size();
    for (Part& range : ranges) {
      ask_range(std::make_shared<const std::vector<std::vector<env::KeySpan>>>(steps_.cut(std::move(range.read_spans))), 0);
    }
  }

 private:
  void ask_range(const Parts& parts, size_t step) {
    const std::vector<env::KeySpan>& spans = (*parts)[step];
    const Bytes key = spans.front().start;
    calls_.call(key, proto::ValidateRequest{attempt_, read_ts_, at_, spans, ranges_.reads_near(key), existence_reads_in(spans),
                                           proofs_in(proofs_, {}, spans)}, [self = shared_from_this(), parts, step](Answer answer) {
      if (!self->over_) self->answered(parts, step, std::move(answer.reply));
    });
  }

  void answered(const Parts& parts, size_t step, proto::RangeReply reply) {
    if (const auto* locked = std::get_if<proto::Locked>(&reply)) {
      return events_.met(*locked, [self = shared_from_this(), parts, step] {
        if (!self->over_) self->ask_range(parts, step);
      });
    }
    if (std::holds_alternative<proto::Done>(reply)) {
      if (++step < parts->size()) {
        calls_.got_on();
        return ask_range(parts, step);
      }
    } else {
      Error error = error_of(reply);
      if (error.code != Code::wrong_range || ++reroutes_ > reroutes_max) return fail(std::move(error));
      std::vector<env::KeySpan> rest;
      for (const auto& part : std::span{*parts}.subspan(step)) rest.insert(rest.end(), part.begin(), part.end());
      ask(rest);
    }
    if (--left_ > 0) return;
    over_ = true;
    events_.passed();
  }

  void fail(Error error) {
    over_ = true;
    events_.failed(std::move(error));
  }

  Calls& calls_;
  const Ranges& ranges_;
  const proto::Attempt attempt_;
  const Timestamp read_ts_;
  const Timestamp at_;
  const Steps steps_;
  const ProofList proofs_;
  const ValidationEvents events_;
  size_t left_ = 0;  // ranges that have not answered all
  int reroutes_ = 0;
  bool over_ = false;
};

}  // namespace

Timestamp drop_leased_spans(Validation& what, const env::KeySpan* kept) {
  if (what.cache == nullptr) return {};
  Timestamp lowest;
  std::erase_if(what.spans, [&](const env::KeySpan& span) {
    // K2 moves read_ts without validating existence reads, so they may be as old as the transaction.
    const Timestamp since = span.cells == env::only_existence ? std::min(what.read_ts, what.attempt.id) : what.read_ts;
    const Timestamp until = what.cache->unchanged_until(span, since);
    if (!until || (until < what.at && DDB_KEEPS("E6")) || (kept != nullptr && env::contains(*kept, span))) return false;
    lowest = lowest ? std::min(lowest, until) : until;
    return true;
  });
  return lowest;
}

void validate(Calls& calls, const Ranges& ranges, Validation what, ValidationEvents events) {
  drop_leased_spans(what);
  if (what.spans.empty()) return events.passed();
  std::make_shared<Validator>(calls, ranges, what, std::move(events))->ask(what.spans);
}

}  // namespace ddb::txn
