#include "txn/read_cache.hpp"

#include <algorithm>

#include "base/rule.hpp"
#include "codec/archive.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"

namespace ddb::txn {

namespace {

constexpr size_t cache_entry_overhead = 128;  // bytes
constexpr size_t cache_entries_min = 32;      // a reply that takes a larger share is not cached

bool is_cacheable(const proto::ReadRequest& request, const proto::ReadLease& lease) {
  return !request.update_id && !request.wants_newest && request.read_ts >= lease.since &&
         (request.read_ts <= lease.until || !DDB_KEEPS("E6.read"));
}

Bytes cache_key(proto::ReadRequest request) {
  request.read_ts = {};
  return codec::encode(request);
}

}  // namespace

const proto::ReadLease* ReadCache::lease_of(BytesView key) const {
  const auto after = ranges_.upper_bound(key);
  if (after == ranges_.begin()) return nullptr;
  const proto::ReadLease& lease = std::prev(after)->second.lease;
  return codec::contains(lease.span, key) ? &lease : nullptr;
}

Timestamp ReadCache::unchanged_until(const env::KeySpan& span, Timestamp since) const {
  const proto::ReadLease* lease = lease_of(span.start);
  if (lease == nullptr || !env::contains(lease->span, span)) return {};
  return since >= lease->since || !DDB_KEEPS("E6.since") ? lease->until : Timestamp{};
}

std::optional<proto::ReadReply> ReadCache::find(BytesView key, const proto::ReadRequest& request) {
  const proto::ReadLease* lease = lease_of(key);
  if (lease == nullptr || !is_cacheable(request, *lease)) return std::nullopt;
  Range& range = ranges_.at(lease->span.start);
  if (request.read_ts >= range.renew_at) {
    range.renew_at = Timestamp{UINT64_MAX};
    return std::nullopt;
  }
  const auto found = range.replies.find(cache_key(request));
  if (found == range.replies.end()) return std::nullopt;
  proto::ReadReply reply = codec::decode<proto::ReadReply>(found->second).value();
  reply.from_cache = true;
  return reply;
}

void ReadCache::learn(BytesView key, const proto::ReadRequest& request, const proto::ReadReply& reply) {
  if (!reply.lease) {
    const proto::ReadLease* known = request.update_id ? nullptr : lease_of(key);
    if (known != nullptr && request.read_ts > known->until) forget(env::point_span(key));
    return;
  }
  Range* const range = add_lease(*reply.lease);
  if (range == nullptr || !is_cacheable(request, range->lease)) return;
  // Early, because transactions have to commit within the lease, too.
  range->renew_at = Timestamp{request.read_ts.value + (range->lease.until.value - request.read_ts.value) / 4};
  proto::ReadReply rows = reply;
  rows.lease.reset();
  rows.index.reset();  // F15: it is valid for one timestamp
  Bytes name = cache_key(request), value = codec::encode(rows);
  const size_t bytes = name.capacity() + value.capacity() + cache_entry_overhead;
  if (bytes > bytes_max_ / cache_entries_min) return;
  if (bytes_ + bytes > bytes_max_) {
    for (auto& [start, other] : ranges_) other = {other.lease, other.renew_at};
    bytes_ = 0;
  }
  if (!range->replies.emplace(std::move(name), std::move(value)).second) return;
  range->bytes += bytes;
  bytes_ += bytes;
}

/// Replies are kept if the lease extends the known one. Null: a newer one is known.
ReadCache::Range* ReadCache::add_lease(const proto::ReadLease& lease) {
  if (const auto found = ranges_.find(lease.span.start); found != ranges_.end()) {
    proto::ReadLease& known = found->second.lease;
    if (known.span == lease.span && known.since == lease.since) {
      known.until = std::max(known.until, lease.until);
      return &found->second;
    }
    if (known.until > lease.until) return nullptr;
  }
  forget(lease.span);
  return &ranges_.emplace(lease.span.start, Range{lease}).first->second;
}

void ReadCache::forget(const env::KeySpan& span) {
  const proto::ReadLease* first = lease_of(span.start);
  auto at = ranges_.lower_bound(first != nullptr ? first->span.start : span.start);
  for (; at != ranges_.end() && env::overlap(at->second.lease.span, span); at = ranges_.erase(at)) bytes_ -= at->second.bytes;
}

}  // namespace ddb::txn
