// What the read tables of one connection share: the snapshot, the open cursors, and what a statement has learned.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "sql/parse/schema.hpp"
#include "sql/read/join_window.hpp"
#include "sql/read/lookup_batcher.hpp"
#include "sql/read/read_page.hpp"
#include "sql/read/read_plan.hpp"
#include "sql/read/route.hpp"
#include "sql/read/table_cache.hpp"
#include "sql/read/totals_query.hpp"
#include "sql/row/mechanisms.hpp"
#include "sql/row/reader.hpp"
#include "sql/row/row_decoder.hpp"
#include "sql/row/row_expressions.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/tokenizer.hpp"

struct sqlite3;

namespace ddb::sql {

class JoinLookups;

/// One table as its module knows it. Plans are interned: idxNum is a place in `plans`.
struct ReadTable {
  const Table* table = nullptr;
  std::shared_ptr<const Table> owner;  // of `table`, which outlives the schema that it is from
  std::vector<KeyPath> paths;
  std::vector<Value> missing;  // by position: what rows older than the column have there
  std::vector<std::unique_ptr<const ReadPlan>> plans;
  std::map<size_t, std::unique_ptr<RowExpressions>> expressions;  // of indexes by their numbers, once they had to be computed
  RowDecoder decoder;
  StoredColumns stored;
  std::unique_ptr<Tokenizer> trigrams;  // once a pattern had to be cut

  ReadTable(std::shared_ptr<const Table> read, bool with_indexes);
  ReadTable(const ReadTable&) = delete;
  size_t intern(ReadPlan plan);
};

/// What a statement has learned about one of its nested loops. One cursor has it at a time.
struct JoinLoop {
  JoinLoop(const Table& table, const ReadPlan& plan, uint64_t number) : id{number}, batcher{table, plan} {}

  const uint64_t id;
  size_t rows = 0;  // that the last read of several pages went through
  LookupBatcher batcher;
  JoinWindow window;
  Bytes prefix;  // of the path's keys, once the window is open
};

/// The tables that a query's calls of stable functions have loaded so far. These calls all read its snapshot (RT1).
struct LoadsOfCalls {
  std::shared_ptr<const Schema> schema{};  // that has these tables
  std::map<const Table*, TableCache> caches{};
  size_t bytes = 0;
  uint64_t statements = 0;  // that the calls have run
};

/// Caches live as long as the statement: a correlated sub-query opens its cursor anew for every outer row.
struct ReadContext {
  sqlite3* db = nullptr;
  std::shared_ptr<const Schema> schema;
  std::function<std::shared_ptr<const std::set<std::string>>()> hidden;  // as ReadTables
  Reader* reader = nullptr;
  Timestamp as_of{};                            // what it reads at, when that is in the past
  const WriteBuffer::Past* snapshot = nullptr;  // of the transaction's own writes, as cursors see them; nullptr: the present
  std::optional<Error> error;
  Mechanisms mechanisms;
  std::shared_ptr<const PlanHints> hints;                                // of the statement in hand; nullptr: none
  std::function<std::string(const Table&, const ReadPlan&)> label_plan;  // see ReadTables::label_plans()
  bool one_query = false;                                                // is all of the transaction
  MisleadingForms forms{};                                               // of the statement in hand
  bool other_values = false;  // it has columns that no read table gives: of the row that it changes, of temporary tables
  uint64_t changes = 0;       // the table whose rows are read to be changed; zero: none
  env::LockMode change_mode = env::LockMode::no_key_update;  // by which these are locked (K5)
  env::LockMode locks = env::LockMode::none;                 // so are those of any table
  bool locks_several = false;                                // of those: also such as are not read by their key
  bool is_optimistic = false;                                // as ReadTables::be_optimistic()
  RouteLog* log = nullptr;                                   // of EXPLAIN ROUTE
  TotalsRead* totals = nullptr;                              // wanted of its table's rows, in place of them
  std::optional<FirstRead> first;                            // for the statement's only cursor, which takes it
  std::vector<JoinLookups*> cursors;                         // open ones, in order of opening
  bool reopens = false;                       // the statement has closed some, and goes on: a recursive one does at every step
  std::map<const Table*, TableCache> caches;  // by table, which the other side of a migration has once more
  std::map<const ReadPlan*, TableCache> subsets;  // of tables that a few outer rows search without an index
  LoadsOfCalls loads_of_calls;
  bool is_repeated = false;  // it is one of many statements that share their caller's loads_of_calls
  CacheResources cache_resources;
  KeyQueries key_queries;
  std::multimap<const ReadPlan*, std::shared_ptr<JoinLoop>> loops;
  Lookups lookups;
  uint64_t rows_dropped = 0;   // by the cursors' own checks
  uint64_t operands_read = 0;  // for the checks of BI7
  bool older_nodes = false;    // some take no selection of columns for keys
  uint64_t next_loop = 1;
  size_t connected = 0;  // tables that SQLite has connected, since they were all forgotten

  /// There is a transaction, and the table was as it is at the time that it reads.
  Result<void> check_readable(const Table& table) const;
  /// A statement with one cursor that is asked once learns nothing.
  bool learns(bool again) const { return again || reopens || cursors.size() > 1; }
  /// nullptr: it learns nothing.
  TableCache* cache(const Table& table, bool again) {
    if (!learns(again) && !is_repeated) return nullptr;
    cache_resources.in_memory = mechanisms.has(Mechanism::cache_in_memory);
    return &caches.try_emplace(&table, table, cache_resources).first->second;
  }
  /// What a column of a read table is compared with may have come from a column, whose affinity SQLite applies to both.
  bool columns_meet() const { return other_values || cursors.size() > 1; }
  void opened(JoinLookups* cursor) { cursors.push_back(cursor); }
  void closed(JoinLookups* cursor) {
    std::erase(cursors, cursor);
    reopens = true;
    if (cursors.empty()) forget_joins();
  }
  void forget_joins() {
    if (reader != nullptr) {
      for (auto& [plan, loop] : loops) loop->window.close(*reader);
      reader->drop_prefetched();
    }
    loops.clear();
  }
  void forget() {
    reopens = false;
    operands_read = 0;
    caches.clear();
    subsets.clear();
    loads_of_calls = {};
    key_queries.forget();
    cache_resources.bytes = cache_resources.work = 0;
    lookups.forget();
    forget_joins();
  }
};

/// Registers the table's module under `name`. Its ReadTable is made when a statement first reads it.
void register_read_table(ReadContext& context, const std::string& name, std::shared_ptr<const Table> table, bool with_indexes);

}  // namespace ddb::sql
