// What a range writes into its Raft log. On disk: append fields and alternatives only.
//
// Written keys and rows are not copied: they refer to the request that a command was made of, or to the entry that it was decoded from.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "base/bytes.hpp"
#include "base/field_list.hpp"
#include "base/ids.hpp"
#include "env/kv.hpp"
#include "proto/range.hpp"
#include "proto/thresholds.hpp"

namespace ddb::range {

struct VersionWrite {
  BytesView key;
  std::optional<BytesView> row;  // nullopt: a tombstone

  static constexpr auto fields() { return FieldList<&VersionWrite::key, &VersionWrite::row>{}; }
};

/// A transaction of one range, committed (P8): its versions, and its record with the first of them.
struct CommitCommand {
  proto::Attempt attempt;
  Timestamp commit_ts;
  std::vector<VersionWrite> writes;
  int64_t rows = 0;  // live rows more than before, or less

  static constexpr auto fields() {
    return FieldList<&CommitCommand::attempt, &CommitCommand::commit_ts, &CommitCommand::writes, &CommitCommand::rows>{};
  }
};

/// No read below `threshold` any more, and no repetition of commits whose C0 is at or below it (F3, P9).
struct ThresholdCommand {
  Timestamp threshold;
  std::optional<proto::Thresholds> by_key{};  // F16: in place of `threshold`, which is their lowest

  static constexpr bool omits_defaults = true;
  static constexpr auto fields() { return FieldList<&ThresholdCommand::threshold, &ThresholdCommand::by_key>{}; }
};

/// Locks of one attempt, and at the anchor its record (P6).
struct PrepareCommand {
  struct Write {
    BytesView key;
    std::optional<BytesView> row;  // nullopt: a tombstone
    int8_t rows = 0;               // live rows more, once it commits

    static constexpr auto fields() { return FieldList<&Write::key, &Write::row, &Write::rows>{}; }
  };

  proto::Attempt attempt;
  Bytes anchor;
  Timestamp min_commit_ts;
  std::vector<Write> writes;
  proto::RecordKind record = proto::RecordKind::none;
  std::vector<Bytes> keys;  // of a staging record
  bool tentative = false;   // T1: the writes, which are in key order, become versions at C0

  static constexpr auto fields() {
    return FieldList<&PrepareCommand::attempt, &PrepareCommand::anchor, &PrepareCommand::min_commit_ts, &PrepareCommand::writes,
                     &PrepareCommand::record, &PrepareCommand::keys, &PrepareCommand::tentative>{};
  }
};

/// The attempt's record becomes COMMITTED, or goes: it is aborted. Evaluated from its STAGING or PENDING under a latch on
/// the record, so it still is that when this is applied. `keys`: locks of this range that go with it.
struct DecideCommand {
  proto::Attempt attempt;
  Bytes anchor;
  std::optional<Timestamp> commit_ts;  // nullopt: aborted
  std::vector<Bytes> keys;
  std::vector<env::KeySpan> spans{};
  bool inlines_record = false;  // P15: the anchor's version, if this command writes it, names the attempt

  static constexpr auto fields() {
    return FieldList<&DecideCommand::attempt, &DecideCommand::anchor, &DecideCommand::commit_ts, &DecideCommand::keys,
                     &DecideCommand::spans, &DecideCommand::inlines_record>{};
  }
};

/// Exactly this attempt's locks become versions, or go (V1). Its tentative versions do so whatever the keys are, a piece of them if it is aborted (T4).
struct ResolveCommand {
  proto::Attempt attempt;
  std::optional<Timestamp> commit_ts;
  std::vector<Bytes> keys;
  std::optional<Bytes> staging_at{};  // P19: each lock leaves a receipt, which names this anchor

  static constexpr auto fields() {
    return FieldList<&ResolveCommand::attempt, &ResolveCommand::commit_ts, &ResolveCommand::keys, &ResolveCommand::staging_at>{};
  }
};

/// No lock of these committed attempts is left: their records go with the threshold (P9), or at once if they are inline too (P15).
/// A name may also be that of a receipt, which goes at once (P19).
struct ForgetCommand {
  struct Name {
    proto::Attempt attempt;
    Bytes anchor;

    static constexpr auto fields() { return FieldList<&Name::attempt, &Name::anchor>{}; }
  };
  std::vector<Name> records;

