#include "replica/split_reporter.hpp"

#include <algorithm>
#include <utility>

#include "codec/archive.hpp"

namespace ddb::replica {

namespace {

constexpr size_t splits_in_batch_max = 128;
constexpr size_t splits_queued_max = 4096;
constexpr int batch_failures_max = 3;  // a report of a new leader may change an entry between the read and the write

Bytes map_key(RangeId range) { return proto::range_prefix + proto::meta_id(range.value); }

bool was_split_into(const proto::RangeDescriptor& whole, const proto::RangeDescriptor& left,
                    const proto::RangeDescriptor& right) {
  return whole.epoch.split + 1 == left.epoch.split && whole.span.end == right.span.end;
}

}  // namespace

void SplitReporter::report(proto::RangeInfo left, proto::RangeInfo right) {
  if (queue_.size() == splits_queued_max) return;
  halves_.insert({left.descriptor.id, right.descriptor.id});
  queue_.push_back({std::move(left), std::move(right)});
  if (batch_ == 0) begin_batch();
}

void SplitReporter::begin_batch() {
  batch_ = std::min(queue_.size(), splits_in_batch_max);
  entries_.clear();
  std::set<RangeId> known;
  for (size_t i = 0; i < batch_; ++i) {
    const RangeId parent = queue_[i].left.descriptor.id;
    known.insert(queue_[i].right.descriptor.id);
    if (!known.insert(parent).second) continue;
    ++reads_;
    calls_.call(proto::MetaRangeRequest{map_key(parent), {}}, [this, parent](const Result<proto::OracleReply>& reply) {
      const auto* got = reply ? std::get_if<env::MetaRange>(&*reply) : nullptr;
      if (got != nullptr && !got->entries.empty()) {
        const env::MetaEntry& entry = got->entries.front();
        if (const auto info = codec::decode<proto::RangeInfo>(entry.value)) entries_[parent] = {*info, entry.mod_revision};
      }
      if (--reads_ == 0) write_batch();
    });
  }
}

void SplitReporter::write_batch() {
  std::set<RangeId> changed;
  for (size_t i = 0; i < batch_; ++i) {
    const auto& [left, right] = queue_[i];
    const auto parent = entries_.find(left.descriptor.id);
    if (parent == entries_.end() || !was_split_into(parent->second.info.descriptor, left.descriptor, right.descriptor)) continue;
    parent->second.info = left;
    entries_[right.descriptor.id] = {right, Revision{}};
    changed.insert({left.descriptor.id, right.descriptor.id});
  }
  if (changed.empty()) return end_batch(true);
  proto::MetaTxnRequest request;
  for (const RangeId range : changed) {
    request.compares.push_back({map_key(range), entries_[range].seen});
    request.ops.push_back({map_key(range), codec::encode(entries_[range].info), {}, {}});
  }
  calls_.call(std::move(request), [this](const Result<proto::OracleReply>& reply) {
    const auto* result = reply ? std::get_if<env::MetaTxnResult>(&*reply) : nullptr;
    end_batch(result != nullptr && result->succeeded);
  });
}

void SplitReporter::end_batch(bool succeeded) {
  if (succeeded || ++failures_ == batch_failures_max) {
    for (failures_ = 0; batch_ > 0; --batch_) {
      halves_.erase(halves_.find(queue_.front().left.descriptor.id));
      halves_.erase(halves_.find(queue_.front().right.descriptor.id));
      queue_.pop_front();
    }
  }
  begin_batch();
}

}  // namespace ddb::replica
