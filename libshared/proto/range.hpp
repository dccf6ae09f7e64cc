// What clients ask of a range, and what describes one. Append fields and alternatives only: order is a wire number.
#pragma once

#include <cstdint>
#include <optional>
#include <variant>
#include <vector>

#include "base/bytes.hpp"
#include "base/field_list.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"
#include "env/kv.hpp"

namespace ddb::proto {

/// Guards what is known of a range: D1 says what raises which.
struct Epoch {
  uint64_t conf = 0;
  uint64_t split = 0;

  bool operator==(const Epoch&) const = default;
  static constexpr auto fields() { return FieldList<&Epoch::conf, &Epoch::split>{}; }
};

/// Numbers are on the wire and on disk. Between voter and learner stands what lasts only as long as a change of the range's
/// replicas (N1), so that whoever reads the descriptor knows how far that is:
///
///   learner --joint--> incoming --leave--> voter --joint--> outgoing --leave--> removed --told (N3)--> not listed
enum class ReplicaRole : uint8_t {
  voter = 1,
  learner = 2,
  incoming = 3,  // a voter of the new half of a joint configuration
  outgoing = 4,  // of the old half
  removed = 5,   // in no configuration any more, and yet to be told
};

struct ReplicaInfo {
  ReplicaId id;
  StoreId store;
  NodeId node;
  ReplicaRole role = ReplicaRole::voter;

  bool operator==(const ReplicaInfo&) const = default;
  static constexpr auto fields() {
    return FieldList<&ReplicaInfo::id, &ReplicaInfo::store, &ReplicaInfo::node, &ReplicaInfo::role>{};
  }
};

/// The truth about a range, inside its Raft state; the metadata store holds a copy as the map (D4).
struct RangeDescriptor {
  RangeId id;
  env::KeySpan span;
  Epoch epoch;
  std::vector<ReplicaInfo> replicas;  // by id
  ReplicaId next_replica;             // the counter that replica ids come from

  bool operator==(const RangeDescriptor&) const = default;
  static constexpr auto fields() {
    return FieldList<&RangeDescriptor::id, &RangeDescriptor::span, &RangeDescriptor::epoch, &RangeDescriptor::replicas,
                     &RangeDescriptor::next_replica>{};
  }
};

/// Which attempt of which transaction: its first timestamp, and C0 (txn/README.md).
struct Attempt {
  Timestamp id;
  Timestamp c0;

  auto operator<=>(const Attempt&) const = default;
  static constexpr auto fields() { return FieldList<&Attempt::id, &Attempt::c0>{}; }
};

/// An attempt that never commits below a timestamp, whatever its locks say (J3). Once true, that is true for ever.
struct Postponed {
  Attempt attempt;
  Timestamp min_commit_ts;

  bool operator==(const Postponed&) const = default;
  static constexpr auto fields() { return FieldList<&Postponed::attempt, &Postponed::min_commit_ts>{}; }
};

/// F15: up to here the log of this range has all that a certain span has at a certain timestamp.
struct ReadIndex {
  RangeId range;
  LogIndex index;

