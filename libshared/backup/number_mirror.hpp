// PRAGMA user_version and application_id in backups (J20). A backup has them as metadata, where the cluster only has late copies.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "backup/moment.hpp"
#include "sql/numbering/database_numbers.hpp"

namespace ddb::backup {

/// Scans the numbers once, and afterwards only their changes. Errors: of scans, and bad_data.
class NumberMirror {
 public:
  /// `database`: the only one; nullopt: all.
  NumberMirror(Connection& connection, std::optional<uint64_t> database);

  /// Moves to the moment at `at`, whose metadata is `view`. `changed` has the keys that have changed there since the last call that
  /// succeeded, and gets those of numbers that have changed.
  Result<void> advance(Timestamp at, env::Meta& view, std::set<Bytes>& changed);
  /// Makes the next advance() read all numbers, because commits may have been lost (J10).
  void forget() { at_ = {}; }
  /// The encoded numbers that are set, by metadata key.
  const std::map<Bytes, Bytes>& values() const { return values_; }
  /// True if values() decides about this metadata key.
  static bool has_key(BytesView key);

  /// Puts the commits of an increment into its journal, in place of the copies.
  Result<void> correct_journal(Head& head);

 private:
  Result<void> read_commits(Timestamp at, std::set<Bytes>& changed);
  Result<void> update(uint64_t database, std::string_view name, env::Meta& view, std::set<Bytes>& changed);

  Connection& connection_;
  const env::KeySpan span_;
  Timestamp at_;                                            // of `committed_`; zero: it must be read anew
  std::map<Bytes, sql::DatabaseNumbers::Based> committed_;  // by metadata key
  std::map<Bytes, Bytes> values_;
};

/// For journal records that no revision orders. Replaying them again must do no harm.
constexpr Revision always_replayed{UINT64_MAX};

}  // namespace ddb::backup
