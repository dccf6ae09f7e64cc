// What backups and copies of databases save of the metadata (J11), at one moment after another.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "backup/meta_mirror.hpp"
#include "backup/number_mirror.hpp"

namespace ddb::backup {

/// Puts and deletions of single keys, sorted by key. A key that has changed and changed back is among them, and a deleted key may
/// never have been saved.
struct MetadataChanges {
  std::vector<env::MetaOp> definitions;
  std::vector<env::MetaOp> numbers;
};

/// Reads all saved keys once, and afterwards only their changes. Belongs to the connection's job.
class SavedMirror {
 public:
  /// `database`: the number of the only database to read, with its placement rules; nullopt: the whole cluster.
  explicit SavedMirror(Connection& connection, std::optional<uint64_t> database = std::nullopt);

  /// Moves to a fresh moment, which all calls below describe. Sleeps for `scan_delay` before it scans at that moment.
  /// Errors: of env::Meta and of scans; it can be called again after any.
  Result<Moment> advance(Duration scan_delay = {});

  /// For Head::definitions, with the exact user_version and application_id (J20).
  Metadata definitions() const;
  /// For Head::numbers: the counters of rowids and sequences.
  Metadata numbers() const;
  /// The cluster's metadata at the moment, read-only and without requests: the saved keys, and those under env::dropped_prefix.
  env::Meta& view() { return mirror_; }

  /// What has changed since the moment of the last mark_saved(); before the first, all keys.
  MetadataChanges changes() const;
  /// Fills in the journal (J17, J20) of an increment that ends at the moment. Needs `head.from`, `head.to` and `head.revision`.
  /// `seen`: the revision of the moment at `head.from`; zero: unknown. Errors: of env::Meta and of scans.
  Result<void> add_journal(Head& head, Revision seen);
  /// Makes the moment the base of changes().
  void mark_saved() { changed_.clear(); }

 private:
  Result<std::vector<sql::JournalRecord>> read_journal(const Head& head, Revision seen);

  Connection& connection_;
  MetaMirror mirror_;
  NumberMirror exact_;
  Revision recovered_;       // of the last moment
  uint64_t leadership_ = 0;  // the same
  std::set<Bytes> changed_;  // since mark_saved()
};

}  // namespace ddb::backup
