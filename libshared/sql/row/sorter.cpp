#include "sql/row/sorter.hpp"

#include <algorithm>
#include <boost/sort/pdqsort/pdqsort.hpp>
#include <iterator>
#include <string>
#include <utility>

#include "base/assert.hpp"
#include "base/below.hpp"
#include "sql/row/spill_queue.hpp"

namespace ddb::sql {

namespace {

constexpr size_t sort_reservation_step = 1 << 20;  // the first one is free
constexpr size_t bytes_to_sort_one = 20;           // its place, and its head in sort_buffer()
constexpr size_t prefetched_pairs = 16;            // in their order, they lie all over the buffer

Sorter::Pair pair_at(BytesView buffer, uint32_t place) {
  buffer.remove_prefix(place);
  return take_pair(buffer);
}

}  // namespace

/// A file of sorted pairs: written once, then read once.
class Sorter::Run {
 public:
  explicit Run(int level) : level_{level} {}

  int level() const { return level_; }
  Result<void> write(const Pair& pair) { return pairs_.push(pair); }
  /// From now on it is read.
  Result<void> finish() { return pairs_.flush(); }

  /// The next pair is there; false: that was all.
  Result<bool> next() {
    if (pairs_.empty()) return false;
    const auto popped = pairs_.pop();
    if (!popped) return std::unexpected(popped.error());
    pair_ = *popped;
    return true;
  }
  const Pair& pair() const { return pair_; }

 private:
  const int level_;
  SpillQueue pairs_{MemoryUse::sort, 0};
  Pair pair_;
};

/// Several runs as one.
class Sorter::Merge {
 public:
  /// Each has a pair at least.
  explicit Merge(std::vector<std::unique_ptr<Run>> runs) : runs_{std::move(runs)} {}

  Result<std::optional<Pair>> next() {
    if (auto moved = begun_ ? advance() : begin(); !moved) return std::unexpected(moved.error());
    return runs_.empty() ? std::optional<Pair>{} : runs_.front()->pair();
  }

 private:
  /// The lowest key is at the top of the heap.
  static bool is_later(const std::unique_ptr<Run>& a, const std::unique_ptr<Run>& b) {
    return is_below(b->pair().key, a->pair().key);
  }

  Result<void> begin() {
    begun_ = true;
    for (const auto& run : runs_) {
      if (const auto there = run->next(); !there) return std::unexpected(there.error());
    }
    std::ranges::make_heap(runs_, is_later);
    return {};
  }
  Result<void> advance() {
    if (runs_.empty()) return {};
    const auto more = runs_.front()->next();
    if (!more) return std::unexpected(more.error());
    if (!*more) {
      std::swap(runs_.front(), runs_.back());
      runs_.pop_back();
    }
    // The top sinks to its place: half the comparisons of pop_heap() and push_heap().
    for (size_t at = 0, child = 1; child < runs_.size(); at = child, child = 2 * at + 1) {
      if (child + 1 < runs_.size() && is_later(runs_[child], runs_[child + 1])) ++child;
      if (!is_later(runs_[at], runs_[child])) break;
      std::swap(runs_[at], runs_[child]);
    }
    return {};
  }

  std::vector<std::unique_ptr<Run>> runs_;
  bool begun_ = false;
};

Sorter::Sorter(const SorterBounds& bounds) : bounds_{bounds} { DDB_ASSERT(bounds.runs_max >= 2); }
Sorter::~Sorter() = default;

Result<void> Sorter::add(BytesView key, BytesView value) {
  DDB_ASSERT(!gives_);
  places_.push_back(static_cast<uint32_t>(buffer_.size()));
  append_pair(buffer_, {key, value});
  const size_t bytes = buffer_.size() + places_.size() * bytes_to_sort_one;
  const bool fits = bytes < bounds_.run_bytes && (bytes <= memory_.bytes() + sort_reservation_step || memory_.try_resize(bytes));
  return fits ? Result<void>{} : spill();
}

/// By the eight bytes after what all keys begin with, as numbers: most comparisons need no look at the buffer.
void Sorter::sort_buffer() {
  if (places_.empty()) return;
  const auto key_at = [&](uint32_t place) { return pair_at(buffer_, place).key; };
  BytesView common = key_at(places_.front());
  for (const uint32_t place : places_) common = {common.begin(), std::ranges::mismatch(common, key_at(place)).in1};
  std::vector<std::pair<uint64_t, uint32_t>> heads;
  heads.reserve(places_.size());
  for (const uint32_t place : places_) {
    const BytesView rest = key_at(place).substr(common.size());
    uint64_t head = 0;
    for (size_t i = 0; i < sizeof head; ++i) head = head << 8 | (i < rest.size() ? static_cast<uint8_t>(rest[i]) : 0);
    heads.emplace_back(head, place);
  }
  boost::sort::pdqsort_branchless(heads.begin(), heads.end(), [](const auto& a, const auto& b) { return a.first < b.first; });
  for (auto first = heads.begin(); first != heads.end();) {
    const auto last = std::find_if(first, heads.end(), [&](const auto& other) { return other.first != first->first; });
    if (last - first > 1)
      std::sort(first, last, [&](const auto& a, const auto& b) { return key_at(a.second) < key_at(b.second); });
    first = last;
  }
  std::ranges::transform(heads, places_.begin(), &std::pair<uint64_t, uint32_t>::second);
}

/// What memory holds becomes a run, and a level that is full a run of the next.
Result<void> Sorter::spill() {
  sort_buffer();
  auto run = std::make_unique<Run>(0);
  for (size_t i = 0; i < places_.size(); ++i) {
    __builtin_prefetch(buffer_.data() + places_[std::min(i + prefetched_pairs, places_.size() - 1)]);
    if (auto written = run->write(pair_at(buffer_, places_[i])); !written) return written;
  }
  if (auto written = run->finish(); !written) return written;
  runs_.push_back(std::move(run));
  buffer_.clear();
  places_.clear();
  while (runs_.size() >= bounds_.runs_max && runs_[runs_.size() - bounds_.runs_max]->level() == runs_.back()->level()) {
    if (auto merged = merge_level(); !merged) return merged;
  }
  return {};
}

Result<void> Sorter::merge_level() {
  auto merged = std::make_unique<Run>(runs_.back()->level() + 1);
  const auto first = runs_.end() - static_cast<ptrdiff_t>(bounds_.runs_max);
  Merge level{{std::move_iterator{first}, std::move_iterator{runs_.end()}}};
  runs_.erase(first, runs_.end());
  for (;;) {
    const auto pair = level.next();
    if (!pair) return std::unexpected(pair.error());
    if (!*pair) break;
    if (auto written = merged->write(**pair); !written) return written;
  }
  if (auto written = merged->finish(); !written) return written;
  runs_.push_back(std::move(merged));
  return {};
}

Result<std::optional<Sorter::Pair>> Sorter::next() {
  if (!std::exchange(gives_, true)) {
    if (runs_.empty()) {
      sort_buffer();
    } else {
      if (auto spilt = places_.empty() ? Result<void>{} : spill(); !spilt) return std::unexpected(spilt.error());
      buffer_.shrink_to_fit();
      places_.shrink_to_fit();
      memory_.resize(runs_.size() * SpillFile::buffer_bytes);
      merge_ = std::make_unique<Merge>(std::move(runs_));
    }
  }
  if (merge_ != nullptr) return merge_->next();
  return given_ < places_.size() ? std::optional{pair_at(buffer_, places_[given_++])} : std::nullopt;
}

}  // namespace ddb::sql
