#include "replica/reporter.hpp"

#include <algorithm>

#include "base/rule.hpp"
#include "codec/archive.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"
#include "mvcc/key.hpp"

namespace ddb::replica {

namespace {

constexpr Duration report_retry = std::chrono::milliseconds{100};
constexpr Duration map_pause = std::chrono::milliseconds{100};  // from one reading of all of it to the next, at least
constexpr Duration map_pause_for_each = std::chrono::microseconds{10};  // range: reading a large one takes a tenth of a core then

std::string key_of(const proto::RangeInfo& info) {
  return proto::range_prefix + proto::meta_id(info.descriptor.id.value);
}

/// D4.
bool newer(const proto::RangeInfo& mine, const proto::RangeInfo& theirs) {
  if (!DDB_KEEPS("D4")) return true;
  const auto& a = mine.descriptor.epoch;
  const auto& b = theirs.descriptor.epoch;
  if (a.split < b.split || (a.split == b.split && a.conf < b.conf)) return false;
  return a != b || mine.term > theirs.term;
}

/// A range never begins anywhere else: who has its first key, and a later split version, has taken it in (M2).
bool has_absorbed(const proto::RangeDescriptor& mine, const proto::RangeDescriptor& theirs) {
  return codec::contains(mine.span, theirs.span.start) && theirs.epoch.split < mine.epoch.split;
}

std::vector<MappedRange> entries_of(const env::MetaRange& range) {
  std::vector<MappedRange> entries;
  for (const auto& entry : range.entries) {
    if (const auto info = codec::decode<proto::RangeInfo>(entry.value)) entries.push_back({*info, entry.mod_revision});
  }
  return entries;
}

void add(proto::MetaTxnRequest& request, const proto::RangeInfo& info, Revision seen) {
  request.compares.push_back({key_of(info), seen});
  request.ops.push_back({key_of(info), codec::encode(info), {}, {}});
}

void remove(proto::MetaTxnRequest& request, const proto::RangeInfo& info, Revision seen) {
  request.compares.push_back({key_of(info), seen});
  request.ops.push_back({key_of(info), std::nullopt, {}, {}});
}

}  // namespace

void Reporter::look_at(const Replica& replica, const Replicas& here) {
  const auto& range = replica.descriptor();
  if (!replica.leads() || !proto::is_settled(range)) return;  // D4: after N3
  const std::pair now{replica.term(), range.epoch};
  const auto before = std::exchange(reported_[replica.range()], now);
  if (before == now) return;
  proto::RangeInfo info{range, replica.id(), replica.term()};
  auto others = here.other_halves(range);
  const bool has_right_half = !others.empty() && others.back().descriptor.span.start > range.span.start;
  if (before.first && before.second.split + 1 == range.epoch.split && has_right_half) splits_.report(info, others.back());
  report(std::move(info), std::move(others));
}

void Reporter::report(proto::RangeInfo info, std::vector<proto::RangeInfo> others) {
  Pending& pending = pending_[info.descriptor.id];
  pending.info = std::move(info);
  pending.others = std::move(others);
  pending.next = {};
}

void Reporter::tick(Instant now) {
  now_ = now;
  for (auto& [range, pending] : pending_) {
    if (pending.asking || now < pending.next || splits_.has(range)) continue;
    pending.asking = true;
    pending.next = now + report_retry;
    ask(pending.info);
  }
  if (std::ranges::any_of(pending_, [](const auto& entry) { return entry.second.wants_map; })) read_map();
}

void Reporter::ask(const proto::RangeInfo& info) {
  calls_.call(proto::MetaRangeRequest{key_of(info), {}}, [this, info](const Result<proto::OracleReply>& reply) {
    const auto* got = reply ? std::get_if<env::MetaRange>(&*reply) : nullptr;
    got == nullptr ? settled(info, false) : compare(info, *got);
  });
}

/// Mostly a leader of a range that the map knows. Else its keys are, or were, another's: all of the map counts.
void Reporter::compare(const proto::RangeInfo& info, const env::MetaRange& range) {
  const auto known = entries_of(range);
  if (known.empty() || known.front().info.descriptor.epoch.split < info.descriptor.epoch.split) {
    if (const auto pending = pending_.find(info.descriptor.id); pending != pending_.end()) pending->second.wants_map = true;
    return read_map();
  }
  if (!newer(info, known.front().info)) return settled(info, true);
  proto::MetaTxnRequest request;
  add(request, info, known.front().seen);
  write(info, std::move(request));
}

/// One reading serves all who wait for it: there may be many ranges, and as many of them new.
void Reporter::read_map() {
  if (reading_map_ || now_ < next_map_) return;
  reading_map_ = true;
  next_map_ = now_ + map_pause;
  calls_.call(proto::MetaRangeRequest{proto::range_prefix, prefix_end(proto::range_prefix)}, [this](const Result<proto::OracleReply>& reply) {
                reading_map_ = false;
                const auto* got = reply ? std::get_if<env::MetaRange>(&*reply) : nullptr;
                const RangeMap map{got == nullptr ? std::vector<MappedRange>{} : entries_of(*got)};
                if (got != nullptr)
                  next_map_ = std::max(next_map_, now_ + map_pause_for_each * static_cast<int64_t>(got->entries.size()));
                std::vector<proto::RangeInfo> waiting;
                for (auto& [range, pending] : pending_) {
                  if (std::exchange(pending.wants_map, false)) waiting.push_back(pending.info);
                }
                for (const auto& info : waiting) got == nullptr ? settled(info, false) : compare_all(info, map);
              });
}

void Reporter::compare_all(const proto::RangeInfo& info, const RangeMap& map) {
  const auto pending = pending_.find(info.descriptor.id);
  if (pending == pending_.end()) return;
  auto mine = pending->second.others;
  mine.insert(mine.begin(), info);
  proto::MetaTxnRequest request;
  for (const auto& half : mine) {
    const MappedRange* const known = map.find(half.descriptor.id);
    auto others = map.sharing(half.descriptor.span);
    std::erase(others, known);
    const auto is_earlier = [&](const MappedRange* other) {
      return other->info.descriptor.epoch.split < half.descriptor.epoch.split;
    };
    if ((known != nullptr && !newer(half, known->info)) || !std::ranges::all_of(others, is_earlier)) continue;
    add(request, half, known == nullptr ? Revision{} : known->seen);
    for (const MappedRange* const other : others)
      if (has_absorbed(half.descriptor, other->info.descriptor)) remove(request, other->info, other->seen);
  }
  if (request.ops.empty()) return settled(info, true);
  write(info, std::move(request));
}

void Reporter::write(const proto::RangeInfo& info, proto::MetaTxnRequest request) {
  calls_.call(std::move(request), [this, info](Result<proto::OracleReply> answer) {
    const auto* result = answer ? std::get_if<env::MetaTxnResult>(&*answer) : nullptr;
    settled(info, result != nullptr && result->succeeded);
  });
}

void Reporter::settled(const proto::RangeInfo& info, bool accepted) {
  const auto found = pending_.find(info.descriptor.id);
  if (found == pending_.end()) return;
  found->second.asking = false;
  if (accepted && found->second.info == info) pending_.erase(found);
}

}  // namespace ddb::replica
