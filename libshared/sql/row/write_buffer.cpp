#include "sql/row/write_buffer.hpp"

#include <algorithm>

#include "base/assert.hpp"
#include "base/below.hpp"

namespace ddb::sql {

using env::WriteKind;

namespace {

constexpr size_t needless_log_max = 1 << 14;  // changes that are logged though only the empty buffer is marked: for their order
constexpr size_t watched_keys_max = 4096;
constexpr size_t map_entry_overhead = 160;      // bytes of a node, and what the allocator rounds up
constexpr size_t reservation_step = 512 << 10;  // the first one is free, so small transactions neither reserve nor spill
constexpr size_t spilled_batch_bytes = 1 << 20;

}  // namespace

bool WriteBuffer::Past::is_outdated(BytesView key) const {
  const Past* const seen = std::exchange(buffer_.seen_, nullptr);
  const Entry* const entry = buffer_.find(key);
  buffer_.seen_ = seen;
  return entry != nullptr && entry->sequence >= sequence_;
}

bool WriteBuffer::holds(Map::iterator at, BytesView key) const { return at != entries_.end() && at->first == key; }

/// Many rows mostly come in the order of their keys.
WriteBuffer::Map::iterator WriteBuffer::place_of(BytesView key) {
  return !entries_.empty() && is_below(entries_.rbegin()->first, key) ? entries_.end() : entries_.lower_bound(key);
}

void WriteBuffer::put(BytesView key, Bytes value) { write(WriteKind::put, key, std::move(value)); }
void WriteBuffer::insert(BytesView key, Bytes value) { write(WriteKind::insert, key, std::move(value)); }
void WriteBuffer::erase(BytesView key) { write(WriteKind::erase, key, {}); }

void WriteBuffer::write(WriteKind kind, BytesView key, Bytes&& value) {
  const auto at = place_of(key);
  const bool in_memory = holds(at, key);
  const Entry* const before = in_memory ? &at->second : runs_.empty() ? nullptr : runs_.find(key, UINT64_MAX);
  if (entries_.empty()) first_in_memory_ = next_sequence_;
  Entry entry{kind, kind == WriteKind::insert, std::move(value), {}, next_sequence_++};
  if (before != nullptr) {
    if (kind == WriteKind::insert && before->kind != WriteKind::erase && !clash_) clash_ = Bytes{key};
    if (kind != WriteKind::erase) entry.kind = before->unchecked ? WriteKind::insert : WriteKind::put;
    entry.unchecked = before->unchecked;
    entry.since = before->since;
  } else if (read_by_ != nullptr && !entry.unchecked) {
    entry.since = read_by_->read_ts();
  }
  const size_t old_bytes = before == nullptr ? 0 : key.size() + before->value.size();
  const size_t new_bytes = key.size() + entry.value.size();
  count_bytes(key, old_bytes, new_bytes);
  entry_bytes_ += new_bytes - (in_memory ? old_bytes : 0);
  ++generation_;
  if (in_memory) log(at, std::exchange(at->second, std::move(entry)));
  else log(entries_.emplace_hint(at, key, std::move(entry)), std::nullopt);
}

void WriteBuffer::count_bytes(BytesView key, size_t before, size_t after) {
  size_t& bytes = is_own_ && is_own_(key) ? sizes_.own : sizes_.shared;
  bytes = bytes - std::min(bytes, before) + after;
}

/// Null: the runs decide.
const WriteBuffer::Entry* WriteBuffer::visible(const Map::value_type& entry) const {
  if (seen_ != nullptr)
    if (const auto then = seen_->changed_.find(entry.first); then != seen_->changed_.end())
      return then->second ? &*then->second : nullptr;
  return &entry.second;
}

const WriteBuffer::Entry* WriteBuffer::find(BytesView key) const {
  const auto at = entries_.find(key);
  const Entry* const entry = at == entries_.end() ? nullptr : visible(*at);
  return entry != nullptr || runs_.empty() ? entry : runs_.find(key, visible_end());
}

template <class Iterator>
void WriteBuffer::merge(Iterator at, Iterator end, env::Bounds bounds, bool reverse, const WriteVisitor& visitor) const {
  const auto visit_memory_while = [&](const auto& is_due) {
    for (; at != end && is_due(at->first); ++at)
      if (const Entry* const entry = visible(*at); entry != nullptr && !visitor(at->first, *entry)) return false;
    return true;
  };
  const auto visit_spilled = [&](BytesView key, const Entry& spilled) {
    if (!visit_memory_while([&](BytesView own) { return reverse ? key < own : own < key; })) return false;
    const Entry* const newer = at != end && at->first == key ? visible(*at++) : nullptr;
    return visitor(key, newer != nullptr ? *newer : spilled);
  };
  if (runs_.empty() || runs_.visit(bounds, reverse, visible_end(), visit_spilled))
    visit_memory_while([&](BytesView own) { return bounds.contains(own); });
}

void WriteBuffer::visit(env::Bounds bounds, bool reverse, const WriteVisitor& visitor) const {
  if (!reverse) return merge(entries_.lower_bound(bounds.start), entries_.end(), bounds, false, visitor);
  const auto behind = bounds.end.empty() ? entries_.end() : entries_.lower_bound(bounds.end);
  merge(std::make_reverse_iterator(behind), entries_.rend(), bounds, true, visitor);
}

/// True after an error, so that the caller reads through Reader, which reports it.
bool WriteBuffer::has_any(env::Bounds bounds) const {
  const auto first = entries_.lower_bound(bounds.start);
  if (first != entries_.end() && (bounds.end.empty() || first->first < bounds.end)) return true;
  return !runs_.empty() && (!runs_.visit(bounds, false, UINT64_MAX, [](BytesView, const Entry&) { return false; }) || !status());
}

std::vector<Bytes> WriteBuffer::table_samples() const {
  std::vector<Bytes> keys = runs_.table_samples();
  for (auto at = entries_.begin(); at != entries_.end(); at = entries_.lower_bound(span_of_table(at->first).end))
    keys.push_back(at->first);
  return keys;
}

Result<void> WriteBuffer::make_room(const SpillPolicy& policy) {
  const size_t bytes = entry_bytes_ + entries_.size() * map_entry_overhead + log_bytes_ + undo_.size() * sizeof(Undo);
  if (bytes > policy.bytes_max) return spill(policy);
  if (bytes <= memory_.bytes() + reservation_step) return status();
  const bool fits = bytes <= MemoryBudget::of_process().capacity() / 8 && memory_.try_resize(bytes);
  return fits ? status() : spill(policy);
}

/// A version that was replaced before this sequence number can be neither seen nor brought back.
uint64_t WriteBuffer::oldest_needed() const {
  return pasts_.empty() ? oldest_mark_ : std::min(oldest_mark_, pasts_.front()->sequence_);
}

/// Those in memory that a mark or a Past may need, in the order of a run.
std::vector<std::pair<BytesView, const WriteBuffer::Entry*>> WriteBuffer::replaced_versions() const {
  std::vector<std::pair<BytesView, const Entry*>> versions;
  for (const Undo& undo : undo_)
    if (marked_ && undo.before) versions.emplace_back(undo.at->first, &*undo.before);
  for (const Past* const past : pasts_)
    for (const auto& [key, before] : past->changed_)
      if (before && entries_.contains(key)) versions.emplace_back(key, &*before);
  std::ranges::sort(versions, {}, [](const auto& version) { return std::pair{version.first, ~version.second->sequence}; });
  return versions;
}

Result<void> WriteBuffer::spill(const SpillPolicy& policy) {
  if (entries_.empty()) return status();
  auto run = std::make_unique<WriteRun>(0, entries_.size());
  const auto replaced = replaced_versions();
  auto older = replaced.begin();
  SpillPacer pacer{policy};
  for (const auto& [key, entry] : entries_) {
    auto added = run->add(key, entry);
    for (uint64_t last = entry.sequence; added && older != replaced.end() && older->first == key; ++older) {
      if (older->second->sequence >= last) continue;  // it is listed twice, or an undo has brought it back
      last = older->second->sequence;
      added = run->add(key, *older->second);
    }
    if (added) added = pacer.step(entry.value.size());
    if (!added) return added;
  }
  if (auto finished = run->finish(); !finished) return finished;
  runs_.add(std::move(run));
  clear_memory();
  if (auto compacted = runs_.compact(oldest_needed(), policy); !compacted) return compacted;
  return status();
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
  if (before) log_bytes_ += before->value.size();
  undo_.push_back({at, std::move(before)});
  if (marked_ || undo_.size() <= needless_log_max) return;
  clear_log();
}

void WriteBuffer::clear_log() {
  if (undo_.capacity() > needless_log_max) undo_ = std::vector<Undo>{};
  undo_.clear();
  log_bytes_ = 0;
  marked_ = false;
  unlogged_ = !entries_.empty();
}

void WriteBuffer::clear_memory() {
  entries_.clear();
  entry_bytes_ = 0;
  clear_log();
  for (Past* const past : pasts_) past->changed_.clear();
  memory_.resize(0);
}

WriteBuffer::Mark WriteBuffer::mark() {
  if (empty()) return {};
  marked_ = !entries_.empty();
  oldest_mark_ = std::min(oldest_mark_, next_sequence_);
  return {next_sequence_, undo_.size(), sizes_};
}

void WriteBuffer::forget_marks() {
  clear_log();
  oldest_mark_ = UINT64_MAX;
}

bool WriteBuffer::changes_stored(BytesView prefix) const {
  const auto only_inserts = [](BytesView, const Entry& entry) { return entry.kind == WriteKind::insert; };
  for (auto at = entries_.lower_bound(prefix); at != entries_.end() && at->first.starts_with(prefix); ++at)
    if (!only_inserts(at->first, at->second)) return true;
  return !runs_.empty() && !runs_.visit({prefix, prefix_end(prefix)}, false, UINT64_MAX, only_inserts);
}

void WriteBuffer::undo_to(const Mark& mark) {
  ++undos_;
  ++generation_;
  invalidate_watched();
  clash_.reset();
  sizes_ = mark.sizes;
  if (precedes_memory(mark)) {
    clear_memory();
    return runs_.undo_to(mark.sequence);
  }
  DDB_ASSERT(mark.logged <= undo_.size());
  for (; undo_.size() > mark.logged; undo_.pop_back()) {
    Undo& last = undo_.back();
    entry_bytes_ -= last.at->second.value.size();
    if (last.before) {
      entry_bytes_ += last.before->value.size();
      log_bytes_ -= last.before->value.size();
      last.at->second = std::move(*last.before);
    } else {
      entry_bytes_ -= last.at->first.size();
      entries_.erase(last.at);
    }
  }
}

std::vector<Bytes> WriteBuffer::unchecked_since(const Mark& mark) const {
  std::vector<Bytes> keys;
  if (precedes_memory(mark) && unlogged_) {
    for (const auto& [key, entry] : entries_) {
      if (entry.unchecked) keys.push_back(key);
    }
    return keys;
  }
  for (size_t i = precedes_memory(mark) ? 0 : mark.logged; i < undo_.size(); ++i) {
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

Result<void> WriteBuffer::check_spilled(const Mark& mark, bool erased,
                                        const std::function<Result<void>(std::vector<Bytes>)>& check) const {
  std::vector<Bytes> keys;
  size_t bytes = 0;
  Result<void> checked;
  runs_.visit_unchecked(mark.sequence, erased, [&](BytesView key, const Entry& entry) {
    const bool is_wanted = entry.unchecked && entry.sequence >= mark.sequence && (!erased || entry.kind == WriteKind::erase);
    if (!is_wanted || entries_.contains(key)) return true;
    keys.emplace_back(key);
    bytes += key.size() + map_entry_overhead;
    if (bytes < spilled_batch_bytes) return true;
    bytes = 0;
    checked = check(std::exchange(keys, {}));
    return checked.has_value();
  });
  if (checked) checked = status();
  return checked && !keys.empty() ? check(std::move(keys)) : checked;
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
  visit({}, false, [&](BytesView key, const Entry& entry) {
    writes.push_back({entry.kind, Bytes{key}, entry.value, entry.since});
    return true;
  });
  return writes;
}

std::vector<env::Write> WriteBuffer::take(const KeyTest& wanted) {
  DDB_ASSERT(undo_.empty());
  std::vector<env::Write> taken;
  taken.reserve(entries_.size());
  for (auto at = entries_.begin(); at != entries_.end();) {
    if (!wanted(at->first)) {
      ++at;
      continue;
    }
    const size_t bytes = at->first.size() + at->second.value.size();
    entry_bytes_ -= bytes;
    count_bytes(at->first, bytes, 0);
    count_change(at->first);
    auto entry = entries_.extract(at++);
    taken.push_back({entry.mapped().kind, std::move(entry.key()), std::move(entry.mapped().value), entry.mapped().since});
  }
  if (!taken.empty()) ++generation_;
  for (auto& [prefix, watched] : watched_) watched.latest.clear();
  unlogged_ = unlogged_ && !entries_.empty();
  return taken;
}

Result<void> WriteBuffer::drain(const KeyTest& wanted, const SpillPolicy& policy,
                                const std::function<Result<void>(std::vector<env::Write>)>& sink) {
  if (std::ranges::none_of(runs_.table_samples(), wanted)) return status() ? sink(take(wanted)) : status();
  auto done = spill(policy);
  std::map<Bytes, Bytes> tables;  // the ends of their spans, by the starts
  for (const Bytes& key : runs_.table_samples())
    if (const env::KeySpan span = span_of_table(key); wanted(key)) tables.emplace(span.start, span.end);
  std::vector<env::Write> batch;
  size_t bytes = 0;
  const auto add = [&](BytesView key, const Entry& entry) {
    batch.push_back({entry.kind, Bytes{key}, entry.value, entry.since});
    count_bytes(key, key.size() + entry.value.size(), 0);
    bytes += sizeof(env::Write) + key.size() + entry.value.size();
    if (bytes < spilled_batch_bytes) return true;
    bytes = 0;
    done = sink(std::exchange(batch, {}));
    if (done) done = policy.yield();
    return done.has_value();
  };
  for (auto table = tables.begin(); done && table != tables.end(); ++table)
    runs_.visit({table->first, table->second}, false, UINT64_MAX, add);
  if (done) done = sink(std::move(batch));
  invalidate_watched();
  ++generation_;
  return done ? runs_.remove(wanted, policy) : done;
}

void WriteBuffer::clear() {
  clear_memory();
  runs_.undo_to(0);
  forget_marks();
  clash_.reset();
  sizes_ = {};
  invalidate_watched();
  ++generation_;
}

}  // namespace ddb::sql
