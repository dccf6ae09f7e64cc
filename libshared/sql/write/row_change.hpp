// An INSERT, UPDATE or DELETE taken apart to run row by row (RT2): a query gives the rows, and each is written by a statement of its own.
//
//   UPDATE t SET a = f(b) WHERE c    -->    SELECT t.rowid, t.a, t.b, t.c, f(b) FROM t WHERE c
//                                           UPDATE t SET a = ?1 WHERE rowid = ?2
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/write/program_triggers.hpp"

namespace ddb::sql {

/// Only texts, so it outlasts a change of the schema that leaves its relation as it is. A place is an index of `columns`, or their
/// number for the rowid.
struct RowChange {
  enum class Target : uint8_t { table, temporary, view };

  /// `s` has been prepared without an error. `table`: of Target::table, whose stage exists.
  static SqlResult<RowChange> of(const ParsedStatement& s, Target target, const Table* table, sqlite3* db);
  /// Makes `source` find and sort all rows of an UPDATE first, and compute the new values of each only when it is stepped to it.
  /// As on the stage, a subquery then sees the rows that are written so far, and runs once if it does not depend on the row.
  void compute_values_late(const ParsedStatement& s);

  /// Statements for one row. Their parameters are those of the original up to `parameters`, then one for each place, then those of
  /// `identity`.
  std::string insert_text(std::span<const size_t> places) const;
  std::string update_text(std::span<const size_t> places) const;
  std::string delete_text() const;
  /// Queries of `late_returning` and of `late_update`. Their parameters are those of the original, then these values: a row by places,
  /// and for the second one the proposed row behind it. The second passes the new values to "$keep"().
  std::string returning_query(std::span<const Value> row) const;
  std::string update_query(std::span<const Value> rows) const;
  /// The number of values in a row of `source`, or of a conflict, before the assigned ones.
  size_t found_width() const { return identity.size() + columns.size(); }

  Target target = Target::table;
  Event event = Event::insert;
  std::string relation = {};
  uint64_t table = 0;    // of Target::table
  uint64_t version = 0;  // the same
  std::vector<Column> columns = {};
  std::string rowid = {};                  // its name; empty: it has none
  std::vector<std::string> identity = {};  // the columns that find one row
  std::string order = {};                  // of the rows on the stage, for ORDER BY

  /// INSERT: the values of `given`. Otherwise identity, all columns, those values, and of a stored table the row's key and value.
  std::string source = {};
  std::vector<size_t> given = {};
  /// The same of one stored row, without the values if there is a join. Its parameters are those of the original, then those of `identity`.
  std::string source_again = {};
  bool repeats_rows = false;  // a join may find a row twice
  bool has_late_values = false;
  /// A query of one row: the DEFAULTs of `defaulted`.
  std::string defaults = {};
  std::vector<size_t> defaulted = {};
  /// What DO UPDATE assigns. It writes nothing, but passes the row in the way to "$keep"(), and then the new values or, if there is a
  /// `late_update`, the proposed row.
  std::vector<size_t> upserted = {};
  /// For each assigned value. Unless it is zero, the value is NULL or an encoded row with so many values from there on, so that the
  /// query of SET (a, b) = (SELECT ...) runs once.
  std::vector<size_t> shared_by = {};

  std::string with = {};
  std::string policy = {};  // " OR IGNORE"
  std::string name = {};    // with its schema and alias
  std::string upsert = {};
  std::string returning = {};
  /// What may call a function that writes runs between the statements (RT2). Then `returning` gives the row by places.
  std::string late_returning = {};  // also of a view
  std::string late_update = {};     // the new values of DO UPDATE
  std::string late_condition = {};  // its WHERE
  std::string alias = {};
  size_t parameters = 0;
};

/// The columns that the UPDATE, or the DO UPDATE of the INSERT, assigns; nullptr: it does neither.
Assigned assigned_by(const ParsedStatement& s);

/// An expression that passes the values to "$keep"(), and is false.
std::string kept_values(std::span<const std::string> values);

}  // namespace ddb::sql
