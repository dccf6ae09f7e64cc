#include "mvcc/tombstone_runs.hpp"

#include <algorithm>
#include <utility>

#include "base/rule.hpp"
#include "mvcc/key.hpp"

namespace ddb::mvcc {

std::vector<TombstoneRuns::Entry>::iterator TombstoneRuns::first_ending_above(BytesView key) {
  return std::ranges::partition_point(entries_, [&](const Entry& entry) { return entry.run.end <= key; });
}

std::vector<TombstoneRuns::Entry>::iterator TombstoneRuns::find(BytesView encoded) {
  const auto at = first_ending_above(encoded);
  return at != entries_.end() && at->run.start <= encoded ? at : entries_.end();
}

void TombstoneRuns::written(BytesView user_key) {
  if (entries_.empty() || !DDB_KEEPS("R9")) return;
  const Bytes encoded = encode_key(user_key);
  const auto at = find(encoded);
  if (at == entries_.end()) return;
  // A table that is filled again would otherwise cut its run once for each row.
  if (entries_.size() == runs_max) {
    entries_.erase(at);
    return;
  }
  Entry above{.run = at->run};
  above.run.start = version_key(encoded, Timestamp{});
  at->run.end = encoded;
  at->used = 0;
  entries_.insert(at + 1, std::move(above));
}

void TombstoneRuns::age() {
  std::erase_if(entries_, [&](const Entry& entry) { return entry.used <= aged_at_; });
  entries_.shrink_to_fit();
  aged_at_ = clock_;
}

size_t TombstoneRuns::bytes() const {
  size_t sum = entries_.capacity() * sizeof(Entry);
  for (const Entry& entry : entries_) sum += entry.run.start.size() + entry.run.end.size();
  return sum;
}

void TombstoneRuns::add(TombstoneRun run) {
  const auto first = first_ending_above(run.start);
  const auto last = std::find_if(first, entries_.end(), [&](const Entry& entry) { return entry.run.start >= run.end; });
  // A scan of the past must not replace a run with a part of it.
  if (first != last && (first->run.start < run.start || (last - 1)->run.end > run.end)) return;
  entries_.insert(entries_.erase(first, last), {std::move(run), ++clock_});
  if (entries_.size() < runs_max) return;
  std::vector<uint64_t> uses;
  for (const Entry& entry : entries_) uses.push_back(entry.used);
  std::ranges::sort(uses);
  std::erase_if(entries_, [&](const Entry& entry) { return entry.used <= uses[runs_max / 2]; });
}

const TombstoneRun* TombstoneRuns::Scan::tombstone(BytesView encoded, Timestamp deleted) {
  if (runs_ == nullptr) return nullptr;
  if (steps_++ == runs_->stride_) {
    passed_.start = passed_.end = encoded;
    passed_.since = {};
  }
  const auto known = runs_->find(encoded);
  const bool skips = known != runs_->entries_.end() && (known->run.since <= read_ts_ || !DDB_KEEPS("R9.since"));
  if (skips) {
    known->used = ++runs_->clock_;
    cover(known->run.start, known->run.end);
  }
  passed_.since = std::max(passed_.since, skips ? known->run.since : deleted);
  if (steps_ > runs_->stride_ && steps_ % runs_->stride_ == 0) {
    cover(encoded, version_key(encoded, Timestamp{}));
    settled_ = std::exchange(checkpoint_, passed_);
  }
  return skips ? &known->run : nullptr;
}

void TombstoneRuns::Scan::cover(BytesView start, BytesView end) {
  if (start < passed_.start) passed_.start = start;
  if (end > passed_.end) passed_.end = end;
}

void TombstoneRuns::Scan::record() {
  if (settled_) runs_->add(*std::move(settled_));
  settled_.reset();
  checkpoint_.reset();
  steps_ = 0;
}

}  // namespace ddb::mvcc
