// PRAGMA user_version and application_id in backups (J20). A backup has them as metadata, where the cluster only has late copies.
#pragma once

#include <map>

#include "backup/moment.hpp"
#include "sql/numbering/database_numbers.hpp"

namespace ddb::backup {

/// For one segment. Errors: of env::Meta and of scans, and bad_data.
class ExactNumbers {
 public:
  /// Within take_moment(), after `definitions` were read.
  Result<void> read_bases(env::Meta& meta, env::Kv& kv, const SchemaVersions& databases, const Metadata& definitions);
  /// Puts the commits of an increment into its journal, in place of the copies. False: there are none.
  static Result<bool> correct_journal(Connection& connection, Head& head);
  /// Gives the definitions the numbers that count at `at`.
  Result<void> correct(Connection& connection, Timestamp at, Metadata& definitions) const;

 private:
  std::map<Bytes, sql::DatabaseNumbers::Based> bases_;  // of all numbers of all databases, by metadata key
};

}  // namespace ddb::backup
