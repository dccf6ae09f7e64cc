#include "range/evaluate_batch.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/rule.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"
#include "proto/spans_read.hpp"
#include "range/riders.hpp"

namespace ddb::range {

namespace {

/// A larger batch raises one floor over all its spans, which would otherwise displace the rest of the timestamp cache.
constexpr size_t exact_floors_max = 64;

Result<std::optional<batch::Selector>> open_batch_selector(const Bytes& select) {
  if (select.empty()) return std::nullopt;
  auto selector = batch::Selector::open(select);
  if (!selector) return fail(Code::usage, selector.error().message);
  return *std::move(selector);
}

class BatchEvaluation {
 public:
  BatchEvaluation(const BatchContext& context, const proto::ReadRequest& request)
      : context_{context},
        request_{request},
        reader_{reader_of(context.state, context.record, request.read_ts, context.sampler).skipping(context.tombstones)},
        locks_{locks_of(context.state, context.record)},
        bytes_max_{std::clamp(request.bytes_max, 1U, context.limits.bytes_max)},
        examined_max_{std::min(context.limits.versions_max, context.limits.selected_max)} {}

  Result<proto::ReadReply> run() && {
    auto selector = open_batch_selector(request_.select);
    auto row_selector = open_batch_selector(request_.follow ? request_.follow->select : Bytes{});
    if (!selector || !row_selector) return std::unexpected((selector ? row_selector : selector).error());
    selector_ = *std::move(selector);
    row_selector_ = *std::move(row_selector);
    reply_.spans.resize(request_.spans.size());
    for (size_t i = 0; i < request_.spans.size() && !is_full(); ++i) {
      const env::KeySpan& span = request_.spans[i];
      auto done = env::is_point(span) ? read_point(span.start, reply_.spans[i]) : read_span(span, reply_.spans[i]);
      if (done && request_.follow) done = follow_new_entries();
      if (!done) return std::unexpected(done.error());
    }
    if (hull_ && DDB_KEEPS("R7.floor")) context_.floor->raise(*hull_, request_.read_ts);
    if (request_.newest) reply_.read_ts = request_.read_ts;  // X2
    return std::move(reply_);
  }

 private:
  bool is_full() const { return bytes_ >= bytes_max_ || examined_ >= examined_max_; }
  bool checks_locks() const { return context_.record.may_have_locks() && DDB_KEEPS("R2"); }
  bool raises_floor() const { return context_.floor != nullptr && DDB_KEEPS("R3"); }

  /// False: a lock is in the way. `value` stays empty if there is no row, or the selector drops it.
  Result<bool> read_key(const Bytes& key, std::optional<batch::Selector>& selector, std::optional<Bytes>& value) {
    if (selector && selector->gathers()) return fail(Code::usage, "a batch cannot add up single keys");
    ++examined_;
    const auto update = context_.riders != nullptr ? context_.riders->update_of(context_.state, key) : std::nullopt;  // P18
    if (checks_locks() && !update) {
      const auto lock = locks_.at(key);
      if (!lock) return std::unexpected(lock.error());
      if (*lock && (*lock)->min_commit_ts <= request_.read_ts) return false;
    }
    if (raises_floor()) context_.floor->raise(key, request_.read_ts);
    if (context_.sampler != nullptr) context_.sampler->note(key);
    const auto version = reader_.at(key, request_.read_ts);
    if (!version) return std::unexpected(version.error());
    if (!*version || (*version)->tombstone) return true;
    const BytesView whole = update && update->row && update->ts <= request_.read_ts ? BytesView{*update->row} : (*version)->row;
    const auto row = selector ? selector->take(key, whole) : Result<std::optional<BytesView>>{whole};
    if (!row) return std::unexpected(row.error());
    if (*row) bytes_ += key.size() + value.emplace(**row).size();
    return true;
  }

  Result<void> read_point(const Bytes& key, env::SpanResult& result) {
    std::optional<Bytes> value;
    const auto is_read = read_key(key, selector_, value);
    if (!is_read) return std::unexpected(is_read.error());
    result = {.is_read = *is_read, .rows = value ? 1U : 0U};
    if (value) reply_.rows.push_back({key, *std::move(value)});
    return {};
  }

  Result<void> read_span(const env::KeySpan& span, env::SpanResult& result) {
    const mvcc::ScanBounds bounds{.rows_max = std::min(request_.rows_max, context_.limits.rows_max),
                                  .bytes_max = bytes_max_ - bytes_,
                                  .versions_max = examined_max_ - examined_};
    auto page = reader_.scan(span, request_.reverse, request_.read_ts, bounds, selector_ ? &*selector_ : nullptr);
    if (!page) return std::unexpected(page.error());
    examined_ += page->examined;
    reply_.skipped += page->examined;
    const env::KeySpan covered = env::covered(span, request_.reverse, page->rest);
    if (checks_locks()) {
      const auto locks = locks_.in_the_way(covered, request_.read_ts, {}, 1);
      if (!locks) return std::unexpected(locks.error());
      if (!locks->empty()) return {};
    }
    if (raises_floor()) raise_floor(covered);
    result = {.is_read = true, .rows = static_cast<uint32_t>(page->rows.size()), .rest = std::move(page->rest)};
    reply_.skipped -= result.rows;
    for (const env::KeyValue& row : page->rows) bytes_ += row.key.size() + row.value.size();
    std::ranges::move(page->rows, std::back_inserter(reply_.rows));
    return {};
  }

  void raise_floor(const env::KeySpan& span) {
    if (request_.spans.size() <= exact_floors_max || span.end.empty()) return context_.floor->raise(span, request_.read_ts);
    if (!hull_) hull_ = span;
    if (span.start < hull_->start) hull_->start = span.start;
    if (span.end > hull_->end) hull_->end = span.end;
  }

  /// R8: the request has not waited for the latches of these rows.
  Result<void> follow_new_entries() {
    for (size_t i = reply_.followed.size(); i < reply_.rows.size(); ++i) {
      std::optional<Bytes>& row = reply_.followed.emplace_back();
      const Bytes key = proto::followed_key(*request_.follow, reply_.rows[i]);
      if (is_full() || key.empty() || key.size() > env::user_key_bytes_max || !codec::contains(context_.range, key)) continue;
      if (request_.read_ts < context_.record.threshold_at(key)) continue;
      if (context_.latches != nullptr && context_.latches->is_held(key) && DDB_KEEPS("R8")) continue;
      if (auto read = read_key(key, row_selector_, row); !read) return std::unexpected(read.error());
    }
    return {};
  }

  const BatchContext& context_;
  const proto::ReadRequest& request_;
  mvcc::Reader reader_;
  mvcc::LockReader locks_;
  const uint32_t bytes_max_;
  const uint32_t examined_max_;
  std::optional<batch::Selector> selector_;
  std::optional<batch::Selector> row_selector_;
  uint64_t bytes_ = 0;
  uint32_t examined_ = 0;
  std::optional<env::KeySpan> hull_;  // of the spans whose floor is raised at the end
  proto::ReadReply reply_;
};

}  // namespace

proto::RangeReply evaluate_batch(const BatchContext& context, const proto::ReadRequest& request) {
  if (auto error = too_old(request, context.record)) return *std::move(error);
  auto reply = BatchEvaluation{context, request}.run();
  if (!reply) return std::move(reply.error());
  return *std::move(reply);
}

}  // namespace ddb::range
