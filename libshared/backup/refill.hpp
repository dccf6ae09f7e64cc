// Inserts the missing rows of existing tables from a backup, to undo a DELETE or TRUNCATE (J19).
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "backup/archive.hpp"
#include "backup/connection.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::backup {

/// A table as it was saved, and as it is in the cluster.
using TablePair = std::pair<sql::Table, sql::Table>;

/// refused: the present table cannot take the saved one's rows as they are.
Result<void> check_refill(const TablePair& tables);

/// The other tables that have a key with ON DELETE SET NULL or SET DEFAULT to one of `named`.
/// `has_same_ids`: `present` is a later version of `saved`.
std::vector<TablePair> referrers_of(const sql::Schema& named, const sql::Schema& saved, const sql::Schema& present,
                                    bool has_same_ids);

struct RefillJob {
  uint64_t database = 0;  // the cluster's number of it
  std::vector<TablePair> tables;
  std::map<uint64_t, std::vector<std::string>> wanted_rows;  // as FittedObjects's
  /// Runs first in the transaction, and may define what the rows need.
  std::function<Result<void>(sql::Session&)> prepare;
  /// Is told about how many bytes the commit is going to add.
  std::function<void(uint64_t bytes)> before_commit;
  /// J43. A newer row with the key of a saved one is refused if that key is a drawn number, and otherwise reported.
  bool exact = false;
  /// These get no rows, but the values that ON DELETE SET NULL or SET DEFAULT has overwritten return with their parents.
  std::vector<TablePair> referrers{};
  std::vector<std::string> new_tables{};  // that the same restore has just created
};

struct Refilled {
  uint64_t rows = 0;
  std::vector<std::string> lacks{};  // of an exact job: the references that have not returned, in words
};

/// Inserts, in one transaction, each row of the moment `at` whose key its table does not have. No other row changes
/// but those of referrers, and no trigger fires. The rows wait in temporary tables.
/// Errors: those of the archive and of the cluster; those of constraints.
Result<Refilled> refill(Connection& connection, Archive& archive, Timestamp at, const RefillJob& job);

}  // namespace ddb::backup
