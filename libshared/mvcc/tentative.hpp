// Stores a large transaction's writes once, as versions at its C0. One entry per range decides their visibility (T1 to T6).
//
//   pending     each of them is the attempt's lock on its key, and no version
//   committed   each is a version at C; the entry goes when the threshold has passed C
//   aborted     they are nothing, and are erased piece by piece; the entry goes with the last
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/field_list.hpp"
#include "env/kv.hpp"
#include "env/state.hpp"
#include "mvcc/version.hpp"

namespace ddb::mvcc {

/// What the tentative versions of one attempt in one range are. Fields and numbers are on disk: append only.
struct Tentative {
  enum class State : uint8_t { pending = 0, aborted = 1, committed = 2 };  // of two, the higher is the later knowledge

  Writer attempt;
  State state = State::pending;
  Timestamp ts;       // pending: it commits there or above, or never. committed: C
  env::KeySpan span;  // of stored keys (stored_span), with an end: all of them are in it, among other rows
  Bytes anchor;       // while it is pending

  bool operator==(const Tentative&) const = default;
  static constexpr auto fields() {
    return FieldList<&Tentative::attempt, &Tentative::state, &Tentative::ts, &Tentative::span, &Tentative::anchor>{};
  }
};

/// Those of a range: at most one for each attempt. All methods depend on their arguments alone (A4).
class Tentatives {
 public:
  std::span<const Tentative> all() const { return entries_; }
  bool any(Tentative::State state) const;
  /// Null: it has none here. Both are valid until the next change.
  const Tentative* of(const Writer& attempt) const;
  /// The entry that this row of table `data` belongs to; null: it is an ordinary version, or has become one.
  const Tentative* of_row(BytesView stored_key, BytesView value) const;

  /// T2. False: another attempt with the same C0 has versions here, from which its own could not be told.
  bool admits(const Writer& attempt) const;
  /// The attempt has more versions, or something is known of it: joins `more` with its entry.
  void add(Tentative more);
  /// Nothing happens unless the attempt is pending here. nullopt: it is aborted.
  void decide(const Writer& attempt, std::optional<Timestamp> commit_ts);
  /// Of the attempt's versions only those from this encoded key on are left; nullopt: none.
  void shrink(const Writer& attempt, std::optional<Bytes> from);
  /// Those of a part of the range, given in stored keys.
  Tentatives within(const env::KeySpan& stored) const;

  /// T5: forgets what has committed at or below the threshold.
  void forget(Timestamp threshold);
  /// T5: how far garbage may be collected, at most up to `threshold`.
  Timestamp collectable(Timestamp threshold) const;

  /// T3: a cursor of table `data`, which refers to this, with the versions as they are meant. A key that has only tentative ones may
  /// show a tombstone at timestamp zero, so that a walk over many can be bounded. Versions that have committed below `since` keep their C0,
  /// which is as good for whoever compares them with nothing lower. Not for prev().
  std::unique_ptr<env::Cursor> cursor(env::State& state, Timestamp since) const;

  bool operator==(const Tentatives&) const = default;
  static constexpr auto fields() { return FieldList<&Tentatives::entries_>{}; }

 private:
  std::vector<Tentative> entries_;
};

}  // namespace ddb::mvcc
