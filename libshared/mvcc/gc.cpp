#include "mvcc/gc.hpp"

#include <cstring>
#include <memory>

#include "codec/group_key.hpp"
#include "mvcc/key.hpp"
#include "mvcc/version.hpp"

namespace ddb::mvcc {

namespace {

/// Walks over the keys of a span, piece by piece of their versions.
class Finder {
 public:
  Finder(env::State& state, BytesView end, Timestamp threshold, const GarbageBounds& bounds)
      : cursor_{state.cursor(env::Table::data, end)}, threshold_{threshold}, versions_max_{bounds.versions_max}, whole_{bounds.whole} {}

  env::Cursor& cursor() { return *cursor_; }
  bool full() const { return found_.versions.size() >= versions_max_; }
  uint64_t read_bytes() const { return found_.kept_bytes + garbage_bytes_; }
  Garbage take() { return std::move(found_); }
  void stop_at(Bytes user_key) { found_.next = std::move(user_key); }

  /// The garbage among the versions of the key that the cursor is at, newest first. Leaves the cursor behind them all; false:
  /// amid them, the bound is reached.
  bool look_at(const Bytes& encoded, Timestamp newest) {
    // Most keys have a version or two, and a step costs a fraction of a seek.
    for (int step = 0; newest > threshold_; ++step) {
      keep();
      const bool on = step < 4 ? cursor_->next() : cursor_->seek(version_key(encoded, threshold_));
      if (!on || !at(encoded)) return true;
      newest = split_version_key(cursor_->key())->ts;
    }
    const auto visible = decode_version(cursor_->key(), cursor_->value());
    if (!visible) return cursor_->seek(version_key(encoded, Timestamp{})), true;
    std::optional<env::KeyValue> last;  // to go after all that it hides
    if (visible->tombstone || whole_) last = {Bytes{cursor_->key()}, Bytes{cursor_->value()}};
    else keep();
    while (cursor_->next() && at(encoded)) {
      if (full()) return false;
      add({Bytes{cursor_->key()}, Bytes{cursor_->value()}});
    }
    if (last) {
      if (full()) return false;
      add(std::move(*last));
      found_.rows += !visible->tombstone;
    }
    return true;
  }

 private:
  void keep() { found_.kept_bytes += cursor_->key().size() + cursor_->value().size(); }
  void add(env::KeyValue version) {
    garbage_bytes_ += version.key.size() + version.value.size();
    found_.versions.push_back(std::move(version));
  }

  /// The cursor is valid.
  bool at(const Bytes& encoded) const {
    const BytesView key = cursor_->key();
    return key.size() == encoded.size() + timestamp_bytes && std::memcmp(key.data(), encoded.data(), encoded.size()) == 0;
  }

  std::unique_ptr<env::Cursor> cursor_;
  Timestamp threshold_;
  uint32_t versions_max_;
  bool whole_;
  Garbage found_;
  uint64_t garbage_bytes_ = 0;
};

}  // namespace

Garbage find_garbage(env::State& state, const env::KeySpan& span, Timestamp threshold, const GarbageBounds& bounds) {
  const env::KeySpan stored = stored_span(span);
  Finder finder{state, stored.end, threshold, bounds};
  bool valid = finder.cursor().seek(stored.start);
  Bytes user_key, encoded;  // their memory serves all keys
  for (uint32_t keys = 0; valid; ++keys) {
    const auto parts = split_version_key(finder.cursor().key());
    if (!parts || !decode_key_into(user_key, parts->encoded)) {  // damaged: kept
      valid = finder.cursor().next();
      continue;
    }
    encoded = parts->encoded;
    const bool is_foreign = span.member != 0 && !codec::is_of_member(user_key, span.member);  // GR7
    const bool is_done = finder.full() || keys == bounds.keys_max || finder.read_bytes() >= bounds.bytes_max;
    if (is_done || (!is_foreign && !finder.look_at(encoded, parts->ts))) {
      finder.stop_at(std::move(user_key));
      break;
    }
    valid = is_foreign ? finder.cursor().seek(encode_key(codec::skip_up_to_member(user_key, span.member))) : finder.cursor().valid();
  }
  return finder.take();
}

std::optional<Bytes> skip_older(env::State& state, const env::KeySpan& span, Timestamp since) {
  const env::KeySpan stored = stored_span(span);
  const auto cursor = state.cursor(env::Table::data, stored.end);
  if (!cursor->seek_newer(stored.start, since.value)) return std::nullopt;
  return user_key_of(cursor->key()).value_or(span.start);
}

bool has_newer(env::State& state, const env::KeySpan& span, Timestamp since) {
  constexpr int steps_between_seeks = 64;
  const env::KeySpan stored = stored_span(span);
  const auto cursor = state.cursor(env::Table::data, stored.end);
  for (Bytes from = stored.start; cursor->seek_newer(from, since.value); from = cursor->key()) {
    for (int step = 0; step < steps_between_seeks; ++step) {
      if (split_version_key(cursor->key()).value_or(VersionKey{}).ts > since) return true;
      if (!cursor->next()) return false;
    }
  }
  return false;
}

void erase_versions(env::State& state, const env::KeySpan& span, env::WriteBatch& out) {
  const env::KeySpan stored = stored_span(span);
  if (state.has_runs(env::Table::data)) return out.erase_span({env::Table::data, stored.start, stored.end});
  const auto cursor = state.cursor(env::Table::data, stored.end);
  for (bool on = cursor->seek(stored.start); on; on = cursor->next()) out.erase(env::Table::data, cursor->key());
}

}  // namespace ddb::mvcc
