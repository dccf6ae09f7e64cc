#include "lmdb/view.hpp"

#include <bitset>
#include <cstdlib>
#include <utility>

#include "base/assert.hpp"
#include "base/below.hpp"
#include "lmdb/residency.hpp"

namespace ddb::lmdb {

namespace {

/// Walks one table of one memtable. Deletions are met like values.
class GenerationSource {
 public:
  GenerationSource() = default;
  GenerationSource(const Memtable& memtable, env::Table table)
      : memtable_{&memtable}, table_{table}, entries_{&memtable.table(table)}, at_{entries_->end()} {}

  bool valid() const { return entries_ != nullptr && at_ != entries_->end(); }
  BytesView key() const { return at_->key(); }
  BytesView value() const { return at_->value(); }
  bool erased() const { return at_->erased(); }

  void seek(BytesView key) { if (entries_ != nullptr) at_ = entries_->lower_bound(Memtable::Probe{key}); }
  void seek_before(BytesView key) {
    if (entries_ == nullptr) return;
    at_ = entries_->lower_bound(Memtable::Probe{key});
    prev();
  }
  void next() { ++at_; }
  void prev() { at_ = at_ == entries_->begin() ? entries_->end() : std::prev(at_); }

  /// As seek(), unless no key here differs from `key` in its version alone: then at no key, and false.
  bool seek_version(BytesView key) {
    if (entries_ == nullptr) return true;
    at_ = entries_->end();
    if (entries_->empty()) return true;
    if (!memtable_->may_hold(table_, key)) return false;
    seek(key);
    return true;
  }

 private:
  const Memtable* memtable_ = nullptr;
  env::Table table_{};
  const Memtable::Entries* entries_ = nullptr;
  Memtable::Entries::const_iterator at_;
};

/// Walks one table of the snapshot.
class SnapshotSource {
 public:
  SnapshotSource(const SnapshotReader& reader, env::Table table) : reader_{reader}, at_{reader.cursor(table)} {}

  bool valid() const { return at_.valid(); }
  BytesView key() const { return at_.key(); }
  BytesView value() const { return at_.value(); }
  static bool erased() { return false; }

  void seek(BytesView key) { moved(at_.seek(key)); }
  void seek_before(BytesView key) { moved(at_.seek_before(key)); }
  void next() { moved(at_.next()); }
  void prev() { moved(at_.prev()); }

 private:
  void moved(bool on) const {
    if (!on && at_.damaged() != 0) reader_.stop(damaged_page(at_.damaged()).error());
  }

  const SnapshotReader& reader_;
  RowCursor at_;
};

bool same_but_version(BytesView a, BytesView b) {
  return a.size() == b.size() && a.substr(0, a.size() - env::version_bytes) == b.substr(0, b.size() - env::version_bytes);
}

/// Invariant while valid: forward, every source stands at its first key at or above the cursor's key; backward, at
/// its last key at or below. The winner is the newest source among those that stand at the cursor's key.
/// After seek_version() a source may have been passed over; it is brought up when the cursor moves on.
/// In a *run*, one source has all keys up to a fence, and the others are not looked at.
class MergeCursor final : public env::Cursor {
 public:
  MergeCursor(SnapshotReader& reader, const std::array<const Memtable*, 2>& memtables, env::Table table, BytesView end)
      : end_{end}, snapshot_{reader, table} {
    for (size_t i = 0; i < memtables.size(); ++i)
      if (memtables[i] != nullptr) generations_[i] = GenerationSource{*memtables[i], table};
  }

  bool seek(BytesView key) override {
    forward_ = true;
    passed_over_ = false;
    for (auto& source : generations_) source.seek(key);
    snapshot_.seek(key);
    return settle();
  }

  bool seek_before(BytesView key) override {
    if (key.empty()) return valid_ = false;
    forward_ = false;
    passed_over_ = false;
    for (auto& source : generations_) source.seek_before(key);
    snapshot_.seek_before(key);
    return settle();
  }

  bool seek_version(BytesView key) override {
    DDB_ASSERT(key.size() >= env::version_bytes);
    forward_ = true;
    passed_over_ = false;
    for (auto& source : generations_) passed_over_ |= !source.seek_version(key);
    snapshot_.seek(key);
    valid_ = settle() && same_but_version(key_, key);
    return valid_;
  }

  bool next() override {
    DDB_ASSERT(valid_);
    if (!runs_) return next_of_all();
    return at_key_[generations_.size()] ? next_in_run(snapshot_) : next_in_run(generations_[at_key_[0] ? 0 : 1]);
  }

