// Writes and reads the journal of definitions (proto/journal.hpp).
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include "env/kv.hpp"
#include "env/meta.hpp"
#include "proto/journal.hpp"

namespace ddb::sql {

/// An entry, with its place among all writes to the metadata. In backups: append fields only.
struct JournalRecord {
  Revision revision;
  proto::JournalEntry entry;
  bool with_rows = false;  // the definitions were committed together with rows, and `entry.at` is that commit's timestamp

  bool operator==(const JournalRecord&) const = default;
  static constexpr auto fields() {
    return FieldList<&JournalRecord::revision, &JournalRecord::entry, &JournalRecord::with_rows>{};
  }
};

/// The entries with timestamps from `from` on, by revision. Errors: of env::Meta.
Result<std::vector<JournalRecord>> read_journal(env::Meta& meta, Timestamp from);

/// The cluster's metadata, for programs that change definitions: it adds an entry to each transaction that does. A transaction that
/// would be too large with its entry goes without, and readers notice the gap. Not thread-safe; borrows both arguments.
class JournaledMeta final : public env::Meta {
 public:
  /// Of the entries that one process has written. Above it the oldest are removed, because the oracle holds them in memory.
  static constexpr size_t kept_bytes_max = 32 << 20;

  JournaledMeta(env::Meta& meta, env::Kv& kv) : meta_{meta}, kv_{kv} {}

  Result<env::MetaRange> range(BytesView key, BytesView end) override { return meta_.range(key, end); }
  Result<env::MetaTxnResult> txn(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops) override;
  Result<LeaseId> grant(uint64_t ttl_ms) override { return meta_.grant(ttl_ms); }
  Result<void> keep_alive(LeaseId lease) override { return meta_.keep_alive(lease); }
  Result<void> revoke(LeaseId lease) override { return meta_.revoke(lease); }
  Result<env::MetaChanges> changes(env::MetaChangesQuery query) override { return meta_.changes(std::move(query)); }
  Result<env::MetaStamp> stamp() override { return meta_.stamp(); }
  Result<env::MetaTxnResult> large_txn(std::vector<env::MetaCompare> compares, std::vector<env::MetaOp> ops) override;

  env::Kv& kv() const { return kv_; }

  /// The commit at `at` has deleted all rows of these tables, of which there is at least one. A table that is emptied
  /// again and again is noted 16 times, and then every ten seconds: its notes would slow each commit, and displace the definitions.
  Result<void> note_emptied(Timestamp at, std::vector<uint64_t> tables);

 private:
  Result<proto::JournalEntry> describe(const std::vector<env::MetaCompare>& compares, const std::vector<env::MetaOp>& ops);
  Result<void> add_ended(const env::MetaOp& op, proto::JournalEntry& entry);
  bool take_token(uint64_t table, Timestamp at);
  void append(Bytes key, Bytes entry, std::vector<env::MetaOp>& ops);

  env::Meta& meta_;
  env::Kv& kv_;
  std::deque<std::pair<Bytes, size_t>> written_;  // keys and sizes, oldest first
  size_t written_bytes_ = 0;
  std::map<uint64_t, uint64_t> full_at_ms_;  // by table: when its token bucket for notes is full again
};

}  // namespace ddb::sql
