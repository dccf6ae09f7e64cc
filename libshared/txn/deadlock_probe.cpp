#include "txn/deadlock_probe.hpp"

#include <algorithm>
#include <set>

#include "base/rule.hpp"

namespace ddb::txn {

namespace {

using Waits = std::vector<proto::Waiting>;

constexpr size_t key_bytes_max = 512;  // of a key in a probe
constexpr size_t keys_named_max = 8;

const proto::Waiting* find(const Waits& waits, Timestamp id) {
  const auto at = std::ranges::find(waits, id, &proto::Waiting::id);
  return at == waits.end() ? nullptr : &*at;
}

/// The transactions that `from` waits for, directly or indirectly.
std::set<Timestamp> awaited_by(const Waits& waits, Timestamp from) {
  std::set<Timestamp> met;
  std::vector<Timestamp> next{from};
  while (!next.empty()) {
    const proto::Waiting* const one = find(waits, next.back());
    next.pop_back();
    if (one == nullptr) continue;
    for (const Timestamp id : one->blockers) {
      if (met.insert(id).second) next.push_back(id);
    }
  }
  return met;
}

}  // namespace

bool DeadlockProbe::told(Timestamp self, const proto::GiveWay& way) {
  const proto::Waiting* const returned = find(way.waits, self);
  const uint32_t heard = returned != nullptr && returned->wait == wait_ ? returned->round : 0;
  waits_ = {{.id = self, .wait = wait_, .round = ++round_, .blockers = way.blockers}};
  if (way.key.size() <= key_bytes_max) waits_.front().key = way.key;
  for (const proto::Waiting& one : way.waits) {
    if (one.id != self) waits_.push_back(one);
  }
  std::map<Timestamp, uint32_t> members;
  for (const Timestamp id : awaited_by(waits_, self)) {
    if (awaited_by(waits_, id).contains(self)) members[id] = find(waits_, id)->wait;
  }
  if (members.empty()) {
    seen_.reset();
    return false;
  }
  const bool same = seen_ && seen_->waits == members;
  if (same && (heard >= seen_->round || !DDB_KEEPS("K11.twice"))) return members.rbegin()->first == self;
  if (!same) seen_ = Seen{round_, std::move(members)};
  return false;
}

std::vector<Bytes> DeadlockProbe::others_keys() const {
  std::vector<Bytes> keys;
  const Timestamp self = waits_.front().id;
  const auto is_member = [&](Timestamp id) { return seen_ && seen_->waits.contains(id); };
  for (const proto::Waiting* at = &waits_.front(); keys.size() < keys_named_max;) {
    const auto next = std::ranges::find_if(at->blockers, is_member);
    if (next == at->blockers.end() || std::ranges::count(at->blockers, self) > 0) break;
    at = find(waits_, *next);
    keys.push_back(at->key);
  }
  return keys;
}

void DeadlockProbe::end() {
  waits_.clear();
  seen_.reset();
}

}  // namespace ddb::txn