  bool prev() override {
    DDB_ASSERT(valid_);
    if (forward_) return seek_before(Bytes{key_});
    step();
    return settle();
  }

  bool valid() const override { return valid_; }
  BytesView key() const override { return key_; }
  BytesView value() const override { return value_; }

 private:
  template <class Source>
  bool next_in_run(Source& source) {
    source.next();
    if (!source.valid() || source.erased()) return settle();
    const BytesView key = source.key();
    if (!fence_.empty() && !is_below(key, fence_)) return settle();
    const BytesView value = source.value();
    key_ = {key.data(), key.size()};  // by their parts, as they were written
    value_ = {value.data(), value.size()};
    return true;
  }

  /// Begins a run if only one source has the key that it comes to.
  [[gnu::noinline]] bool next_of_all() {
    if (!forward_ || passed_over_) {
      const Bytes here{key_};
      seek(here);
    }
    step();
    if (!settle()) return false;
    runs_ = at_key_.count() == 1;
    fence_ = end_;
    const auto fence_at = [&](const auto& source, size_t number) {
      if (!at_key_[number] && source.valid() && (fence_.empty() || source.key() < fence_)) fence_ = source.key();
    };
    for (size_t i = 0; i < generations_.size(); ++i) fence_at(generations_[i], i);
    fence_at(snapshot_, generations_.size());
    return true;
  }

  /// Notes a source that stands at the cursor's key, or ahead of it. True: ahead, so its key is the cursor's now.
  bool offer(size_t source, BytesView key) {
    const int order = at_key_.none() ? -1 : forward_ ? key.compare(key_) : key_.compare(key);
    if (order < 0) at_key_.reset(), key_ = key;
    if (order <= 0) at_key_[source] = true;
    return order < 0;
  }

  /// Finds the next key that is not deleted, below the end.
  bool settle() {
    runs_ = false;
    for (;;) {
      bool erased = false;
      at_key_.reset();
      for (size_t i = 0; i < generations_.size(); ++i) {
        const GenerationSource& source = generations_[i];
        if (!source.valid() || !offer(i, source.key())) continue;
        erased = source.erased();
        if (!erased) value_ = source.value();
      }
      if (snapshot_.valid() && offer(generations_.size(), snapshot_.key())) {
        value_ = snapshot_.value();
        erased = false;
      }
      valid_ = at_key_.any() && !(forward_ && !end_.empty() && key_ >= end_);
      if (!valid_ || !erased) return valid_;
      step();
    }
  }

  /// Moves every source off the current key.
  void step() {
    for (size_t i = 0; i < generations_.size(); ++i)
      if (at_key_[i]) forward_ ? generations_[i].next() : generations_[i].prev();
    if (at_key_[generations_.size()]) forward_ ? snapshot_.next() : snapshot_.prev();
  }

  const Bytes end_;
  std::array<GenerationSource, 2> generations_;
  SnapshotSource snapshot_;
  std::bitset<3> at_key_;  // which of these stand at key_
  bool forward_ = true;
  bool passed_over_ = false;
  bool valid_ = false;
  bool runs_ = false;
  BytesView fence_;  // of the run: the lowest key of the other sources, or the end; empty: none
  BytesView key_;
  BytesView value_;
};

}  // namespace

void SnapshotReader::stop(const Error& error) const {
  fatal_(error);
  std::abort();
}

std::optional<BytesView> SnapshotReader::get(env::Table table, BytesView key) const {
  const auto value = txn_.get(Environment::table(table), key);
  if (!value) stop(value.error());
  return *value;
}

void SnapshotReader::renew() {
  const auto renewed = txn_.renew();
  if (!renewed) stop(renewed.error());
}

std::optional<BytesView> View::get(env::Table table, BytesView key) const {
  for (const Memtable* memtable : generations_) {
    if (memtable == nullptr || !memtable->may_hold(table, key)) continue;
    const auto& entries = memtable->table(table);
    const auto found = entries.find(Memtable::Probe{key});
    if (found == entries.end()) continue;
    if (found->erased()) return std::nullopt;
    return found->value();
  }
  return unless_missed([&] { return snapshot_.get(table, key); });
}

std::unique_ptr<env::Cursor> View::cursor(env::Table table, BytesView end) const {
  return std::make_unique<MissableCursor<MergeCursor>>(std::in_place, snapshot_, generations_, table, end);
}

}  // namespace ddb::lmdb