  bool operator==(const ReadIndex&) const = default;
  static constexpr auto fields() { return FieldList<&ReadIndex::range, &ReadIndex::index>{}; }
};

/// Point reads, then at most one scan page, all at read_ts. Of one key also without a timestamp: as it is now.
///
/// With `update_id`, the id of a transaction, it locks the keys first, and reads at a later timestamp where one of them has changed since
/// read_ts (K6). One key is waited for, or refused with GiveWay; of several, the reply names those that others have locked.
struct ReadRequest {
  Timestamp read_ts;  // zero: now
  std::vector<Bytes> keys;
  std::optional<env::KeySpan> scan;
  bool reverse = false;
  uint32_t rows_max = 0;
  uint32_t bytes_max = 0;
  Timestamp update_id{};  // zero: a mere read
  bool holds_turns = false;  // the transaction, at other keys, where others may wait for it
  Bytes select{};         // a codec::Selection: all is read (R3, P4), what is wanted is answered; empty: all. Of keys it may
                          // leave out cells alone, and older nodes refuse (usage) any for them
  bool anywhere = false;  // any replica may answer, or say that it is Behind: read_ts has passed (F13)
  bool newest = false;    // who answers chooses the time: the newest that it can tell by itself, read_ts or later (X2)
  env::LockMode lock = env::LockMode::none;  // none, with update_id: by an older program, which does not say that it lives (K10)
  bool waits = true;      // for others' locks
  uint32_t number = 0;    // of the transaction's requests for locks: they rise
  uint64_t session = 0;   // as env::TxnOptions's
  std::optional<env::LockMode> absent_lock{};  // of keys without a committed row; nullopt: as `lock`
  std::vector<Postponed> postponed{};  // an ascending scan without keys passes their locks, where they commit above read_ts
  std::vector<Bytes> earlier{};  // with update_id: all keys that the transaction has read before, if they are few. Of any range
  uint32_t parts = 0;            // of an ascending scan: its rest is to be read in up to so many parts, from any replica (X6)
  std::optional<ReadIndex> index{};  // of a scan without keys: one that the leader has given for all of it, at this read_ts
  std::vector<env::KeySpan> spans{};  // R7, instead of keys and scan; rows_max is for each. Older nodes ignore them
  std::optional<env::Follow> follow{};  // R8, with spans
  bool wants_newest = false;  // of keys: read_ts may be old, and the read moves unless it finds the newest versions (P16)
  bool is_leased = false;     // the locks outlast the connection (K10)
  bool sees_holders = false;  // the read moves above the floors of its locks (K22)
  std::vector<env::Cells> earlier_cells{};  // what it has read of each of `earlier` (CV1); all, where the list ends
  bool wants_current = false;  // P20: the reply says whether it holds now. Only with `newest` may the read move; not with update_id

  bool operator==(const ReadRequest&) const = default;
  static constexpr bool omits_defaults = true;
  static constexpr auto fields() {
    return FieldList<&ReadRequest::read_ts, &ReadRequest::keys, &ReadRequest::scan, &ReadRequest::reverse, &ReadRequest::rows_max,
                     &ReadRequest::bytes_max, &ReadRequest::update_id, &ReadRequest::holds_turns, &ReadRequest::select,
                     &ReadRequest::anywhere, &ReadRequest::newest, &ReadRequest::lock, &ReadRequest::waits, &ReadRequest::number,
                     &ReadRequest::session, &ReadRequest::absent_lock, &ReadRequest::postponed, &ReadRequest::earlier,
                     &ReadRequest::parts, &ReadRequest::index, &ReadRequest::spans, &ReadRequest::follow,
                     &ReadRequest::wants_newest, &ReadRequest::is_leased, &ReadRequest::sees_holders,
                     &ReadRequest::earlier_cells, &ReadRequest::wants_current>{};
  }
};

/// E5: nothing in `span` commits above `since` and at or below `until`. It cannot be revoked.
struct ReadLease {
  env::KeySpan span;
  Timestamp since;
  Timestamp until;

  bool operator==(const ReadLease&) const = default;
  static constexpr auto fields() { return FieldList<&ReadLease::span, &ReadLease::since, &ReadLease::until>{}; }
};

struct ReadReply {
  std::vector<std::optional<Bytes>> values;  // one per key
  std::vector<env::KeyValue> rows;
  std::optional<env::KeySpan> rest;  // of the scan, within this range
  /// Where it read, if above what was asked for (K6, X2), else zero. Of a read as of now: what was read holds since then at least.
  Timestamp read_ts{};
  bool ahead = false;  // any replica can be read at a fresh timestamp by now (E1)
  std::vector<Bytes> busy{};  // of the keys that were to be locked: others have
  bool validated = false;     // the request's earlier keys are at `read_ts` as they were at its own (K16)
  std::vector<Bytes> cuts{};  // where the second and further parts of `rest` begin: ascending, and inside of it
  std::optional<ReadIndex> index{};  // for `rest`
  uint32_t skipped = 0;              // keys that were examined besides those in `rows`
  std::vector<env::SpanResult> spans{};  // these two, with `rows`, as in env::BatchPage
  std::vector<std::optional<Bytes>> followed{};
  std::optional<ReadLease> lease{};
  bool is_newest = false;   // as wants_newest or wants_current asked; older nodes never say so
  bool from_cache = false;  // of the gateway (E6); not sent
  Timestamp lock_floor{};   // the highest floor of the locks that it has taken, if that is above where it has read (K22)
  bool is_fresh = false;    // P20: the leader has asked the oracle for read_ts, so further reads are ordinary ones

