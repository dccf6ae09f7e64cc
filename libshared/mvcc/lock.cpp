#include "mvcc/lock.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "base/advice.hpp"
#include "base/rule.hpp"
#include "codec/archive.hpp"
#include "codec/checked.hpp"
#include "codec/group_key.hpp"
#include "env/span.hpp"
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

bool is_pending(const Tentative& entry) { return entry.state == Tentative::State::pending && DDB_KEEPS("T1"); }

}  // namespace

Result<Lock> lock_of(const Tentative& entry, BytesView stored_key, BytesView value) {
  const auto version = decode_version(stored_key, value);
  if (!version) return std::unexpected(version.error());
  return Lock{entry.attempt, entry.anchor, entry.ts, version->tombstone ? std::nullopt : std::optional{Bytes{version->row}}, 0};
}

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
  for (const Tentative& entry : tentatives_.all()) {
    if (!is_pending(entry)) continue;
    const Bytes stored = version_key(encode_key(user_key), entry.attempt.c0);
    const auto value = env::bounds(entry.span).contains(stored) ? state_.get(env::Table::data, stored) : std::nullopt;
    if (value && is_tentative(*value)) return lock_of(entry, stored, *value);
  }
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

Result<std::vector<LockAt>> LockReader::in_the_way(const env::KeySpan& span, Timestamp ts, const Writer& own, size_t locks_max,
                                                   std::span<const Writer> passed) {
  Result<std::vector<LockAt>> found;
  if ((!any_ && !tentatives_.any(Tentative::State::pending)) || is_empty(span)) return found;
  if (env::is_point(span)) {
    auto lock = at(span.start);
    if (!lock) return std::unexpected(lock.error());
    const bool is_met = *lock && (*lock)->min_commit_ts <= ts && (*lock)->attempt != own;
    if (is_met && std::ranges::find(passed, (*lock)->attempt) == passed.end()) found->push_back({span.start, **std::move(lock)});
    return found;
  }
  env::KeySpan stored = stored_span(span);
  stored.member = span.member;
  if (any_) found = stored_in_the_way(stored, ts, own, locks_max);
  for (const Tentative& entry : tentatives_.all()) {
    if (!found || !found->empty()) break;
    const bool is_passed = entry.attempt == own || std::ranges::find(passed, entry.attempt) != passed.end();
    if (is_pending(entry) && entry.ts <= ts && !is_passed && env::overlap(entry.span, stored))
      found = first_pending(entry, env::intersect(stored, entry.span));
  }
  return found;
}

Result<std::vector<LockAt>> LockReader::first_pending(const Tentative& entry, const env::KeySpan& stored) {
  const auto cursor = state_.cursor(env::Table::data, stored.end);
  for (bool on = cursor->seek(stored.start); on; on = cursor->next()) {
    if (tentatives_.of_row(cursor->key(), cursor->value()) != &entry) continue;
    auto lock = lock_of(entry, cursor->key(), cursor->value());
    if (!lock) return std::unexpected(lock.error());
    auto key = decode_key(cursor->key().substr(0, cursor->key().size() - timestamp_bytes));
    if (!key) return std::unexpected(key.error());
    if (codec::is_of_member(*key, stored.member)) return std::vector<LockAt>{{*std::move(key), *std::move(lock)}};
  }
  return {};
}

Result<std::vector<LockAt>> LockReader::stored_in_the_way(const env::KeySpan& stored, Timestamp ts, const Writer& own, size_t locks_max) {
  std::vector<LockAt> found;
  const LockMark own_mark{own};
  const auto cursor = state_.cursor(env::Table::lock, stored.end);
  for (bool on = cursor->seek(stored.start); on && found.size() < locks_max; on = cursor->next()) {
    if (own_mark.is_on(cursor->value())) continue;
    auto lock = decode_lock(cursor->key(), cursor->value());
    if (!lock) return std::unexpected(lock.error());
    if (lock->min_commit_ts > ts) continue;
    auto key = decode_key(cursor->key());
    if (!key) return std::unexpected(key.error());
    if (codec::is_of_member(*key, stored.member)) found.push_back({*std::move(key), *std::move(lock)});
  }
  return found;
}

}  // namespace ddb::mvcc
