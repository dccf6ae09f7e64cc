// Two independent counts of each table's rows: by the nodes, and by the records of backups (J21).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "backup/format.hpp"
#include "backup/moment.hpp"

namespace ddb::backup {

/// Counts the keys that records leave in each table and index. It needs no schema, and one entry of memory for each of them.
class Tally {
 public:
  /// Counts a stored key that appears (1) or is erased (-1). Keys of no table are ignored.
  void add(BytesView key, int change);
  /// Counts rows that were there before the first record.
  void add(const RowCounts& counts);
  /// `rows_id`: sql::Table::rows. Negative if records are missing.
  int64_t rows(uint64_t table, uint64_t rows_id) const;

 private:
  std::map<std::pair<uint64_t, uint64_t>, int64_t> keys_;  // by the ids of table and index
};

/// Has the nodes count the rows of each table at `at`, as for SELECT count(*). `known`: counts that are not repeated, unless
/// their table overlaps `changed`, a result of ChangeFinder. Errors: of env::KvTxn.
Result<RowCounts> count_rows(Connection& connection, const std::vector<DatabaseSchema>& databases, Timestamp at,
                             const RowCounts& known = {}, const std::vector<env::KeySpan>& changed = {});

/// bad_data names the first table of `counts` for which the tally has another number.
Result<void> compare_rows(const std::vector<DatabaseSchema>& databases, const RowCounts& counts, const Tally& tally);

/// "item" in the main database, and "shop:item" in another.
std::string qualified_name(const DatabaseSchema& database, const sql::Table& table);

}  // namespace ddb::backup