  bool operator==(const ReadReply&) const = default;
  static constexpr bool omits_defaults = true;
  static constexpr auto fields() {
    return FieldList<&ReadReply::values, &ReadReply::rows, &ReadReply::rest, &ReadReply::read_ts, &ReadReply::ahead,
                     &ReadReply::busy, &ReadReply::validated, &ReadReply::cuts, &ReadReply::index, &ReadReply::skipped,
                     &ReadReply::spans, &ReadReply::followed, &ReadReply::lease, &ReadReply::is_newest, &ReadReply::lock_floor,
                     &ReadReply::is_fresh>{};
  }
};

/// K21: a row lock on which a commit relies. Older nodes ignore it.
struct LockProof {
  Bytes key;
  env::LockMode mode = env::LockMode::none;  // none: there is no lock, and the row was first read at `since` (P23)
  Timestamp since{};  // no conflicting lock may have been proven above this; zero: only the time of the commit matters

  bool operator==(const LockProof&) const = default;
  static constexpr auto fields() { return FieldList<&LockProof::key, &LockProof::mode, &LockProof::since>{}; }
};

/// The answer to a request whose LockProof has failed. Nothing was done.
struct UnprovenLock {
  enum class Why : uint8_t {
    taken = 1,  // another transaction has a conflicting lock now
    lost = 2,   // another one may have committed with such a lock meanwhile
    early = 3,  // the commit needs a timestamp above `floor`
  };
  Why why = Why::taken;
  Bytes key;
  Timestamp floor{};

  bool operator==(const UnprovenLock&) const = default;
  static constexpr auto fields() { return FieldList<&UnprovenLock::why, &UnprovenLock::key, &UnprovenLock::floor>{}; }
};

/// The read_ts of a blind commit (P14): it has read nothing, its C0 may be old, and the leader gets C. Older nodes refuse it (usage).
inline constexpr Timestamp never_read{UINT64_MAX};

/// Commit of a transaction whose reads and writes are all in this range (P8). May be repeated as it is:
/// the record answers (P8, P9). The anchor is the first write's key.
struct CommitRequest {
  Attempt attempt;
  Timestamp read_ts;
  std::vector<env::Write> writes;       // at least one; no key twice
  std::vector<env::KeySpan> read_spans;
  Timestamp latest{};                   // it commits at or below this, or not at all; zero: whenever
  std::vector<Bytes> there{};           // of the points in read_spans: those where it is enough that a row is there (P12)
  bool minds_locks = false;             // GiveWay, and nothing is done, where others have locked what it writes (K8)
  bool makes_room = false;              // the transaction deletes rows, and is taken on full disks (A11)
  std::vector<LockProof> proofs{};      // of rows in writes and read_spans, sorted by key

  bool operator==(const CommitRequest&) const = default;
  static constexpr auto fields() {
    return FieldList<&CommitRequest::attempt, &CommitRequest::read_ts, &CommitRequest::writes, &CommitRequest::read_spans,
                     &CommitRequest::latest, &CommitRequest::there, &CommitRequest::minds_locks, &CommitRequest::makes_room,
                     &CommitRequest::proofs>{};
  }
};

struct CommitReply {
  Timestamp commit_ts;

  bool operator==(const CommitReply&) const = default;
  static constexpr auto fields() { return FieldList<&CommitReply::commit_ts>{}; }
};

/// Settles an attempt at its anchor (P11, V2): committed at some timestamp, or aborted for good.
struct SettleRequest {
  Attempt attempt;
  Bytes anchor;

  bool operator==(const SettleRequest&) const = default;
  static constexpr auto fields() { return FieldList<&SettleRequest::attempt, &SettleRequest::anchor>{}; }
};

struct SettleReply {
  std::optional<Timestamp> commit_ts;  // nullopt: aborted
  bool resolved = false;               // this very DecideRequest has taken effect, so its keys have no lock of the attempt (P9)

