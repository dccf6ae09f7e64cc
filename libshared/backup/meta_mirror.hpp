// A local copy of parts of the metadata, as they belong to the rows at a timestamp (J8).
//
// The oracle tells the revision of a timestamp (O3), and the changes up to it (O2). That leaves one case, in each database by itself:
//
//   revision 7: draft announced      timestamp 50: its rows and marker commit      revision 8: its definitions are published
//
// A moment at timestamp 60 and revision 7 has the rows. So the mirror reads the marker as of 60, and shows the definitions of the draft
// as if they were published. It never waits for a schema to stand still.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "backup/moment.hpp"
#include "proto/journal.hpp"

namespace ddb::backup {

/// Of the keys in its spans it keeps those that backups save, and those that tell what these mean. Not thread-safe.
class MetaMirror final : public ReadOnlyMeta {
 public:
  using Entries = std::map<Bytes, env::MetaEntry, std::less<>>;

  /// Mirrors the schema of `database` (nullopt: of each), and `more`. Borrows the cluster's `meta` and `kv`.
  MetaMirror(env::Meta& meta, env::Kv& kv, std::optional<uint64_t> database, std::vector<env::MetaSpan> more = {});

  /// Moves to a fresh moment. Errors: of env::Meta and env::KvTxn; not_found: the one database was dropped. After an error the
  /// mirror shows no moment until a call succeeds.
  Result<Moment> advance();

  Result<env::MetaRange> range(BytesView key, BytesView end) override;
  const Entries& entries() const { return entries_; }
  /// Changes whenever the cluster may have returned to a snapshot; zero: the oracle does not tell.
  uint64_t leadership() const { return leadership_; }
  /// Returns the keys that were written or deleted since the last call.
  std::set<Bytes> take_changed() { return std::exchange(changed_, {}); }
  /// The writes that the mirror shows before the oracle has them, each with its draft and without a timestamp.
  const std::vector<proto::JournalEntry>& unpublished() const { return unpublished_; }

 private:
  Result<Timestamp> catch_up();
  Result<Timestamp> catch_up_by_reading();
  Result<bool> reload();
  Result<void> recover_doubted();
  Result<void> resolve(uint64_t database, const Bytes& draft, Timestamp at);
  void set(const Bytes& key, std::optional<env::MetaEntry> entry);

  env::Meta& meta_;
  env::Kv& kv_;
  const std::optional<uint64_t> database_;
  std::vector<env::MetaSpan> spans_;  // those with heads of schemas last
  Entries entries_;
  Revision revision_;        // `entries_` has all changes up to it; zero: they must be read anew
  uint64_t leadership_ = 0;  // as env::MetaStamp's, from before they were read
  std::set<Bytes> changed_;
  std::map<uint64_t, Bytes> committing_;  // the announced drafts, by database
  std::set<uint64_t> doubted_;            // databases (N7)
  std::vector<proto::JournalEntry> unpublished_;
  std::map<Bytes, std::optional<env::MetaEntry>> hidden_;  // what the oracle has at the keys of `unpublished_`
};

}  // namespace ddb::backup
