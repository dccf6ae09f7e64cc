#include "sql/row/write_buffer.hpp"

#include "base/assert.hpp"
#include "base/below.hpp"

namespace ddb::sql {

using env::WriteKind;

namespace {

constexpr WriteBuffer::Mark empty_buffer = 0;  // other marks: the length of the log, and one
constexpr size_t needless_log_max = 1 << 14;   // changes that are logged though only the empty buffer is marked: for their order
constexpr size_t watched_keys_max = 4096;

}  // namespace

bool WriteBuffer::holds(Map::iterator at, BytesView key) const { return at != entries_.end() && at->first == key; }

/// Many rows mostly come in the order of their keys.
WriteBuffer::Map::iterator WriteBuffer::place_of(BytesView key) {
  return !entries_.empty() && is_below(entries_.rbegin()->first, key) ? entries_.end() : entries_.lower_bound(key);
}

void WriteBuffer::put(BytesView key, Bytes value) { put(place_of(key), key, std::move(value)); }

void WriteBuffer::put(Map::iterator at, BytesView key, Bytes value) {
  if (!holds(at, key)) return add(at, key, {WriteKind::put, false, std::move(value)});
  const bool unchecked = at->second.unchecked;
  set(at, {unchecked ? WriteKind::insert : WriteKind::put, unchecked, std::move(value)});
}

void WriteBuffer::insert(BytesView key, Bytes value) {
  const auto at = place_of(key);
  if (!holds(at, key)) return add(at, key, {WriteKind::insert, true, std::move(value)});
  if (at->second.kind != WriteKind::erase && !clash_) clash_ = Bytes{key};
  put(at, key, std::move(value));
}

void WriteBuffer::erase(BytesView key) {
  const auto at = place_of(key);
  if (!holds(at, key)) return add(at, key, {WriteKind::erase, false, {}});
  set(at, {WriteKind::erase, at->second.unchecked, {}});
}

const WriteBuffer::Entry* WriteBuffer::find(BytesView key) const {
  if (seen_ != nullptr)
    if (const auto then = seen_->changed_.find(key); then != seen_->changed_.end()) return then->second ? &*then->second : nullptr;
  const auto at = entries_.find(key);
  return at == entries_.end() ? nullptr : &at->second;
}

void WriteBuffer::add(Map::iterator next, BytesView key, Entry entry) {
  bytes_ += key.size() + entry.value.size();
  ++generation_;
  if (read_by_ != nullptr && !entry.unchecked) entry.since = read_by_->read_ts();
  log(entries_.emplace_hint(next, key, std::move(entry)), std::nullopt);
}

void WriteBuffer::set(Map::iterator at, Entry entry) {
  bytes_ += entry.value.size();
  bytes_ -= at->second.value.size();
  ++generation_;
  entry.since = at->second.since;
  log(at, std::exchange(at->second, std::move(entry)));
}

uint64_t WriteBuffer::generation(BytesView prefix) const {
  auto watched = watched_.find(prefix);
  if (watched == watched_.end()) watched = watched_.emplace(prefix, Watched{}).first;
  return watched->second.changes;
}

std::optional<std::vector<Bytes>> WriteBuffer::written_since(BytesView prefix, uint64_t generation) const {
  const uint64_t count = this->generation(prefix) - generation;
  const std::deque<Bytes>& latest = watched_.find(prefix)->second.latest;
  if (count > latest.size()) return std::nullopt;
  return std::vector<Bytes>{latest.end() - static_cast<ptrdiff_t>(count), latest.end()};
}

void WriteBuffer::count_change(BytesView key) {
  const auto next = watched_.upper_bound(key);
  if (next == watched_.begin() || !key.starts_with(std::prev(next)->first)) return;
  auto& [changes, latest] = std::prev(next)->second;
  ++changes;
  latest.emplace_back(key);
  if (latest.size() > watched_keys_max) latest.pop_front();
}

void WriteBuffer::invalidate_watched() {
  for (auto& [prefix, watched] : watched_) ++watched.changes, watched.latest.clear();
}

void WriteBuffer::log(Map::iterator at, std::optional<Entry> before) {
  if (!watched_.empty()) count_change(at->first);
  for (Past* const past : pasts_) past->changed_.try_emplace(at->first, before);
  if (!marked_ && unlogged_) return;
  undo_.push_back({at, std::move(before)});
  if (marked_ || undo_.size() <= needless_log_max) return;
  undo_ = {};
  unlogged_ = true;
}

WriteBuffer::Mark WriteBuffer::mark() {
  if (entries_.empty()) return empty_buffer;
  marked_ = true;
  return undo_.size() + 1;
}

void WriteBuffer::forget_marks() {
  undo_.clear();
  marked_ = false;
  unlogged_ = !entries_.empty();
}

bool WriteBuffer::changes_stored(BytesView prefix) const {
  for (auto at = entries_.lower_bound(prefix); at != entries_.end() && at->first.starts_with(prefix); ++at)
    if (at->second.kind != env::WriteKind::insert) return true;
  return false;
}

void WriteBuffer::undo_to(Mark mark) {
  ++undos_;
  invalidate_watched();
  if (mark == empty_buffer) return clear();
  DDB_ASSERT(mark <= undo_.size() + 1);
  clash_.reset();
  for (; undo_.size() + 1 > mark; undo_.pop_back()) {
    Undo& last = undo_.back();
    ++generation_;
    bytes_ -= last.at->second.value.size();
    if (last.before) {
      bytes_ += last.before->value.size();
      last.at->second = std::move(*last.before);
    } else {
      bytes_ -= last.at->first.size();
      entries_.erase(last.at);
    }
  }
}

std::vector<Bytes> WriteBuffer::unchecked_since(Mark mark) const {
  std::vector<Bytes> keys;
  if (mark == empty_buffer && unlogged_) {
    for (const auto& [key, entry] : entries_) {
      if (entry.unchecked) keys.push_back(key);
    }
    return keys;
  }
  DDB_ASSERT(mark <= undo_.size() + 1);
  for (size_t i = mark == empty_buffer ? 0 : mark - 1; i < undo_.size(); ++i) {
    // The first change of a key lists it; a later one has an unchecked entry before it.
    const bool listed = undo_[i].before && undo_[i].before->unchecked;
    if (undo_[i].at->second.unchecked && !listed) keys.push_back(undo_[i].at->first);
  }
  return keys;
}

std::vector<Bytes> WriteBuffer::unchecked_erased() const {
  std::vector<Bytes> keys;
  for (const auto& [key, entry] : entries_) {
    if (entry.unchecked && entry.kind == WriteKind::erase) keys.push_back(key);
  }
  return keys;
}

void WriteBuffer::set_checked(BytesView key) {
  const auto at = entries_.find(key);
  if (at == entries_.end()) return;
  at->second.unchecked = false;
  if (at->second.kind == WriteKind::insert) at->second.kind = WriteKind::put;
  if (read_by_ != nullptr) at->second.since = read_by_->read_ts();
}

std::vector<env::Write> WriteBuffer::writes() const {
  std::vector<env::Write> writes;
  writes.reserve(entries_.size());
  for (const auto& [key, entry] : entries_) writes.push_back({entry.kind, key, entry.value, entry.since});
  return writes;
}

std::vector<env::Write> WriteBuffer::take(const std::function<bool(BytesView key)>& wanted) {
  DDB_ASSERT(undo_.empty());
  std::vector<env::Write> taken;
  taken.reserve(entries_.size());
  for (auto at = entries_.begin(); at != entries_.end();) {
    if (!wanted(at->first)) {
      ++at;
      continue;
    }
    bytes_ -= at->first.size() + at->second.value.size();
    count_change(at->first);
    auto entry = entries_.extract(at++);
    taken.push_back({entry.mapped().kind, std::move(entry.key()), std::move(entry.mapped().value), entry.mapped().since});
  }
  if (!taken.empty()) ++generation_;
  for (auto& [prefix, watched] : watched_) watched.latest.clear();
  unlogged_ = unlogged_ && !entries_.empty();
  return taken;
}

void WriteBuffer::clear() {
  entries_.clear();
  forget_marks();
  clash_.reset();
  bytes_ = 0;
  invalidate_watched();
  ++generation_;
}

}  // namespace ddb::sql