  bool operator==(const SettleReply&) const = default;
  static constexpr auto fields() { return FieldList<&SettleReply::commit_ts, &SettleReply::resolved>{}; }
};

/// What a prepare at the anchor leaves as the transaction's record. Numbers are on the wire and on disk.
enum class RecordKind : uint8_t {
  none = 0,     // not the anchor
  pending = 1,  // decided by a DecideRequest alone
  staging = 2,  // committed at C0 as soon as every listed key has a lock with min_commit_ts <= C0
};

/// One range's part of a transaction over several: locks, and the record at the anchor (P3 to P6).
/// Answered by PrepareReply; by SettleReply where the record says already that the attempt is committed.
struct PrepareRequest {
  Attempt attempt;
  Bytes anchor;  // the written key whose range has the record (K15)
  Timestamp read_ts;
  std::vector<env::Write> writes;  // at least one; no key twice
  std::vector<env::KeySpan> read_spans;
  RecordKind record = RecordKind::none;
  std::vector<Bytes> keys;  // of a staging record: all that the transaction writes
  std::vector<Bytes> there{};  // these two as CommitRequest's
  bool minds_locks = false;
  Timestamp min_commit_ts{};  // with a pending record: its coordinator will not commit below this (J3); zero: it does not say
  bool large = false;         // its record is never STAGING, and its C is above C0: the writes may be tentative versions (T1)
  bool makes_room = false;    // as CommitRequest's
  std::vector<LockProof> proofs{};  // as CommitRequest's
  bool keeps_locks = false;   // until the outcome is known, except those of written rows without a proof (K7)

  bool operator==(const PrepareRequest&) const = default;
  static constexpr auto fields() {
    return FieldList<&PrepareRequest::attempt, &PrepareRequest::anchor, &PrepareRequest::read_ts, &PrepareRequest::writes,
                     &PrepareRequest::read_spans, &PrepareRequest::record, &PrepareRequest::keys, &PrepareRequest::there,
                     &PrepareRequest::minds_locks, &PrepareRequest::min_commit_ts, &PrepareRequest::large,
                     &PrepareRequest::makes_room, &PrepareRequest::proofs, &PrepareRequest::keeps_locks>{};
  }
};

struct PrepareReply {
  Timestamp min_commit_ts;
  bool tentative = false;  // T1: one resolve of any key will do for the range
  bool takes_riders = false;  // the range knows P18 and P19
  bool is_contended = false;  // requests have waited for locks there lately, so the outcome should be sent at once

  bool operator==(const PrepareReply&) const = default;
  static constexpr auto fields() {
    return FieldList<&PrepareReply::min_commit_ts, &PrepareReply::tentative, &PrepareReply::takes_riders, &PrepareReply::is_contended>{};
  }
};

/// Whether what was read at read_ts is still so at `at` (P4): Done, or conflict.
struct ValidateRequest {
  Attempt attempt;  // whose own locks are no conflict
  Timestamp read_ts;
  Timestamp at;
  std::vector<env::KeySpan> read_spans;  // at least one
  bool anywhere = false;  // any replica may answer, or say that it is Behind (E1)
  std::vector<Bytes> there{};  // as CommitRequest's
  std::vector<LockProof> proofs{};  // as CommitRequest's
  bool wants_bound = false;  // P22: a change is no conflict, and the answer is a BoundReply

  bool operator==(const ValidateRequest&) const = default;
  static constexpr auto fields() {
    return FieldList<&ValidateRequest::attempt, &ValidateRequest::read_ts, &ValidateRequest::at, &ValidateRequest::read_spans,
                     &ValidateRequest::anywhere, &ValidateRequest::there, &ValidateRequest::proofs, &ValidateRequest::wants_bound>{};
  }
};

/// P22: the highest timestamp, up to the request's `at`, at which all its spans are as they were read.
struct BoundReply {
  Timestamp bound;

