#include "mvcc/timestamp_cache.hpp"

#include <algorithm>
#include <bit>
#include <tuple>
#include <utility>

#include "base/below.hpp"
#include "base/rule.hpp"
#include "codec/crc.hpp"
#include "env/span.hpp"

namespace ddb::mvcc {

namespace {

constexpr size_t buckets_min = 64;
constexpr size_t raises_per_bucket = 8;  // then there is traffic enough for twice as many
constexpr size_t bytes_around_step = 96;

size_t place_of(BytesView key, size_t buckets) { return codec::crc32c(key) & (buckets - 1); }

void raise_to(Timestamp& floor, Timestamp ts) { floor = std::max(floor, ts); }

}  // namespace

void TimestampCache::raise_all(Timestamp ts) { raise_to(all_, ts); }

void TimestampCache::raise(BytesView key, Timestamp ts) { raise_to(bucket_of(key).floor, ts); }

void TimestampCache::raise_to_now(BytesView key) {
  Bucket& bucket = bucket_of(key);
  if (bucket.open == 0) open_buckets_.push_back(static_cast<uint16_t>(&bucket - buckets_.data()));
  bucket.open = questions_ + 1;  // the next one
}

void TimestampCache::raise_to_now(env::KeySpan span) {
  if (env::is_point(span)) return raise_to_now(span.start);
  if (!env::is_empty(span)) open_spans_.add(std::move(span), questions_ + 1);
}

void TimestampCache::settle(uint64_t question, Timestamp answer) {
  for (const env::KeySpan& span : open_spans_.close(question)) raise(span, answer);
  std::erase_if(open_buckets_, [&](size_t place) {
    Bucket& bucket = buckets_[place];
    if (bucket.open > question) return false;
    raise_to(bucket.floor, answer);
    bucket.open = 0;
    return true;
  });
}

void TimestampCache::list_open_buckets() {
  static_assert(buckets_max <= UINT16_MAX + 1);
  open_buckets_ = std::vector<uint16_t>{};
  for (size_t place = 0; place < buckets_.size(); ++place)
    if (buckets_[place].open != 0) open_buckets_.push_back(static_cast<uint16_t>(place));
}

/// Of a read.
TimestampCache::Bucket& TimestampCache::bucket_of(BytesView key) {
  if (buckets_.empty()) buckets_.resize(buckets_min);
  while (buckets_.size() < buckets_min) double_buckets();
  if (++raises_ > buckets_.size() * raises_per_bucket && buckets_.size() < buckets_max) double_buckets();
  return buckets_[place_of(key, buckets_.size())];
}

/// Both halves inherit the floor of the bucket they come from.
void TimestampCache::double_buckets() {
  const size_t size = buckets_.size();
  buckets_.resize(2 * size);
  std::copy_n(buckets_.begin(), size, buckets_.begin() + static_cast<std::ptrdiff_t>(size));
  list_open_buckets();
}

/// Each bucket that stays answers for all those whose keys it gets.
void TimestampCache::fold_buckets(size_t size) {
  if (size >= buckets_.size()) return;
  for (size_t i = size; i < buckets_.size(); ++i) {
    Bucket& into = buckets_[i & (size - 1)];
    if (DDB_KEEPS("OV13.floor")) raise_to(into.floor, buckets_[i].floor);
    if (DDB_KEEPS("OV13.open")) into.open = std::max(into.open, buckets_[i].open);
  }
  buckets_.resize(size);
  buckets_.shrink_to_fit();
  list_open_buckets();
}

void TimestampCache::age() {
  fold_buckets(std::bit_ceil(std::exchange(raises_, 0)));
  forget_steps(aged_);
  for (const auto& [key, floor] : steps_) raise_to(aged_, floor);
}

void TimestampCache::raise(const env::KeySpan& span, Timestamp ts) {
  if (ts <= all_ || (!span.end.empty() && span.end <= span.start)) return;
  const auto first = step_at(span.start);
  const auto last = span.end.empty() ? steps_.end() : step_at(span.end);
  for (auto step = first; step != last; ++step) raise_to(step->second, ts);
  merge_equal_steps(span.start, span.end);
  if (steps_.size() > steps_max) forget_older_half();
}

/// The step that starts at `key`; made if need be.
TimestampCache::Steps::iterator TimestampCache::step_at(BytesView key) {
  const auto next = steps_.lower_bound(key);
  if (next != steps_.end() && next->first == key) return next;
  const Timestamp here = next == steps_.begin() ? Timestamp{} : std::prev(next)->second;
  step_bytes_ += bytes_around_step + key.size();
  return steps_.emplace_hint(next, key, here);
}

void TimestampCache::merge_equal_steps(BytesView start, BytesView end) {
  auto step = steps_.lower_bound(start);
  Timestamp before = step == steps_.begin() ? Timestamp{} : std::prev(step)->second;
  while (step != steps_.end() && (end.empty() || step->first <= end)) {
    const bool equal = step->second == before;
    before = step->second;
    if (equal) step_bytes_ -= bytes_around_step + step->first.size();
    step = equal ? steps_.erase(step) : std::next(step);
  }
}

/// The older half of the steps goes below one mark for all keys.
void TimestampCache::forget_older_half() {
  std::vector<Timestamp> floors;
  floors.reserve(steps_.size());
  for (const auto& [key, floor] : steps_) {
    if (floor > all_) floors.push_back(floor);  // the rest is gaps
  }
  const auto middle = floors.begin() + static_cast<std::ptrdiff_t>(floors.size() / 2);
  std::nth_element(floors.begin(), middle, floors.end());
  forget_steps(floors.empty() ? all_ : *middle);
}

void TimestampCache::forget_steps(Timestamp through) {
  raise_all(through);
  for (auto& [key, floor] : steps_) {
    if (floor <= all_) floor = Timestamp{};
  }
  merge_equal_steps({}, {});
}

Timestamp TimestampCache::at(BytesView key, Timestamp fresh) const { return Lookups{*this, fresh}.at(key); }

Timestamp TimestampCache::Lookups::at(BytesView key) {
  Timestamp floor = cache_.all_;
  if (!cache_.buckets_.empty()) {
    const Bucket& bucket = cache_.buckets_[place_of(key, cache_.buckets_.size())];
    raise_to(floor, bucket.floor);
    if (bucket.open != 0) raise_to(floor, fresh_ ? fresh_.prev() : unknown);
  }
  if (!cache_.open_spans_.empty() && cache_.open_spans_.contains(key)) raise_to(floor, fresh_ ? fresh_.prev() : unknown);
  if (!step_ || is_below(key, step_->start) || (!step_->end.empty() && !is_below(key, step_->end))) step_ = step_of(key);
  return std::max(floor, step_->floor);
}

TimestampCache::Lookups::Step TimestampCache::Lookups::step_of(BytesView key) const {
  const auto next = cache_.steps_.upper_bound(key);
  Step step{.start = {}, .end = next == cache_.steps_.end() ? BytesView{} : next->first, .floor = {}};
  if (next != cache_.steps_.begin()) std::tie(step.start, step.floor) = *std::prev(next);
  return step;
}

void TimestampCache::clear() { *this = {}; }

}  // namespace ddb::mvcc
