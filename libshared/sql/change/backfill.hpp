// Work on stored rows that a schema change brings, in small transactions.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/result.hpp"
#include "env/kv.hpp"
#include "sql/change/backfill_checkpoint.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/row/rows.hpp"

namespace ddb::sql {

class FragmentWorkers;
struct TableStatistics;

/// Who has a say in such work. An error of either ends it.
struct WorkWatch {
  std::function<Result<void>()> guard;  // right before each commit
  /// After each, and now and then before the first one: so many rows have been read or written since; those that had to be gone through
  /// again count twice. May wait.
  std::function<Result<void>(uint64_t rows)> went_on = [](uint64_t) { return Result<void>{}; };
  BackfillCheckpoint from{};                                             // where the work begins
  std::function<void(const BackfillCheckpoint&)> save{};                 // may wait; empty: nobody will resume the work
  FragmentWorkers* workers = nullptr;                                    // that share the scan for an index; nullptr: none
  std::function<std::shared_ptr<const TableStatistics>()> statistics{};  // with these: of the table, or nullptr; may wait
};

/// Returns `from` if it has begun. Otherwise its rest ends with the last row that exists now: the writers of later rows do the
/// work themselves, and might add rows faster than a backfill reads them.
Result<BackfillCheckpoint> begin_backfill(env::Kv& kv, const Table& table, BackfillCheckpoint from);

/// Any row; nullopt: there is none.
Result<std::optional<Row>> sample_row(env::Kv& kv, const Table& table);

/// Gives every row its entry in an index in state write_only; an entry that is there already stays. `rows_per_txn`: what is read and
/// written in one transaction; where entries need no look at their rows, 16 times as many are written.
/// exists: two rows have the same values; message and hint as of unique_violation(). Others: as of Sorter.
Result<void> backfill_index(env::Kv& kv, const Schema& schema, const Table& table, const Index& index, uint32_t rows_per_txn,
                            const WorkWatch& watch);

/// The same for an index in state public: takes away the entries that no row has, first.
Result<void> mend_index(env::Kv& kv, const Schema& schema, const Table& table, const Index& index, uint32_t rows_per_txn,
                        const WorkWatch& watch);

/// Whether a row has the same key in both, so that their rows are in the same order.
bool have_same_keys(const Table& one, const Table& other);

/// What is to be there in another table for a page of rows: rows (index == nullptr) and their entries.
using WantedRows = std::function<Result<std::vector<IndexEntry>>(const std::vector<env::KeyValue>& rows)>;
/// Has that there for every row of `table`, in `target`; what is there already stays. `schema`: `target` is of it, for errors. `alike`:
/// it is one row for each, under the same key, which makes it a matter of one range at a time, and much faster. Errors as above, and those
/// of `wanted`.
Result<void> backfill_rows(env::Kv& kv, const Schema& schema, const Table& table, const Table& target, uint32_t rows_per_txn,
                           const WorkWatch& watch, const WantedRows& wanted, bool alike);

/// Gives every row its like in the table's second one, in state write_only, entries and all. Errors as above.
Result<void> backfill_second(env::Kv& kv, const Schema& schema, const Table& table, uint32_t rows_per_txn,
                             const WorkWatch& watch);

}  // namespace ddb::sql