  bool operator==(const BoundReply&) const = default;
  static constexpr auto fields() { return FieldList<&BoundReply::bound>{}; }
};

/// COMMITTED(commit_ts) at the anchor, from this attempt's STAGING or PENDING only (P7, V3). The locks of this range go
/// with it. SettleReply: what the record says, whoever wrote it.
struct DecideRequest {
  Attempt attempt;
  Bytes anchor;
  Timestamp commit_ts;
  std::vector<Bytes> keys;  // of this range, to be resolved in the same step
  std::vector<env::KeySpan> spans{};  // from PENDING: they cover all that the transaction writes, in any range
  bool certain = false;  // K17: the coordinator has told its client, and will never settle the attempt
  bool may_ride = false;  // P18, if certain: it may wait for the range's next entry

  bool operator==(const DecideRequest&) const = default;
  static constexpr auto fields() {
    return FieldList<&DecideRequest::attempt, &DecideRequest::anchor, &DecideRequest::commit_ts, &DecideRequest::keys,
                     &DecideRequest::spans, &DecideRequest::certain, &DecideRequest::may_ride>{};
  }
};

/// What has become of an attempt whose lock was met (V1, V2): asked at its anchor. RecoverReply.
struct RecoverRequest {
  Attempt attempt;
  Bytes anchor;

  bool operator==(const RecoverRequest&) const = default;
  static constexpr auto fields() { return FieldList<&RecoverRequest::attempt, &RecoverRequest::anchor>{}; }
};

struct RecoverReply {
  enum class State : uint8_t { aborted = 0, committed = 1, staging = 2, pending = 3 };
  State state = State::aborted;
  Timestamp commit_ts;      // committed
  std::vector<Bytes> keys;  // staging: all that the transaction writes; committed: those that may still be locked
  std::vector<env::KeySpan> spans{};  // committed, where the keys are too many to be named: they are in these
  Timestamp min_commit_ts{};          // pending: what its coordinator has told this leader (J3); zero: nothing

  bool operator==(const RecoverReply&) const = default;
  static constexpr auto fields() {
    return FieldList<&RecoverReply::state, &RecoverReply::commit_ts, &RecoverReply::keys, &RecoverReply::spans,
                     &RecoverReply::min_commit_ts>{};
  }
};

/// Whether the attempt holds locks with min_commit_ts <= C0 on all these keys (V3); a read of them at C0. QueryLocksReply.
struct QueryLocksRequest {
  Attempt attempt;
  std::vector<Bytes> keys;  // at least one

  bool operator==(const QueryLocksRequest&) const = default;
  static constexpr auto fields() { return FieldList<&QueryLocksRequest::attempt, &QueryLocksRequest::keys>{}; }
};

struct QueryLocksReply {
  bool all = false;

  bool operator==(const QueryLocksReply&) const = default;
  static constexpr auto fields() { return FieldList<&QueryLocksReply::all>{}; }
};

/// Makes the locks of exactly this attempt versions, or removes them (V1). Where there are none, nothing. Done.
struct ResolveRequest {
  Attempt attempt;
  std::optional<Timestamp> commit_ts;  // nullopt: it is aborted
  std::vector<Bytes> keys;             // at least one
  bool may_ride = false;               // P18, if committed: it may wait for the range's next entry
  std::optional<Bytes> staging_at{};   // P19: the anchor, whose record may still be STAGING. Each lock leaves a receipt

  bool operator==(const ResolveRequest&) const = default;
  static constexpr auto fields() {
    return FieldList<&ResolveRequest::attempt, &ResolveRequest::commit_ts, &ResolveRequest::keys, &ResolveRequest::may_ride,
                     &ResolveRequest::staging_at>{};
  }
};

/// Every lock of the committed attempt is resolved: its record may go in its time (P9). Done, and a hint only.
struct ForgetRequest {
  Attempt attempt;
  Bytes anchor;               // or a key with a receipt (P19)
  std::vector<Bytes> more{};  // further keys with receipts; those of other ranges are ignored

  bool operator==(const ForgetRequest&) const = default;
  static constexpr auto fields() { return FieldList<&ForgetRequest::attempt, &ForgetRequest::anchor, &ForgetRequest::more>{}; }
};

/// The transaction unlocks this key, or waits for it no longer. Done, and a hint only: else K10 has it unlocked. A commit or prepare that
/// succeeds in the range says the same of all keys there.
struct LeaveRequest {
  Timestamp update_id;
  Bytes key;
  uint32_t number = 0;  // ReadRequest's: later ones are spared; zero: none is
  bool all = false;     // its locks in this range, whichever keys
  std::vector<Bytes> more{};  // keys that are treated as `key` is

