#include "mvcc/lock.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/advice.hpp"
#include "codec/archive.hpp"
#include "codec/checked.hpp"
#include "mvcc/ascending.hpp"
#include "mvcc/key.hpp"
#include "mvcc/lock_mark.hpp"

namespace ddb::mvcc {

namespace {

std::unexpected<Error> damaged_lock(BytesView encoded_key) {
  const auto key = decode_key(encoded_key);
  const Bytes named = key ? *key : Bytes{encoded_key};
  return fail(Code::bad_data, fmt::format("the lock at key {} is damaged", to_hex(named)),
              damaged_row_advice, named);
}

}  // namespace

Bytes encode_lock(BytesView encoded_key, const Lock& lock, uint32_t level) {
  constexpr size_t numbers = 48;  // timestamps, lengths and the checksum
  return codec::seal(encoded_key, codec::encode_at(lock, level, numbers + lock.anchor.size() + (lock.row ? lock.row->size() : 0)));
}

Result<Lock> decode_lock(BytesView encoded_key, BytesView value) {
  const auto payload = codec::unseal(encoded_key, value);
  if (!payload) return damaged_lock(encoded_key);
  auto lock = codec::decode<Lock>(*payload);
  if (!lock) return damaged_lock(encoded_key);
  return lock;
}

Result<std::optional<Lock>> LockReader::at(BytesView user_key) {
  if (!any_) return std::nullopt;
  const Bytes encoded = encode_key(user_key);
  const auto value = state_.get(env::Table::lock, encoded);
  if (!value) return std::nullopt;
  auto lock = decode_lock(encoded, *value);
  if (!lock) return std::unexpected(lock.error());
  return *std::move(lock);
}

Result<std::vector<Bytes>> LockReader::held_by(const Writer& attempt, const std::vector<Bytes>& user_keys) {
  std::vector<Bytes> held;
  if (!any_ || user_keys.empty()) return held;
  const size_t ascending = std::ranges::is_sorted(user_keys) ? user_keys.size() : 0;
  Ascending locks{state_, env::Table::lock, ascending, encode_key(user_keys.back() + '\0')};
  const LockMark mark{attempt};
  for (const Bytes& user_key : user_keys) {
    const Bytes key = encode_key(user_key);
    const auto value = locks.get(key);
    if (value && !codec::unseal(key, *value)) return damaged_lock(key);
    if (value && mark.is_on(*value)) held.push_back(user_key);
  }
  return held;
}

Result<std::vector<LockAt>> LockReader::in_the_way(const env::KeySpan& span, Timestamp ts, const Writer& own,
                                                   size_t locks_max) {
  std::vector<LockAt> found;
  if (!any_ || is_empty(span)) return found;
  const auto is_met = [&](const Lock& lock) { return lock.min_commit_ts <= ts && lock.attempt != own; };
  if (env::is_point(span)) {
    auto lock = at(span.start);
    if (!lock) return std::unexpected(lock.error());
    if (*lock && is_met(**lock)) found.push_back({span.start, **std::move(lock)});
    return found;
  }
  const env::KeySpan stored = stored_span(span);
  const LockMark own_mark{own};
  const auto cursor = state_.cursor(env::Table::lock, stored.end);
  for (bool on = cursor->seek(stored.start); on && found.size() < locks_max; on = cursor->next()) {
    if (own_mark.is_on(cursor->value())) continue;
    auto lock = decode_lock(cursor->key(), cursor->value());
    if (!lock) return std::unexpected(lock.error());
    if (!is_met(*lock)) continue;
    auto key = decode_key(cursor->key());
    if (!key) return std::unexpected(key.error());
    found.push_back({*std::move(key), *std::move(lock)});
  }
  return found;
}

}  // namespace ddb::mvcc
