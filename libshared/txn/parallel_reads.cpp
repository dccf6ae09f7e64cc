#include "txn/parallel_reads.hpp"

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <tuple>
#include <utility>

#include "base/rule.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"

namespace ddb::txn {

namespace {

constexpr uint32_t batch_part_bytes_min = 64 << 10;

class BatchRead : public std::enable_shared_from_this<BatchRead> {
 public:
  BatchRead(ReadRunner runner, env::BatchRequest request, std::function<void(Result<env::BatchPage>)> done)
      : runner_{std::move(runner)}, request_{std::move(request)}, done_{std::move(done)} {}

  void start() {
    for (const env::KeySpan& span : request_.spans) part_of_.push_back(assign(span));
    for (auto& [start, part] : parts_)
      if (!part.spans.empty()) send_spans(part);
    if (pending_ == 0) finish();
  }

 private:
  /// The spans of one range.
  struct RangePart {
    env::KeySpan range;
    std::vector<env::KeySpan> spans{};
    proto::ReadReply reply{};  // without spans: none was read
    size_t next_span = 0;      // in the reply, for finish()
    size_t next_row = 0;
  };

  /// A span over several ranges is read up to the end of the first. In reverse it stays unread, and the result is null.
  RangePart* assign(const env::KeySpan& span) {
    auto at = parts_.lower_bound(span.start);
    if (at == parts_.end() || !codec::contains(at->second.range, span.start)) {
      const env::KeySpan range = runner_.ranges.range_of(span.start);
      at = parts_.try_emplace(range.start, RangePart{range}).first;
    }
    RangePart& part = at->second;
    if (request_.reverse && !env::contains(part.range, span)) return nullptr;
    part.spans.push_back(env::intersect(span, part.range));
    return &part;
  }

  void send(RangePart& part, proto::ReadRequest request, void (BatchRead::*take)(RangePart&, proto::ReadReply)) {
    const Bytes& key = part.spans.front().start;
    ++pending_;
    runner_.await(runner_.coordinator.read_speculatively(key, std::move(request)), key,
                  [this, self = shared_from_this(), &part, take](Result<proto::ReadReply> reply) {
                    reply ? (this->*take)(part, *std::move(reply)) : note_error(part, std::move(reply.error()));
                    if (--pending_ == 0) finish();
                  });
  }

  /// Ordinary reads know what to do about a range that has split, and about an answer that is too long.
  void note_error(const RangePart& part, Error error) {
    if (&part == part_of_.front() && error.code != Code::wrong_range && error.code != Code::too_long) error_ = std::move(error);
  }

  void send_spans(RangePart& part) {
    const auto share = static_cast<uint32_t>(request_.bytes_max * part.spans.size() / request_.spans.size());
    proto::ReadRequest request;
    request.spans = part.spans;
    request.reverse = request_.reverse;
    request.rows_max = request_.rows_max;
    request.bytes_max = std::max(share, std::min(request_.bytes_max, batch_part_bytes_min));
    request.select = request_.select;
    request.follow = request_.follow;
    send(part, std::move(request), &BatchRead::take_spans);
  }

  void take_spans(RangePart& part, proto::ReadReply reply) {
    if (reply.spans.empty()) return send_keys(part);
    size_t rows = 0;
    for (const env::SpanResult& result : reply.spans) rows += result.rows;
    if (reply.spans.size() != part.spans.size() || rows != reply.rows.size()) return note_error(part, bad_reply());
    part.reply = std::move(reply);
  }

  /// UP4: an older node has ignored the spans, but it can read many single keys.
  void send_keys(RangePart& part) {
    if (!std::ranges::all_of(part.spans, env::is_point)) return;
    proto::ReadRequest request;
    for (const env::KeySpan& span : part.spans) request.keys.push_back(span.start);
    send(part, std::move(request), &BatchRead::take_keys);
  }

  void take_keys(RangePart& part, proto::ReadReply reply) {
    for (size_t i = 0; i < part.spans.size(); ++i) {
      part.reply.spans.push_back({.is_read = true, .rows = reply.values[i] ? 1U : 0U});
      if (reply.values[i]) part.reply.rows.push_back({part.spans[i].start, *std::move(reply.values[i])});
    }
  }

  void finish() {
    if (error_) return done_(std::unexpected(*std::move(error_)));
    env::BatchPage page{std::vector<env::SpanResult>(request_.spans.size())};
    size_t rows = 0;
    for (auto& [start, part] : parts_) {
      rows += part.reply.rows.size();
      if (request_.follow) part.reply.followed.resize(part.reply.rows.size());
    }
    page.rows.reserve(rows);
    for (size_t i = 0; i < page.spans.size(); ++i)
      if (part_of_[i] != nullptr && !part_of_[i]->reply.spans.empty()) append_span(i, page);
    done_(std::move(page));
  }

  void append_span(size_t i, env::BatchPage& page) {
    RangePart& part = *part_of_[i];
    env::SpanResult& result = page.spans[i];
    result = std::move(part.reply.spans[part.next_span++]);
    if (result.is_read && !env::contains(part.range, request_.spans[i]))
      result.rest = env::KeySpan{result.rest ? result.rest->start : part.range.end, request_.spans[i].end};
    for (const size_t end = part.next_row + result.rows; part.next_row < end; ++part.next_row) {
      page.rows.push_back(std::move(part.reply.rows[part.next_row]));
      if (request_.follow) page.followed.push_back(std::move(part.reply.followed[part.next_row]));
    }
  }