  static constexpr auto fields() { return FieldList<&ForgetCommand::records>{}; }
};

/// Erases the first `versions_max` versions of the span that nobody can see above the threshold (H2), and as many of
/// the records that nobody may ask for any more (P9). `dropped`: when the whole span was; once the threshold has passed that,
/// nobody can see anything below it there (H3).
struct CollectCommand {
  env::KeySpan span;
  uint32_t versions_max = 0;
  std::optional<Timestamp> dropped;

  static constexpr auto fields() {
    return FieldList<&CollectCommand::span, &CollectCommand::versions_max, &CollectCommand::dropped>{};
  }
};

/// What a range counts of its rows.
struct Counts {
  uint64_t rows = 0;      // live
  uint64_t versions = 0;  // stored
  uint64_t bytes = 0;     // of their keys and values, as stored

  bool operator==(const Counts&) const = default;
  static constexpr auto fields() { return FieldList<&Counts::rows, &Counts::versions, &Counts::bytes>{}; }
};

/// The range ends where `right` begins, from here on (S1).
struct SplitCommand {
  proto::RangeDescriptor left;   // as they are once it is applied
  proto::RangeDescriptor right;
  Counts moved;                  // that go right, as the leader estimates them

  static constexpr auto fields() { return FieldList<&SplitCommand::left, &SplitCommand::right, &SplitCommand::moved>{}; }
};

/// H1: every replica notes the sum of its rows at this entry, and goes over them afterwards.
struct CheckCommand {
  Timestamp at;  // a timestamp of the oracle: when it was begun

  static constexpr auto fields() { return FieldList<&CheckCommand::at>{}; }
};

/// What the answers to the check at that index came to (H1).
struct VerdictCommand {
  LogIndex check;
  std::vector<ReplicaId> damaged;
  std::vector<ReplicaId> silent;
  bool stopped = false;

  bool operator==(const VerdictCommand&) const = default;
  static constexpr auto fields() {
    return FieldList<&VerdictCommand::check, &VerdictCommand::damaged, &VerdictCommand::silent, &VerdictCommand::stopped>{};
  }
};

/// M1: after it only RaiseCommand takes effect.
struct FreezeCommand {
  uint64_t conf = 0;  // version that it was evaluated at
  proto::Freeze freeze;

  static constexpr auto fields() { return FieldList<&FreezeCommand::conf, &FreezeCommand::freeze>{}; }
};

/// M2: the right neighbour is part of the range from here on.
struct AbsorbCommand {
  proto::RangeDescriptor merged;  // as it is once this is applied
  proto::Absorb right;
  Timestamp floor;  // of all keys: fresh from the oracle after FREEZE was applied

  static constexpr auto fields() { return FieldList<&AbsorbCommand::merged, &AbsorbCommand::right, &AbsorbCommand::floor>{}; }
};

/// M3: the range goes on with that split version, unfrozen.
struct RaiseCommand {
  uint64_t split = 0;

  static constexpr auto fields() { return FieldList<&RaiseCommand::split>{}; }
};

/// E1. Only to replicas whose programs know it.
struct AheadCommand {
  uint32_t ahead_ms = 0;

  static constexpr auto fields() { return FieldList<&AheadCommand::ahead_ms>{}; }
};

/// H6: erases all versions of a span of a dropped table, or none if one is above the threshold. Only a leader with runs proposes it, so
/// all replicas have their level (LS10).
struct EraseSpanCommand {
  env::KeySpan span;  // without a member
  Timestamp dropped;
  Counts erased;  // as the leader estimates them

  static constexpr auto fields() { return FieldList<&EraseSpanCommand::span, &EraseSpanCommand::dropped, &EraseSpanCommand::erased>{}; }
};

using CommandBody = std::variant<CommitCommand, ThresholdCommand, CollectCommand, PrepareCommand, DecideCommand,
                                 ResolveCommand, ForgetCommand, SplitCommand, CheckCommand, VerdictCommand,
                                 FreezeCommand, AbsorbCommand, RaiseCommand, AheadCommand, EraseSpanCommand>;

struct DataCommand {
  uint64_t split = 0;  // the split version it was evaluated at (D2)
  CommandBody body;
  uint32_t level = 0;  // what all replicas know (UP2): what it writes has no field that is newer
  std::vector<CommandBody> riders{};  // P18: they decide, resolve or forget, and are applied before `body`

  static constexpr auto fields() { return FieldList<&DataCommand::split, &DataCommand::body, &DataCommand::level, &DataCommand::riders>{}; }
};

}  // namespace ddb::range
