#include "mvcc/recent_writes.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "base/rule.hpp"
#include "codec/group_key.hpp"
#include "mvcc/key.hpp"

namespace ddb::mvcc {

namespace {

constexpr size_t bytes_around_write = 96;  // a node of the map, or a place in the vector and its spare one

}  // namespace

void RecentWrites::start(Timestamp ts) {
  now_ = {};
  before_ = {};
  complete_above_ = ts;
  tombstones_.clear();
}

void RecentWrites::note(BytesView key, Timestamp ts) {
  if (!complete_above_) return;
  tombstones_.written(key);
  now_.unsorted.emplace_back(key, ts);
  now_.highest = std::max(now_.highest, ts);
  now_.bytes += bytes_around_write + key.size();
  if (now_.newest.size() + now_.unsorted.size() >= keys_max_ / 2) begin_generation();
}

void RecentWrites::age() {
  if (!complete_above_) return;
  begin_generation();
  tombstones_.age();
}

void RecentWrites::begin_generation() {
  if (DDB_KEEPS("OV13.writes")) complete_above_ = std::max(*complete_above_, before_.highest);
  before_ = std::exchange(now_, {});
}

void RecentWrites::miss(Timestamp ts) {
  tombstones_.clear();
  if (complete_above_) complete_above_ = std::max(*complete_above_, ts);
}

std::optional<Bytes> RecentWrites::newer_in(const env::KeySpan& span, Timestamp ts) {
  DDB_ASSERT(knows_since(ts));
  if (is_empty(span)) return std::nullopt;
  const Bytes* key = find(now_, span, ts);
  if (key == nullptr) key = find(before_, span, ts);
  return key == nullptr ? std::nullopt : std::optional{*key};
}

std::vector<Bytes> RecentWrites::all_newer_in(const env::KeySpan& span, Timestamp ts) {
  DDB_ASSERT(knows_since(ts));
  std::vector<Bytes> keys;
  for (Generation* generation : {&before_, &now_}) {
    if (generation->highest <= ts) continue;
    sort(*generation);
    for (auto at = generation->newest.lower_bound(span.start); at != generation->newest.end() && env::bounds(span).contains(at->first); ++at) {
      if (at->second > ts && codec::is_of_member(at->first, span.member)) keys.push_back(at->first);
    }
  }
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  return keys;
}

void RecentWrites::sort(Generation& generation) {
  for (auto& [key, ts] : std::exchange(generation.unsorted, {})) {
    const auto [at, is_new] = generation.newest.try_emplace(std::move(key), ts);
    at->second = std::max(at->second, ts);
    if (!is_new) generation.bytes -= bytes_around_write + at->first.size();
  }
}

const Bytes* RecentWrites::find(Generation& generation, const env::KeySpan& span, Timestamp ts) {
  if (generation.highest <= ts) return nullptr;
  sort(generation);
  for (auto at = generation.newest.lower_bound(span.start); at != generation.newest.end() && env::bounds(span).contains(at->first); ++at) {
    if (at->second > ts && codec::is_of_member(at->first, span.member)) return &at->first;
  }
  return nullptr;
}

}  // namespace ddb::mvcc
