#include "sql/execute/draft_indexes.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>

#include "sql/parse/sql_error.hpp"
#include "sql/read/statement_snapshot.hpp"
#include "sql/row/index_entries.hpp"
#include "sql/write/own_index.hpp"

namespace ddb::sql {

namespace {

/// Finds two rows that a unique index forbids.
std::string duplicates_query(const Table& table, const Index& index) {
  std::string columns;
  std::string where = index.where.empty() ? "1" : "(" + index.where + ")";
  for (const KeyColumn& part : index.columns) {
    const Column* const column = table.column(part.column);
    const std::string value = column != nullptr         ? quote_name(column->name)
                              : part.expression.empty() ? "rowid"
                                                        : "(" + part.expression + ")";
    columns += fmt::format("{}{}{}", columns.empty() ? "" : ", ", value, collate_clause(part));
    where += " AND " + value + " IS NOT NULL";
  }
  return fmt::format("SELECT 1 FROM main.{} WHERE {} GROUP BY {} HAVING count(*) > 1 LIMIT 1", quote_name(table.name), where,
                     columns);
}

}  // namespace

SqlResult<void> DraftIndexes::add_new(const Schema& before) {
  const Schema& schema = *work_.schema();
  for (const auto& [id, was] : before.tables) {
    const auto is = schema.tables.find(id);
    if (is == schema.tables.end()) continue;
    for (const Index& index : is->second.indexes) {
      if (was.index(index.id) != nullptr || !index.has_entries()) continue;
      if (txn_.has_created(id)) {
        if (auto filled = fill_own_index(txn_.kv(), *txn_, is->second, index); !filled) return errors_.of_store(filled.error());
      } else if (index.unique) {
        txn_.validate_all_reads();
        if (auto unique = check_no_duplicates(is->second, index); !unique) return unique;
      }
    }
  }
  return {};
}

SqlResult<void> DraftIndexes::check_no_duplicates(const Table& table, const Index& index) {
  const auto query = Query::prepare(work_.db(), duplicates_query(table, index));
  if (!query) return std::unexpected(to_sql_error(query.error()));
  const int rc = query->step();
  query->reset();
  work_.tables().end_statement();
  if (rc == SQLITE_DONE) return {};
  if (rc != SQLITE_ROW) return errors_.of_step();
  return refuse(duplicate_key_error(key_facts(table, &index), "two rows have the same values"));
}

bool DraftIndexes::is_unfilled(const Table& table, const Index& index) const {
  const Schema& base = txn_.draft()->base();
  const auto was = base.tables.find(table.id);
  return index.unique && was != base.tables.end() && was->second.index(index.id) == nullptr;
}

SqlResult<void> DraftIndexes::check_unfilled() {
  if (!txn_.has_written_since_draft()) return {};
  for (const auto& [id, table] : work_.schema()->tables)
    for (const Index& index : table.indexes)
      if (auto unique = is_unfilled(table, index) ? check_no_duplicates(table, index) : SqlResult<void>{}; !unique) return unique;
  return {};
}

SqlResult<void> DraftIndexes::page_in_for_conflicts(uint64_t id) {
  if (txn_.draft() == nullptr || !work_.schema()->tables.contains(id)) return {};
  const Table& table = work_.schema()->tables.at(id);
  if (std::ranges::none_of(table.indexes, [&](const Index& index) { return is_unfilled(table, index); })) return {};
  const char* const verb = work_.temporary().owns({}, table.name) ? "DELETE FROM main." : "DELETE FROM ";
  const auto all = preparer_.plan(verb + quote_name(table.name));
  if (!all) return std::unexpected(all.error());
  work_.stages().set_pass(Stages::Pass::paging);
  const SnapshotReads present{work_.tables(), nullptr};
  return stepper_.finish((*all)->search()->load);
}

}  // namespace ddb::sql
