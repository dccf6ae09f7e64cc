// What stands in table `lock` under a user key: a prepared write whose transaction is not decided yet.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/field_list.hpp"
#include "base/result.hpp"
#include "codec/fields_since.hpp"
#include "env/kv.hpp"
#include "env/state.hpp"
#include "mvcc/tentative.hpp"
#include "mvcc/version.hpp"

namespace ddb::mvcc {

/// Fields are on disk, and compared: append only, each with its level in `since`.
struct Lock {
  Writer attempt;
  Bytes anchor;              // whose range has the record
  Timestamp min_commit_ts;   // it commits there or above, or never
  std::optional<Bytes> row;  // nullopt: a tombstone
  int8_t rows = 0;           // live rows more once it commits: 1, 0 or -1

  static constexpr auto fields() {
    return FieldList<&Lock::attempt, &Lock::anchor, &Lock::min_commit_ts, &Lock::row, &Lock::rows>{};
  }
  static constexpr std::array since{codec::FieldsSince{.level = 0, .count = 5}};
};

/// The key in table `lock`: as all versions of the user key begin. The value ends in a CRC32C over both (H1). `level`: of the entry that
/// writes it (UP2).
Bytes encode_lock(BytesView encoded_key, const Lock& lock, uint32_t level);
/// bad_data, naming the user key: the checksum does not fit; never to be served.
Result<Lock> decode_lock(BytesView encoded_key, BytesView value);

/// What the lock becomes when its attempt has committed at `ts` (V1). Refers to the lock.
inline Version version_of(const Lock& lock, Timestamp ts) {
  return {.ts = ts, .tombstone = !lock.row, .record = {}, .row = lock.row ? BytesView{*lock.row} : BytesView{}};
}

/// The lock that this pending version of the entry is (T1), but for `rows`. Errors: as decode_version.
Result<Lock> lock_of(const Tentative& entry, BytesView stored_key, BytesView value);

/// A lock and the user key that it is on.
struct LockAt {
  Bytes key;
  Lock lock;
};

/// The locks of a range, which include the versions that are pending (T1). Valid within one callback of a core. All errors are bad_data.
class LockReader {
 public:
  /// `any`: false when table `lock` has none of those that matter: nothing is looked for there.
  LockReader(env::State& state, bool any, const Tentatives& tentatives) : state_{state}, any_{any}, tentatives_{tentatives} {}

  Result<std::optional<Lock>> at(BytesView user_key);
  /// Which of these keys the attempt has locked in table `lock`; in any order.
  Result<std::vector<Bytes>> held_by(const Writer& attempt, const std::vector<Bytes>& user_keys);
  /// Some of those of the span that commit at `ts` or below, if they do (R2), but for those of attempt `own`: in key order, up to
  /// `locks_max`. Or else one pending version, also not of the attempts in `passed`.
  Result<std::vector<LockAt>> in_the_way(const env::KeySpan& span, Timestamp ts, const Writer& own, size_t locks_max,
                                         std::span<const Writer> passed = {});

 private:
  Result<std::vector<LockAt>> stored_in_the_way(const env::KeySpan& stored, Timestamp ts, const Writer& own, size_t locks_max);
  Result<std::vector<LockAt>> first_pending(const Tentative& entry, const env::KeySpan& stored);

  env::State& state_;
  const bool any_;
  const Tentatives& tentatives_;
};

}  // namespace ddb::mvcc