  bool operator==(const LeaveRequest&) const = default;
  static constexpr auto fields() {
    return FieldList<&LeaveRequest::update_id, &LeaveRequest::key, &LeaveRequest::number, &LeaveRequest::all, &LeaveRequest::more>{};
  }
};

/// For whom a transaction waits that has locks itself (K11).
struct Waiting {
  Timestamp id;
  uint32_t wait = 0;   // the how manieth of the transaction
  uint32_t round = 0;  // how often it has said so, over all its waits
  std::vector<Timestamp> blockers;
  Bytes key{};  // that it waits for, for error messages; empty: a long one

  bool operator==(const Waiting&) const = default;
  static constexpr auto fields() { return FieldList<&Waiting::id, &Waiting::wait, &Waiting::round, &Waiting::blockers, &Waiting::key>{}; }
};

/// The transaction lives, so its locks in this range last (K10). Done, and a hint only.
struct KeepRequest {
  Timestamp id;
  Bytes key;                   // any of the range
  std::vector<Waiting> waits;  // its own, and what it has heard of those that it waits for; empty: it waits for nobody

  bool operator==(const KeepRequest&) const = default;
  static constexpr auto fields() { return FieldList<&KeepRequest::id, &KeepRequest::key, &KeepRequest::waits>{}; }
};

/// Who has locked rows of the span, and who waits for that. ListLocksReply.
struct ListLocksRequest {
  env::KeySpan span;
  uint32_t locks_max = 0;
  bool awaited = false;  // only of rows that somebody waits for

  bool operator==(const ListLocksRequest&) const = default;
  static constexpr auto fields() { return FieldList<&ListLocksRequest::span, &ListLocksRequest::locks_max, &ListLocksRequest::awaited>{}; }
};

struct RowLock {
  Bytes key;
  Timestamp id;  // of the transaction
  env::LockMode mode = env::LockMode::none;
  bool granted = false;   // else it waits
  uint32_t since_ms = 0;  // that it has it, or waits
  uint64_t session = 0;   // as ReadRequest's
  bool is_leased = false;  // as ReadRequest's
  bool is_copy = false;    // its leader goes on serving (K24)
  std::vector<Timestamp> floors{};  // for a successor: of each mode from the weakest on, when it was granted (K22)

  bool operator==(const RowLock&) const = default;
  static constexpr auto fields() {
    return FieldList<&RowLock::key, &RowLock::id, &RowLock::mode, &RowLock::granted, &RowLock::since_ms, &RowLock::session,
                     &RowLock::is_leased, &RowLock::is_copy, &RowLock::floors>{};
  }
};

struct ListLocksReply {
  std::vector<RowLock> locks;  // by key; of one key in the order in which they come to it

  bool operator==(const ListLocksReply&) const = default;
  static constexpr auto fields() { return FieldList<&ListLocksReply::locks>{}; }
};

/// Which keys of the span a committed attempt still holds (P9). FindLocksReply.
struct FindLocksRequest {
  Attempt attempt;
  env::KeySpan span;  // not empty

  bool operator==(const FindLocksRequest&) const = default;
  static constexpr auto fields() { return FieldList<&FindLocksRequest::attempt, &FindLocksRequest::span>{}; }
};

struct FindLocksReply {
  std::vector<Bytes> keys;
  std::optional<Bytes> next;  // from here on the span was not looked at; nullopt: all of it was

  bool operator==(const FindLocksReply&) const = default;
  static constexpr auto fields() { return FieldList<&FindLocksReply::keys, &FindLocksReply::next>{}; }
};

struct Done {
  bool operator==(const Done&) const = default;
  static constexpr auto fields() { return FieldList<>{}; }
};

/// Undecided locks of another transaction stand in the way, and did so while the range waited (K1): ask its anchor.
struct Locked {
  Attempt attempt;
  Bytes anchor;
  std::vector<Bytes> keys;  // of that attempt, as far as they were met; at least one

