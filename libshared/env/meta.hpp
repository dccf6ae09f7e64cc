// The metadata store as its clients see it: etcd's semantics on a flat ordered key space.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "base/bytes.hpp"
#include "base/field_list.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"

namespace ddb::env {

struct MetaEntry {
  Bytes key;
  Bytes value;
  Revision create_revision;  // when the key last came into being
  Revision mod_revision;     // when it was last written
  uint64_t version = 0;      // writes since it came into being
  LeaseId lease;             // zero: none

  bool operator==(const MetaEntry&) const = default;
  static constexpr auto fields() {
    return FieldList<&MetaEntry::key, &MetaEntry::value, &MetaEntry::create_revision, &MetaEntry::mod_revision,
                     &MetaEntry::version, &MetaEntry::lease>{};
  }
};

/// Holds when the key's mod_revision equals `mod_revision` (zero: the key does not exist).
struct MetaCompare {
  Bytes key;
  Revision mod_revision;

  bool operator==(const MetaCompare&) const = default;
  static constexpr auto fields() { return FieldList<&MetaCompare::key, &MetaCompare::mod_revision>{}; }
};

/// Put when `value` is set, else delete of [key, end) (empty end: the one key).
struct MetaOp {
  Bytes key;
  std::optional<Bytes> value;
  Bytes end;
  LeaseId lease;

  bool operator==(const MetaOp&) const = default;
  static constexpr auto fields() { return FieldList<&MetaOp::key, &MetaOp::value, &MetaOp::end, &MetaOp::lease>{}; }
};

struct MetaRange {
  Revision revision;  // of the store when the range was read
  std::vector<MetaEntry> entries;

  bool operator==(const MetaRange&) const = default;
  static constexpr auto fields() { return FieldList<&MetaRange::revision, &MetaRange::entries>{}; }
};

struct MetaTxnResult {
  bool succeeded = false;
  Revision revision;  // of the write when it succeeded, else the store's current one

  bool operator==(const MetaTxnResult&) const = default;
  static constexpr auto fields() { return FieldList<&MetaTxnResult::succeeded, &MetaTxnResult::revision>{}; }
};

/// A change as a watch reports it. Changes arrive in order of revision, none missing, none twice.
struct MetaEvent {
  bool deleted = false;
  MetaEntry entry;  // of a delete: key and mod_revision alone

  bool operator==(const MetaEvent&) const = default;
  static constexpr auto fields() { return FieldList<&MetaEvent::deleted, &MetaEvent::entry>{}; }
};

/// The keys in [key, end), or the one key if `end` is empty.
struct MetaSpan {
  Bytes key;
  Bytes end;

  static MetaSpan of_prefix(BytesView prefix) { return {Bytes{prefix}, prefix_end(prefix)}; }
  bool contains(BytesView other) const { return end.empty() ? other == key : key <= other && other < end; }
  bool operator==(const MetaSpan&) const = default;
  static constexpr auto fields() { return FieldList<&MetaSpan::key, &MetaSpan::end>{}; }
};

/// Asks for the changes of some spans in the revisions (since, through].
struct MetaChangesQuery {
  std::vector<MetaSpan> spans;
  Revision since;
  Revision through{};  // zero: the current revision

  bool operator==(const MetaChangesQuery&) const = default;
  static constexpr auto fields() {
    return FieldList<&MetaChangesQuery::spans, &MetaChangesQuery::since, &MetaChangesQuery::through>{};
  }
};

struct MetaChanges {
  Revision revision;              // the changes lead to the state at this revision
  std::vector<MetaEvent> events;  // the last event of each key, sorted by key
  uint32_t cluster_level = 0;     // UP1, for callers that store a copy

  bool operator==(const MetaChanges&) const = default;
  static constexpr auto fields() {
    return FieldList<&MetaChanges::revision, &MetaChanges::events, &MetaChanges::cluster_level>{};
  }
};

/// A fresh timestamp, and the revision that was current when the oracle assigned it (O3).
struct MetaStamp {
  Timestamp at{};
  Revision revision{};      // zero: the oracle does not tell, and the stamp is of no use
  uint64_t leadership = 0;  // changes with each election, and so after disks have returned to a snapshot
};

/// Limits of one transaction, enough to define 3000 tables: a watch event may hold several, and has to fit a frame.
constexpr size_t meta_txn_bytes_max = 4 << 20;
constexpr size_t meta_txn_ops_max = 16384;  // operations, and compares

/// The bytes that count towards meta_txn_bytes_max.
inline size_t txn_bytes(const MetaCompare& compare) { return compare.key.size(); }
inline size_t txn_bytes(const MetaOp& op) { return op.key.size() + op.end.size() + (op.value ? op.value->size() : 0); }

inline bool fits_one_txn(const std::vector<MetaCompare>& compares, const std::vector<MetaOp>& ops) {
  size_t bytes = 0;
  for (const MetaCompare& compare : compares) bytes += txn_bytes(compare);
  for (const MetaOp& op : ops) bytes += txn_bytes(op);
  return bytes <= meta_txn_bytes_max && compares.size() <= meta_txn_ops_max && ops.size() <= meta_txn_ops_max;
}

/// Calls look synchronous, as in kv.hpp. Errors: unavailable, try_again; of txn and leases also unknown_outcome.
class Meta {
 public:
  virtual ~Meta() = default;
  /// Linearizable read of [key, end); empty end: the one key.
  virtual Result<MetaRange> range(BytesView key, BytesView end) = 0;
  /// All compares hold: all ops happen at one revision. Else nothing does.
  virtual Result<MetaTxnResult> txn(std::vector<MetaCompare> compares, std::vector<MetaOp> ops) = 0;
  virtual Result<LeaseId> grant(uint64_t ttl_ms) = 0;
  virtual Result<void> keep_alive(LeaseId lease) = 0;  // not_found: it has run out
  virtual Result<void> revoke(LeaseId lease) = 0;

  /// Linearizable. too_old: read the spans anew, because the history is gone or (only without `through`) costs more than that.
  virtual Result<MetaChanges> changes(MetaChangesQuery /*query*/) { return fail(Code::too_old, "the metadata have no history"); }
  virtual Result<MetaStamp> stamp() { return MetaStamp{}; }
  /// As txn(), at any size (O4). No op may have a lease, and the keys may get later revisions than the result has.
  /// too_long: it exceeds one transaction, and the cluster is not upgraded yet.
  virtual Result<MetaTxnResult> large_txn(std::vector<MetaCompare> compares, std::vector<MetaOp> ops) {
    return txn(std::move(compares), std::move(ops));
  }
};

}  // namespace ddb::env