  const ReadRunner runner_;
  const env::BatchRequest request_;
  const std::function<void(Result<env::BatchPage>)> done_;
  std::map<Bytes, RangePart, std::greater<>> parts_;  // by the start of the range
  std::vector<RangePart*> part_of_;                   // by span
  size_t pending_ = 0;
  std::optional<Error> error_;
};

struct GroupRead {
  std::vector<env::KeyGroup> groups;
  std::function<void(Result<std::vector<env::KeyGroup>>)> done;
  size_t pending = 0;
  bool is_complete = true;
  std::optional<Error> error{};

  /// `places`: of the request's keys in the group.
  void take(env::KeyGroup& group, const std::vector<size_t>& places, Result<proto::ReadReply> reply) {
    is_complete = is_complete && reply && reply->busy.empty();
    if (!reply && reply.error().code != Code::wrong_range && reply.error().code != Code::too_long) error = reply.error();
    for (size_t i = 0; is_complete && i < places.size(); ++i) group.values[places[i]] = std::move(reply->values[i]);
    if (--pending == 0) finish();
  }

  void finish() {
    if (error) return done(std::unexpected(*std::move(error)));
    if (!is_complete) groups.clear();
    done(std::move(groups));
  }
};

/// PF3: each key once, with its first lock and at the place of that.
std::vector<env::KeyGuess> distinct_guesses(const std::vector<env::KeyGuess>& guesses) {
  std::vector<env::KeyGuess> distinct;
  std::set<BytesView> seen;
  for (const bool locks : {true, false}) {
    for (const env::KeyGuess& guess : guesses)
      if ((guess.lock.mode != env::LockMode::none) == locks && seen.insert(guess.key).second) distinct.push_back(guess);
  }
  return distinct;
}

class GuessedRead : public std::enable_shared_from_this<GuessedRead> {
 public:
  GuessedRead(ReadRunner runner, std::vector<env::KeyGuess> guesses, std::function<void()> done)
      : runner_{std::move(runner)}, guesses_{std::move(guesses)}, done_{std::move(done)} {}

  /// If one part moves read_ts, a second round reads the others again.
  void send(bool may_move) {
    Coordinator& coordinator = runner_.coordinator;
    std::map<std::tuple<env::LockMode, env::LockMode, Bytes>, std::vector<Bytes>> parts;  // by lock and range
    for (const env::KeyGuess& guess : guesses_) {
      if (const auto lock = coordinator.lock_to_prefetch(guess))
        parts[{lock->mode, lock->absent, runner_.ranges.range_of(guess.key).start}].push_back(guess.key);
    }
    pending_ = parts.size();
    if (parts.empty()) return done_();
    for (auto& [part, keys] : parts) {
      const Bytes key = keys.front();
      const uint64_t id = coordinator.prefetch(std::move(keys), {std::get<0>(part), std::get<1>(part)}, may_move);
      runner_.await(id, key, [this, self = shared_from_this(), may_move](const Result<proto::ReadReply>&) {
        if (--pending_ == 0) may_move&& runner_.coordinator.has_prefetched() ? send(false) : done_();
      });
    }
  }

 private:
  const ReadRunner runner_;
  const std::vector<env::KeyGuess> guesses_;
  const std::function<void()> done_;
  size_t pending_ = 0;
};

}  // namespace

void prefetch(ReadRunner runner, const std::vector<env::KeyGuess>& guesses, std::function<void()> done) {
  if (runner.coordinator.prefetched().is_full()) runner.coordinator.discard_prefetched();
  if (DDB_KEEPS("PF4")) runner.coordinator.choose_snapshot(env::Snapshot::fresh);  // ends a reuse, but no sharing
  const bool may_move = !runner.coordinator.has_read();
  std::make_shared<GuessedRead>(std::move(runner), distinct_guesses(guesses), std::move(done))->send(may_move);
}

void read_batch(ReadRunner runner, const env::BatchRequest& request, std::function<void(Result<env::BatchPage>)> done) {
  std::make_shared<BatchRead>(std::move(runner), request, std::move(done))->start();
}

void get_together(const ReadRunner& runner, std::vector<env::KeyGroup> groups,
                  std::function<void(Result<std::vector<env::KeyGroup>>)> done) {
  const auto read = std::make_shared<GroupRead>(GroupRead{std::move(groups), std::move(done)});
  Coordinator& coordinator = runner.coordinator;
  const bool validated = coordinator.validates_reads();
  for (env::KeyGroup& group : read->groups) {
    group.values.resize(group.keys.size());
    coordinator.validate_reads(group.validated);
    std::map<Bytes, std::vector<size_t>> by_range;
    for (size_t i = 0; i < group.keys.size(); ++i) by_range[runner.ranges.range_of(group.keys[i]).start].push_back(i);
    for (auto& range : by_range) {
      const Bytes& key = group.keys[range.second.front()];
      proto::ReadRequest request;
      for (const size_t i : range.second) request.keys.push_back(group.keys[i]);
      const uint64_t id = group.lock.mode == env::LockMode::none
                              ? coordinator.read(key, std::move(request))
                              : coordinator.lock(std::move(request.keys), group.lock, !DDB_KEEPS("K18"));
      ++read->pending;
      runner.await(id, key, [read, &group, places = std::move(range.second)](Result<proto::ReadReply> reply) {
        read->take(group, places, std::move(reply));
      });
    }
  }
  coordinator.validate_reads(validated);
  if (read->pending == 0) read->finish();
}

}  // namespace ddb::txn