  bool operator==(const Locked&) const = default;
  static constexpr auto fields() { return FieldList<&Locked::attempt, &Locked::anchor, &Locked::keys>{}; }
};

/// FREEZE (M1): nothing changes the range any more but UNFREEZE, so that it can become part of its left neighbour.
struct Freeze {
  RangeId left;
  Epoch left_epoch;
  Bytes left_key;  // that the left neighbour begins at

  bool operator==(const Freeze&) const = default;
  static constexpr auto fields() { return FieldList<&Freeze::left, &Freeze::left_epoch, &Freeze::left_key>{}; }
};

/// FREEZE as it was applied.
struct Frozen {
  Freeze by;
  LogIndex index;  // of its entry
  Term term;

  bool operator==(const Frozen&) const = default;
  static constexpr auto fields() { return FieldList<&Frozen::by, &Frozen::index, &Frozen::term>{}; }
};

/// COMMIT (M2): the right neighbour, of which every replica holds FREEZE durably, becomes part of the range.
struct Absorb {
  RangeId right;
  Epoch right_epoch;
  LogIndex frozen_at;
  Term frozen_term;

  bool operator==(const Absorb&) const = default;
  static constexpr auto fields() {
    return FieldList<&Absorb::right, &Absorb::right_epoch, &Absorb::frozen_at, &Absorb::frozen_term>{};
  }
};

/// M3: raises the split version, so that a COMMIT on its way is void.
struct Fence {
  bool operator==(const Fence&) const = default;
  static constexpr auto fields() { return FieldList<>{}; }
};

/// UNFREEZE (M3): raises the split version, so that a FREEZE on its way is void too.
struct Unfreeze {
  RangeDescriptor left;  // the answer to the Fence at the key that the left neighbour begins at

  bool operator==(const Unfreeze&) const = default;
  static constexpr auto fields() { return FieldList<&Unfreeze::left>{}; }
};

/// One step of a merge, or of its undoing, for the range that begins at `key`. SplitReply; conflict: the range is not of that
/// epoch any more.
struct MergeRequest {
  Bytes key;
  Epoch epoch;  // that the step was thought out for; of no matter to Fence
  std::variant<Freeze, Absorb, Fence, Unfreeze> step;

  bool operator==(const MergeRequest&) const = default;
  static constexpr auto fields() { return FieldList<&MergeRequest::key, &MergeRequest::epoch, &MergeRequest::step>{}; }
};

/// Splits the range at `key`: what is at and above it becomes range `right`, an id that was never used before. conflict: the range
/// is not of that epoch any more.
struct SplitRequest {
  Bytes key;
  RangeId right;
  std::optional<Epoch> epoch{};  // that it was thought out for (U15); nullopt: it is wanted all the same

  bool operator==(const SplitRequest&) const = default;
  static constexpr auto fields() { return FieldList<&SplitRequest::key, &SplitRequest::right, &SplitRequest::epoch>{}; }
};

/// The range that begins at the key: the right half, or one that began there before (any other id). After a step of a merge:
/// the range as it is now.
struct SplitReply {
  RangeDescriptor range;

  bool operator==(const SplitReply&) const = default;
  static constexpr auto fields() { return FieldList<&SplitReply::range>{}; }
};

/// One step of a change of the range's replicas (N1). Learners come and go at once; voters by a joint configuration, which
/// the leader leaves by itself: until its descriptor says so, the next step is refused. ChangeReplicasReply.
struct ChangeReplicasRequest {
  RangeId range;
  Bytes start;        // of the range
  uint64_t conf = 0;  // the conf version that the step was thought out for: of two drivers one is refused
  std::vector<ReplicaInfo> add{};     // learners, by store and node: the range numbers them
  std::vector<ReplicaId> promote{};   // learners that become voters, once they are near
  std::vector<ReplicaId> remove{};

  bool operator==(const ChangeReplicasRequest&) const = default;
  static constexpr auto fields() {
    return FieldList<&ChangeReplicasRequest::range, &ChangeReplicasRequest::start, &ChangeReplicasRequest::conf,
                     &ChangeReplicasRequest::add, &ChangeReplicasRequest::promote, &ChangeReplicasRequest::remove>{};
  }
};

/// The range once the step is applied.
struct ChangeReplicasReply {
  RangeDescriptor range;

