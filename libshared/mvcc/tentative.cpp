#include "mvcc/tentative.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"
#include "base/rule.hpp"
#include "env/span.hpp"
#include "mvcc/key.hpp"

namespace ddb::mvcc {

namespace {

/// By T2 a version at C takes the place among the versions of its key that it has at C0.
class MeaningCursor final : public env::Cursor {
 public:
  MeaningCursor(std::unique_ptr<env::Cursor> stored, const Tentatives& tentatives, Timestamp since)
      : stored_{std::move(stored)}, tentatives_{tentatives}, since_{since} {}

  bool seek(BytesView key) override {
    stored_->seek(key);
    return settle() && (!is_moved_ || key_ >= key || next());
  }

  bool seek_version(BytesView key) override {
    const auto is_of_key = [&] { return this->key().size() == key.size() && this->key().starts_with(encoded_of(key)); };
    return stored_->seek_version(key) && settle() && (!is_moved_ || key_ >= key || (next() && is_of_key()));
  }

  /// Only before all versions of a key, and so at the oldest of another one.
  bool seek_before(BytesView key) override { return stored_->seek_before(key) ? settle() : leave(); }

  bool next() override {
    if (!is_passed_) stored_->next();
    return settle();
  }

  bool prev() override {
    DDB_ASSERT(false);
    return false;
  }

  bool valid() const override { return is_moved_ || stored_->valid(); }
  BytesView key() const override { return is_moved_ ? key_ : stored_->key(); }
  BytesView value() const override { return is_moved_ ? value_ : stored_->value(); }

 private:
  static BytesView encoded_of(BytesView stored_key) { return stored_key.substr(0, stored_key.size() - timestamp_bytes); }

  bool leave() { return is_moved_ = is_passed_ = false; }

  /// At what the stored row means, or the next one of its key that means something. A damaged one is left for the reader to name.
  bool settle() {
    for (leave(); stored_->valid();) {
      const Tentative* entry = tentatives_.of_row(stored_->key(), stored_->value());
      const bool committed = entry != nullptr && entry->state == Tentative::State::committed;
      if (entry == nullptr || (committed && (entry->ts < since_ || !DDB_KEEPS("T3"))) || (!committed && !DDB_KEEPS("T3.hide")))
        return true;
      const auto version = decode_version(stored_->key(), stored_->value());
      if (!version) return true;
      key_ = version_key(encoded_of(stored_->key()), committed ? entry->ts : Timestamp{});
      if (committed) return show(*version);
      if (stored_->next() && encoded_of(stored_->key()) == encoded_of(key_)) continue;
      is_passed_ = true;
      return show({.ts = {}, .tombstone = true, .record = {}, .row = {}});
    }
    return false;
  }

  bool show(const Version& version) {
    value_ = encode_version(key_, version);
    return is_moved_ = true;
  }

  const std::unique_ptr<env::Cursor> stored_;
  const Tentatives& tentatives_;
  const Timestamp since_;
  bool is_moved_ = false;   // the cursor is at key_ and value_
  bool is_passed_ = false;  // and stored_ at the next key already
  Bytes key_;
  Bytes value_;
};

}  // namespace

bool Tentatives::any(Tentative::State state) const {
  return std::ranges::find(entries_, state, &Tentative::state) != entries_.end();
}

const Tentative* Tentatives::of(const Writer& attempt) const {
  const auto found = std::ranges::find(entries_, attempt, &Tentative::attempt);
  return found == entries_.end() ? nullptr : &*found;
}

const Tentative* Tentatives::of_row(BytesView stored_key, BytesView value) const {
  const auto parts = is_tentative(value) ? split_version_key(stored_key) : std::nullopt;
  if (!parts) return nullptr;
  for (const Tentative& entry : entries_) {
    if (entry.attempt.c0 == parts->ts && env::bounds(entry.span).contains(stored_key)) return &entry;
  }
  return nullptr;
}

bool Tentatives::admits(const Writer& attempt) const {
  return std::ranges::none_of(entries_,
                              [&](const Tentative& entry) { return entry.attempt.c0 == attempt.c0 && entry.attempt != attempt; });
}

void Tentatives::add(Tentative more) {
  const auto found = std::ranges::find(entries_, more.attempt, &Tentative::attempt);
  if (found == entries_.end()) return entries_.push_back(std::move(more));
  env::KeySpan span{std::min(found->span.start, more.span.start), std::max(found->span.end, more.span.end)};
  if (std::pair{more.state, more.ts} > std::pair{found->state, found->ts}) *found = std::move(more);
  found->span = std::move(span);
}

void Tentatives::decide(const Writer& attempt, std::optional<Timestamp> commit_ts) {
  const auto found = std::ranges::find(entries_, attempt, &Tentative::attempt);
  if (found == entries_.end() || found->state != Tentative::State::pending) return;
  found->state = commit_ts ? Tentative::State::committed : Tentative::State::aborted;
  found->ts = commit_ts.value_or(Timestamp{});
  found->anchor.clear();
}

void Tentatives::shrink(const Writer& attempt, std::optional<Bytes> from) {
  const auto found = std::ranges::find(entries_, attempt, &Tentative::attempt);
  DDB_ASSERT(found != entries_.end());
  if (from) found->span.start = *std::move(from);
  else entries_.erase(found);
}

Tentatives Tentatives::within(const env::KeySpan& stored) const {
  Tentatives part;
  for (const Tentative& entry : entries_) {
    if (env::overlap(entry.span, stored)) part.entries_.emplace_back(entry).span = env::intersect(entry.span, stored);
  }
  return part;
}

void Tentatives::forget(Timestamp threshold) {
  std::erase_if(entries_, [&](const Tentative& entry) {
    return entry.state == Tentative::State::committed && (DDB_KEEPS("T5.forget") ? entry.ts : entry.attempt.c0) <= threshold;
  });
}

Timestamp Tentatives::collectable(Timestamp threshold) const {
  for (const Tentative& entry : entries_) {
    if (DDB_KEEPS("T5")) threshold = std::min(threshold, entry.attempt.c0.prev());
  }
  return threshold;
}

std::unique_ptr<env::Cursor> Tentatives::cursor(env::State& state, Timestamp since) const {
  auto stored = state.cursor(env::Table::data);
  const auto is_plain = [&](const Tentative& entry) { return entry.state == Tentative::State::committed && entry.ts < since; };
  if (std::ranges::all_of(entries_, is_plain)) return stored;
  return std::make_unique<MeaningCursor>(std::move(stored), *this, since);
}

}  // namespace ddb::mvcc
