#include "mvcc/column_cache.hpp"

#include <algorithm>
#include <chrono>

#include "base/assert.hpp"
#include "base/rule.hpp"
#include "codec/group_key.hpp"
#include "mvcc/key.hpp"
#include "mvcc/segment.hpp"

namespace ddb::mvcc {

namespace {

// CC6
constexpr Duration segment_idle_after = std::chrono::minutes{1};
constexpr uint64_t contests_per_admission = 8;

/// A seek costs several steps, so a segment with more changes than this is cheaper to read anew.
size_t changes_max(const ColumnCache& cache) { return cache.options().segment_work / 4; }

}  // namespace

bool ColumnCache::admits(size_t more_bytes) {
  if (bytes_ + more_bytes <= options_.bytes_max) return true;
  if (entries_.empty() || more_bytes > options_.bytes_max) return false;
  return now() - entries_.front().used >= segment_idle_after || ++contests_ % contests_per_admission == 0 ||
         !DDB_KEEPS("CC6.scan");
}

void ColumnCache::trim() {
  for (; bytes_ > options_.bytes_max && DDB_KEEPS("CC6"); ++counts_.evictions)
    entries_.front().owner->erase(*entries_.front().segment);
}

std::shared_ptr<const Segment> RangeColumns::find(uint64_t member, BytesView key) {
  const auto segments = members_.find(member);
  if (segments == members_.end()) return nullptr;
  const auto found = segments->second.upper_bound(key);
  if (found == segments->second.end()) return nullptr;
  const auto entry = found->second;
  if (entry->segment->span.start <= key) {
    entry->used = cache_->now();
    cache_->entries_.splice(cache_->entries_.end(), cache_->entries_, entry);
  }
  return entry->segment;
}

bool RangeColumns::offer(std::shared_ptr<Segment> segment) {
  if (segment->changes.size() > changes_max(*cache_)) return false;
  const size_t bytes = segment->memory_bytes();
  const auto old = find(segment->span.member, segment->span.start);
  const bool replaces = old != nullptr && old->span == segment->span;
  const bool is_patch = replaces && old->sources.size() == segment->sources.size();
  if (!is_patch && !cache_->admits(bytes - (replaces ? std::min(bytes, old->memory_bytes()) : 0))) return false;

  Segments& segments = members_[segment->span.member];
  drop(segments, segment->span);
  const auto entry = cache_->entries_.insert(cache_->entries_.end(), {std::move(segment), this, bytes, cache_->now()});
  segments.emplace(entry->segment->span.end, entry);
  cache_->bytes_ += bytes;
  cache_->trim();
  return true;
}

void RangeColumns::mark_dirty(const env::WriteBatch& writes) {
  for (const env::TableSpan& span : writes.erased_spans())
    if (span.table == env::Table::data && DDB_KEEPS("CC1.span")) drop({span.start, span.end});
  for (const env::StateOp& op : writes.ops()) {
    if (op.table != env::Table::data || !(op.value ? DDB_KEEPS("CC1") : DDB_KEEPS("CC1.erase"))) continue;
    for (auto& [member, segments] : members_) mark_dirty(member, segments, op.key);
  }
  cache_->trim();
  std::erase_if(members_, [](const auto& member) { return member.second.empty(); });
}

void RangeColumns::mark_dirty(uint64_t member, Segments& segments, BytesView stored_key) {
  const auto found = segments.upper_bound(stored_key);
  if (found == segments.end()) return;
  ColumnCache::Entry& entry = *found->second;
  if (stored_key < entry.segment->span.start) return;
  const auto key = member != 0 ? user_key_of(stored_key) : std::nullopt;
  if (key && !codec::is_of_member(*key, member)) return;
  const auto parts = split_version_key(stored_key);
  const size_t more = parts ? entry.segment->mark_dirty(parts->encoded) : 0;
  entry.bytes += more;
  cache_->bytes_ += more;
  if (entry.segment->changes.size() > changes_max(*cache_)) erase(segments, found);
}

void RangeColumns::drop(const env::KeySpan& stored) {
  for (auto& [member, segments] : members_) drop(segments, stored);
}

void RangeColumns::drop(Segments& segments, const env::KeySpan& stored) {
  auto at = segments.upper_bound(stored.start);
  while (at != segments.end() && (stored.end.empty() || at->second->segment->span.start < stored.end)) at = erase(segments, at);
}

void RangeColumns::erase(const Segment& segment) {
  Segments& segments = members_.at(segment.span.member);
  erase(segments, segments.find(segment.span.end));
}

RangeColumns::Segments::iterator RangeColumns::erase(Segments& segments, Segments::iterator at) {
  DDB_ASSERT(at != segments.end());
  const auto entry = at->second;
  const auto next = segments.erase(at);
  cache_->bytes_ -= entry->bytes;
  cache_->entries_.erase(entry);
  return next;
}

}  // namespace ddb::mvcc
