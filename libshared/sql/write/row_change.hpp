// An INSERT, UPDATE or DELETE taken apart to run row by row (RT2): a query gives the rows, and each is written by a statement of its own.
//
//   UPDATE t SET a = f(b) WHERE c    -->    SELECT t.rowid, t.a, t.b, t.c, f(b) FROM t WHERE c
//                                           UPDATE t SET a = ?1 WHERE rowid = ?2
#pragma once

#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sql/tree/printed_statement.hpp"
#include "sql/write/program_triggers.hpp"

namespace ddb::sql {

/// It does not refer to the schema, so it outlasts a change that leaves its relation as it is. A place is an index of `columns`, or
/// their number for the rowid. Not thread-safe.
class RowChange {
 public:
  enum class Target : uint8_t { table, temporary, view };
  /// How `source` gives the rows of an UPDATE or DELETE.
  enum class Order : uint8_t {
    as_found,
    as_on_stage,
    /// The same, but all rows are found first, and the new values of each are computed only when the query is stepped to it. As on
    /// the stage, a subquery then sees the rows that are written so far, and runs once if it does not depend on the row.
    with_late_values,
  };

  /// `s` has been prepared without an error. `table`: of Target::table, whose stage exists.
  static SqlResult<RowChange> of(const ParsedStatement& s, Target target, const Table* table, sqlite3* db,
                                 Order order = Order::as_found);

  // The statements for one row. A result is valid until the next call of one of these three functions.

  /// Writes the values at these places. Its parameters are those of the original up to `parameters`, then one for each place, then
  /// those of `identity`.
  const PrintedStatement& write(Event kind, std::span<const size_t> places) const;
  /// Computes RETURNING. Its parameters are those of the original, then the row by places.
  const PrintedStatement& returning_query(std::span<const Value> row) const;
  /// Passes the new values of DO UPDATE to "$keep"(). It takes the proposed row behind the stored one.
  const PrintedStatement& update_query(std::span<const Value> rows) const;

  /// The number of values in a row of `source`, or of a conflict, before the assigned ones.
  size_t found_width() const { return identity.size() + columns.size(); }
  void drop_trees() const;

  Target target = Target::table;
  Event event = Event::insert;
  std::string relation;
  std::string alias;
  uint64_t table = 0;    // of Target::table
  uint64_t version = 0;  // the same
  std::vector<Column> columns;
  std::string rowid;                  // its name; empty: it has none
  std::vector<std::string> identity;  // the columns that find one row

  /// INSERT: the values of `given`. Otherwise identity, all columns, those values, and of a stored table the row's key and value.
  PrintedStatement source;
  std::vector<size_t> given;
  /// The same of one stored row, without the values if there is a join. Its parameters are those of the original, then those of `identity`.
  PrintedStatement source_again;
  bool repeats_rows = false;  // a join may find a row twice
  bool has_late_values = false;
  /// A query of one row: the DEFAULTs of `defaulted`.
  std::string defaults;
  std::vector<size_t> defaulted;
  /// What DO UPDATE assigns. It writes nothing, but passes the row in the way to "$keep"(), and then the new values or, with
  /// `has_late_update`, the proposed row.
  std::vector<size_t> upserted;
  /// For each assigned value. Unless it is zero, the value is NULL or an encoded row with so many values from there on, so that the
  /// query of SET (a, b) = (SELECT ...) runs once.
  std::vector<size_t> shared_by;

  /// The change without what chooses its rows. The statements for one row take their clauses from it.
  PrintedStatement form;
  std::string policy;  // " OR IGNORE"
  bool has_returning = false;
  /// RETURNING and DO UPDATE are late if they may call a function that writes. They then run between the statements (RT2), by
  /// returning_query() and update_query().
  bool has_late_returning = false;  // also of a view; write() then returns the row by places
  bool has_late_update = false;
  size_t parameters = 0;

 private:
  enum class Use : uint8_t { insert, update, erase, returning, late_update };

  /// `shape`: all that the statement depends on.
  const PrintedStatement& made_once(Use use, std::vector<size_t> shape, const auto& make) const;

  mutable std::map<std::pair<Use, std::vector<size_t>>, PrintedStatement> made_;
};

/// The columns that the UPDATE, or the DO UPDATE of the INSERT, assigns; nullptr: it does neither.
Assigned assigned_by(const ParsedStatement& s);

}  // namespace ddb::sql
