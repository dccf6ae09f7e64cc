#include "runs/merge_cursor.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "base/below.hpp"
#include "base/rule.hpp"
#include "runs/layer_source.hpp"

namespace ddb::runs {

namespace {

constexpr uint64_t scan_bytes_min = 48 << 10;

bool is_version_of(BytesView key, BytesView other) { return key.size() == other.size() && key.starts_with(stem_of(other)); }

Probe probe_for(BytesView key) { return {key, hash_stem(stem_of(key)), 0, timestamp_of(key)}; }

}  // namespace

void MergeCursor::add(std::unique_ptr<Source> source) {
  for (const ErasedSpans* spans : hidden_) source = spans->hide_in(std::move(source));
  sources_.push_back(std::move(source));
}

void MergeCursor::hide(const ErasedSpans& spans) {
  if (!spans.empty() && DDB_KEEPS("LS12")) hidden_.push_back(&spans);
}

void MergeCursor::add(Reader& reader, std::span<const Layer> layers) {
  sources_.reserve(sources_.size() + layers.size());
  for (const Layer& layer : layers) add(std::make_unique<LayerSource>(reader, layer, options_.end));
}

/// Returns a copy of `key`, which may lie in a block that a source is about to leave.
BytesView MergeCursor::begin(Mode mode, BytesView key) {
  sought_ = key;
  mode_ = mode;
  order_.clear();
  status_ = {};
  scan_from_ = passed_bytes_ + scan_bytes_min;
  return sought_;
}

bool MergeCursor::seek(BytesView key) {
  key = begin(Mode::forward, key);
  for (size_t age = 0; age < sources_.size(); ++age) {
    sources_[age]->seek(key);
    enlist(age);
  }
  return settle();
}

bool MergeCursor::seek_before(BytesView key) {
  key = begin(Mode::backward, key);
  for (size_t age = 0; age < sources_.size() && !key.empty(); ++age) {
    sources_[age]->seek_before(key);
    enlist(age);
  }
  return settle();
}

/// Once a version is found that no newer source hides, older sources matter only if they may have a later one.
bool MergeCursor::seek_version(BytesView key) {
  DDB_ASSERT(key.size() >= env::version_bytes);
  Probe probe = probe_for(begin(Mode::lookup, key));
  for (size_t age = 0; age < sources_.size(); ++age) {
    if (!sources_[age]->may_hold(probe)) {
      note_error(*sources_[age]);
      continue;
    }
    sources_[age]->seek(probe.key);
    enlist(age);
    if (!valid() || !is_version_of(entry().key, probe.key)) continue;
    if (!entry().is_tombstone || !DDB_KEEPS("LS1.lookup")) probe.oldest = timestamp_of(entry().key);
  }
  return settle();
}

bool MergeCursor::seek_newer(BytesView key, uint64_t timestamp) {
  key = begin(Mode::forward, key);
  for (size_t age = 0; age < sources_.size(); ++age) {
    sources_[age]->seek_newer(key, timestamp);
    enlist(age);
  }
  return status_ && valid() ? seek(std::max(key, stem_of(entry().key))) : stop();
}

bool MergeCursor::find(BytesView key) {
  Probe probe = probe_for(begin(Mode::lookup, key));
  probe.oldest = probe.newest;
  for (size_t age = 0; age < sources_.size(); ++age) {
    Source& one = *sources_[age];
    const bool may_hold = one.may_hold(probe);
    if (may_hold) one.seek(probe.key);
    note_error(one);
    if (!may_hold || !one.valid() || one.entry().key != probe.key) continue;
    if (!one.entry().is_tombstone) enlist(age);
    break;
  }
  return settle();
}

bool MergeCursor::next() {
  DDB_ASSERT(valid());
  if (mode_ != Mode::forward && !seek(key())) return false;
  step();
  return settle();
}

bool MergeCursor::prev() {
  DDB_ASSERT(valid());
  if (mode_ != Mode::backward) return seek_before(key());
  step();
  return settle();
}

void MergeCursor::enlist(size_t age) {
  if (!sources_[age]->valid()) return note_error(*sources_[age]);
  order_.insert(order_.begin(), {sources_[age].get(), age});
  sink(0);
}

bool MergeCursor::precedes(const Ranked& a, const Ranked& b) const {
  const int order = a.source->entry().key.compare(b.source->entry().key);
  return order == 0 ? a.age < b.age : (order < 0) != (mode_ == Mode::backward);
}

/// The largest layer has most keys, so this mostly takes one comparison, which is less than a heap would.
void MergeCursor::sink(size_t rank) {
  for (; rank + 1 < order_.size() && precedes(order_[rank + 1], order_[rank]); ++rank) std::swap(order_[rank], order_[rank + 1]);
}

void MergeCursor::advance(size_t rank) {
  Source& one = *order_[rank].source;
  passed_bytes_ += one.entry().bytes();
  if (mode_ == Mode::backward) one.prev();
  else one.next();
  if (one.valid()) return sink(rank);
  note_error(one);
  order_.erase(order_.begin() + static_cast<ptrdiff_t>(rank));
}

/// Moves all sources off the cursor's key. The first one moves last, because it owns that key.
void MergeCursor::step() {
  if (passed_bytes_ >= scan_from_) {
    scan_from_ = UINT64_MAX;
    for (const auto& one : sources_) one->expect_scan();
  }
  while (order_.size() > 1 && order_[1].source->entry().key == key()) advance(1);
  advance(0);
}

void MergeCursor::note_error(Source& source) {
  if (const auto error = source.take_error(); error && status_ && DDB_KEEPS("LS7")) status_ = std::unexpected(*error);
}

/// Passes tombstones, and what they hide.
bool MergeCursor::settle() {
  for (; status_ && valid(); step()) {
    if (mode_ != Mode::backward && !options_.end.empty() && !is_below(key(), options_.end)) break;
    if (mode_ == Mode::lookup && !is_version_of(key(), sought_)) break;
    if (!entry().is_tombstone || options_.shows_tombstones) return true;
  }
  return stop();
}

bool MergeCursor::stop() {
  order_.clear();
  if (!status_ && options_.failed) options_.failed(status_.error());
  return false;
}

}  // namespace ddb::runs