  bool operator==(const ChangeReplicasReply&) const = default;
  static constexpr auto fields() { return FieldList<&ChangeReplicasReply::range>{}; }
};

/// Hands leadership to that voter: Done once it was asked to take over. conflict: the range is not of that epoch any more.
struct LeadRequest {
  RangeId range;
  Bytes start;  // of the range
  ReplicaId replica;
  std::optional<Epoch> epoch{};  // as SplitRequest's

  bool operator==(const LeadRequest&) const = default;
  static constexpr auto fields() {
    return FieldList<&LeadRequest::range, &LeadRequest::start, &LeadRequest::replica, &LeadRequest::epoch>{};
  }
};

/// Whether all replicas may be read at fresh timestamps, by promises so far ahead (E1). Done. conflict: as LeadRequest.
struct AheadRequest {
  RangeId range;
  Bytes start;              // of the range
  uint32_t ahead_ms = 0;    // zero: only the leader tells the present
  std::optional<Epoch> epoch{};

  bool operator==(const AheadRequest&) const = default;
  static constexpr auto fields() {
    return FieldList<&AheadRequest::range, &AheadRequest::start, &AheadRequest::ahead_ms, &AheadRequest::epoch>{};
  }
};

using RangeRequestBody =
    std::variant<ReadRequest, CommitRequest, SettleRequest, PrepareRequest, ValidateRequest, DecideRequest, RecoverRequest,
                 QueryLocksRequest, ResolveRequest, ForgetRequest, SplitRequest, LeaveRequest, FindLocksRequest,
                 ChangeReplicasRequest, LeadRequest,
                 MergeRequest, AheadRequest, KeepRequest, ListLocksRequest>;

struct RangeRequest {
  Epoch epoch;  // as the sender knows the range; conf is not compared by data requests (D2)
  RangeRequestBody body;

  bool operator==(const RangeRequest&) const = default;
  static constexpr auto fields() { return FieldList<&RangeRequest::epoch, &RangeRequest::body>{}; }
};

/// Ask elsewhere, or with a newer descriptor: nothing was done, unless `in_doubt`.
struct Redirect {
  std::vector<RangeDescriptor> descriptors;  // the replica's, then what its store knows beside it; may be empty
  ReplicaId leader;                          // of the first descriptor; zero: unknown
  /// The commit was proposed before leadership was lost: repeat the identical request, or settle the attempt.
  /// Until one of the two is answered, its outcome is unknown.
  bool in_doubt = false;

  bool operator==(const Redirect&) const = default;
  static constexpr auto fields() { return FieldList<&Redirect::descriptors, &Redirect::leader, &Redirect::in_doubt>{}; }
};

/// Others have locked the key, and did so for as long as the request could wait: it is to be sent again, and its place is kept (K11). Of a
/// commit: nothing was done.
struct GiveWay {
  std::vector<Timestamp> blockers{};  // who has locked it; of an older node none
  std::vector<Waiting> waits{};       // what these have said of theirs
  Bytes key{};

  bool operator==(const GiveWay&) const = default;
  static constexpr auto fields() { return FieldList<&GiveWay::blockers, &GiveWay::waits, &GiveWay::key>{}; }
};

/// The replica cannot answer a read of the past: ask another one, the leader last. Only who may ask any is told so (F13).
struct Behind {
  enum class Why : uint8_t {
    not_closed = 1,  // its closed timestamp has yet to get there
    locked = 2,      // a lock may commit at or below read_ts, or has
    unfit = 3,       // it lacks rows, is damaged, or its store has no lease (D5)
  };
  Why why = Why::not_closed;
  Timestamp closed;  // as far as it can read

  bool operator==(const Behind&) const = default;
  static constexpr auto fields() { return FieldList<&Behind::why, &Behind::closed>{}; }
};

using RangeReply = std::variant<Error, Redirect, ReadReply, CommitReply, SettleReply, PrepareReply, RecoverReply, QueryLocksReply, Done,
                                Locked, SplitReply, FindLocksReply, ChangeReplicasReply, GiveWay, Behind, ListLocksReply, UnprovenLock,
                                BoundReply>;

}  // namespace ddb::proto
