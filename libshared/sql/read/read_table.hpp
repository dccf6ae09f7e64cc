// SELECT over the key space: one read-only virtual table per user table, and one for sqlite_schema.
//
// Each table is an eponymous-only module of its own name: it answers to `t` and `main.t`, in views and triggers too.
// Besides the user's columns it has hidden ones, whose names only this process knows (parse/hidden_names.hpp):
//   "$key"  BLOB, the row's key         so that UPDATE and DELETE can collect what they must page in:
//   "$row"  BLOB, the row's value       SELECT "$key", "$row" FROM t WHERE ...; decode_row() does the rest
// The schema's own table is "$schema" (type, name, tbl_name, rootpage, sql): a name cannot be taken from SQLite, so the
// rewriter puts "$schema" where a statement says sqlite_schema or sqlite_master.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "base/result.hpp"
#include "sql/condition/constraint.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/mechanisms.hpp"
#include "sql/row/reader.hpp"

struct sqlite3;

namespace ddb::sql {

class KeyQueries;
struct PlanHints;
struct ReadPlan;
struct RouteLog;
struct FirstRead;
struct TotalsRead;
using HiddenNames = std::function<std::shared_ptr<const std::set<std::string>>()>;

/// The read tables of one SQLite connection. Not thread-safe; must outlive the connection's statements, and
/// be destroyed before the connection is closed or after all of its statements are finalized.
class ReadTables {
 public:
  /// `hidden`: names, in lower case, of what "$schema" leaves out; may be empty, and give nullptr: nothing.
  explicit ReadTables(sqlite3* db, HiddenNames hidden = {});
  ~ReadTables();
  ReadTables(const ReadTables&) = delete;
  ReadTables& operator=(const ReadTables&) = delete;

  /// SQL can name the schema's tables and views from now on (declared_relations.hpp). Between statements
  /// only; statements prepared for another version must not be stepped again (SQLite would not notice).
  /// `has_temporary`: the connection may have temporary objects.
  Result<void> use_schema(std::shared_ptr<const Schema> schema, bool has_temporary = false);
  /// Call it before a statement that may prepare others within a transaction of SQLite's, where no view can be created.
  Result<void> create_all_views();
  /// As SessionOptions::provide_table. Before the first schema.
  void provide_by(std::function<void(sqlite3*, const std::string&)> provide);
  /// Somebody else drops the views of the schema in use.
  void forget_views();
  /// Frees all tables. No statement that is prepared may run again, and use_schema() must follow.
  void forget_tables();
  struct Counts {
    size_t tables = 0;  // that were read since forget_tables()
    size_t views = 0;
  };
  Counts counts() const;
  const std::shared_ptr<const Schema>& schema() const;

  /// What reads see from now on; nullptr: reading fails. Borrowed. Between statements only, when no cursor is open.
  /// `as_of`: the past time that it reads at, if it does.
  void use_reader(Reader* reader, Timestamp as_of = {});

  /// refused: the reader is of a time at which the table was not as it is now.
  Result<void> check_readable(const Table& table) const;

  /// SN1: cursors see the transaction's writes as of `snapshot`; nullptr: as of now. Returns the previous one. No cursor may be open.
  const WriteBuffer::Past* read_as_of(const WriteBuffer::Past* snapshot);

  /// Rows of this table that are read by their key are about to be changed, and locked (K5); zero: of none. Between statements only.
  void reads_for_update(uint64_t table, env::LockMode mode = env::LockMode::no_key_update);
  /// So are those of any table; none: they are not. Between statements only.
  void lock_rows(env::LockMode mode);
  env::LockMode row_locks() const;
  /// Of lock_rows(): so are rows that are found otherwise, and all of them stay as they are until the commit (P13).
  void lock_several(bool on);
  /// K25: a change reads a row together with its index entry, and does not lock it. Between statements only.
  void be_optimistic(bool on);

  /// Whether the next statement is a query, and all of its transaction. Between statements only.
  void reads_for_one_query(bool one);

  /// What statements may have, from now on: of those that are prepared, and those that run, for SQLite may prepare
  /// them anew. Until it is said they may have all.
  void expect(MisleadingForms forms);
  /// For SQL that the executor derives from the running statement: any constraint may mislead.
  void expect_any();

  /// Whether the next statement compares with columns that no read table gives: those of the row that is being changed, or of
  /// temporary tables. Between statements only.
  void expect_other_values(bool any);

  /// For what SQLite prepares until end_statement(); nullptr: none.
  void use_hints(std::shared_ptr<const PlanHints> hints);
  /// While SQLite prepares an EXPLAIN: gets each plan that it is offered, and returns a label for that. Empty: plans have their own.
  void label_plans(std::function<std::string(const Table&, const ReadPlan&)> label);
  /// Those that are on. Changed between statements only.
  Mechanisms& mechanisms();
  KeyQueries& key_queries();

  /// Sets the cursors and caches of the running statement aside, for as long as another one runs within it.
  class Suspended {
   public:
    /// `shares_loads`: the other statement reads the same snapshot, as did all earlier ones that said so.
    Suspended(ReadTables& tables, bool shares_loads);
    ~Suspended();
    Suspended(const Suspended&) = delete;
    Suspended& operator=(const Suspended&) = delete;

   private:
    struct State;
    ReadTables& tables_;
    std::unique_ptr<State> state_;
  };

  /// The statement in hand is one of many that share loaded tables, so even a single row is better read by a cursor.
  bool is_repeated() const;

  /// The user's statement is over: what was learned for it goes.
  void end_statement();

  /// The next statement asks the table that `read` names for what it wants of it, and finds no rows there; nullptr: reads
  /// are reads again. Returns the previous one.
  TotalsRead* read_totals(TotalsRead* read);
  /// Of the statement that is about to run.
  void read_first(std::optional<FirstRead> read);

  /// Is called during long work outside of SQLite, such as a sort. An error ends the statement.
  void yield_by(std::function<Result<void>()> yield);

  /// Cursors say there what they read; nullptr: nowhere. Between statements only.
  void tell(RouteLog* log);

  /// The error behind an SQLITE_ERROR or SQLITE_BUSY of a statement that read, with its code (conflict, unavailable,
  /// too_long...); nullopt: SQLite's own. Forgets it.
  std::optional<Error> take_error();

  struct Impl;

 private:
  std::unique_ptr<Impl> impl_;
};

}  // namespace ddb::sql
