#include "txn/current_reads.hpp"

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

#include "batch/scan_program.hpp"
#include "proto/spans_read.hpp"

namespace ddb::txn {

namespace {

constexpr size_t current_rows_max = 4096;

class BoundSearch : public std::enable_shared_from_this<BoundSearch> {
 public:
  BoundSearch(Calls& calls, const Ranges& ranges, Timestamp since, Timestamp at, std::function<void(Result<Timestamp>)> done)
      : calls_{calls}, ranges_{ranges}, since_{since}, bound_{at}, done_{std::move(done)} {}

  void ask(const std::vector<env::KeySpan>& spans) {
    for (const Part& part : cut(ranges_, {}, spans)) {
      ++pending_;
      proto::ValidateRequest request{
          .attempt = {}, .read_ts = since_, .at = bound_, .read_spans = part.read_spans, .wants_bound = true};
      calls_.call(part.read_spans.front().start, std::move(request),
                  [self = shared_from_this(), asked = part.read_spans](Answer answer) { self->answered(asked, answer.reply); });
    }
    if (pending_ == 0) done_(bound_);
  }

 private:
  /// An older node has validated instead (UP4).
  void answered(const std::vector<env::KeySpan>& spans, proto::RangeReply& reply) {
    if (!done_) return;
    --pending_;
    if (is_wrong_range(reply) && ++reroutes_ <= reroutes_max) return ask(spans);
    if (std::holds_alternative<proto::Locked>(reply))
      reply = Error{Code::conflict, "a row that the query read is changing", "repeat the query", {}};
    if (const auto* found = std::get_if<proto::BoundReply>(&reply)) bound_ = std::min(bound_, found->bound);
    else if (!std::holds_alternative<proto::Done>(reply)) return std::exchange(done_, nullptr)(std::unexpected(error_of(reply)));
    if (pending_ == 0) done_(bound_);
  }

  Calls& calls_;
  const Ranges& ranges_;
  const Timestamp since_;
  Timestamp bound_;
  std::function<void(Result<Timestamp>)> done_;  // empty after an error
  size_t pending_ = 0;
  int reroutes_ = 0;
};

}  // namespace

bool CurrentReads::admits(const proto::ReadRequest& request) const {
  return examined_ < current_rows_max && request.parts == 0 && !batch::is_scan_program(request.select);
}

void CurrentReads::note(const proto::ReadRequest& request, const proto::ReadReply& reply) {
  std::vector<env::KeySpan> spans = proto::spans_read(request, reply);
  examined_ += spans.size() + reply.rows.size() + reply.skipped;
  if (spans_.empty()) spans_ = std::move(spans);
  else std::ranges::move(spans, std::back_inserter(spans_));
}

void CurrentReads::find_bound(Calls& calls, const Ranges& ranges, Timestamp since, Timestamp fresh,
                              std::function<void(Result<Timestamp>)> done) const {
  std::make_shared<BoundSearch>(calls, ranges, since, std::max(since, fresh), std::move(done))->ask(spans_);
}

}  // namespace ddb::txn
