// The net schema change of migrations, independent of the statements in their files.
//
// SQLite in memory has the schema and no rows. The files run there, and each table remembers what its rows and columns are made
// of, by ALTER TABLE, UPDATE, or the rebuild that tools write (a new table, INSERT ... SELECT, DROP, RENAME). What is there
// before and after is compared by that, so a rebuild comes out as what it changes. No clock, no file: the same input gives the
// same difference.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "migrate/files.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::migrate {

/// What a change asks of the rows that are there; the dearest last.
enum class Work : uint8_t {
  share,    // nothing: both sides have the same rows
  look,     // a look at every row
  entries,  // an index entry for every row
  copy,     // the new side has rows of its own
};

enum class Object : uint8_t { table, column, constraint, index, view, trigger };
enum class Action : uint8_t { add, drop, rename, change };
/// As a plan has them: "copy", "column", "add".
const char* name_of(Work work);
const char* name_of(Object object);
const char* name_of(Action action);

/// One line of a plan.
struct Change {
  Object object = Object::table;
  Action action = Action::change;
  uint64_t table = 0;  // that it belongs to; zero: a view, or a trigger of one
  std::string name;    // person, person.last, an index; as the new side calls it, or the old one if it is dropped
  std::string detail;  // "was surname", "type TEXT, was INTEGER", "NOT NULL"; may be empty
  Work work = Work::share;
  Place place;                  // of the statement that made it so
  bool loosens = false;         // the new side takes rows that the old one does not
  bool refers = false;          // it is about a foreign key
  bool fills = false;           // the migration says what the values of an old column become
  std::string unique_key = {};  // of a unique index or constraint: "(a, b) WHERE c"
};

/// What a column has on one side that is not simply the same column's value on the other.
struct Made {
  uint32_t column = 0;          // id, on its own side
  std::string expression;       // SQL over one row of the other side, columns by their names there, without the table's
  std::vector<uint32_t> reads;  // ids of those columns, ascending; empty: a constant
  Place place;
};

/// A table that both sides have, under one id, and not alike. Columns that both have keep their ids, whatever they are called; a
/// value goes from one side to the other as the column there keeps it (its type may differ). Other columns of the new side are in
/// `up`, or have their DEFAULT; other columns of the old side are in `down`, or have their DEFAULT, or NULL.
struct TableChange {
  uint64_t table = 0;
  Work work = Work::share;  // of the dearest change
  bool tightens = false;    // the new side does not take every row of the old one, whatever else there is
  bool loosens = false;     // nor the old one every row of the new one
  bool refers = false;      // the new side has a foreign key that the old one has not, and rows with values there
  std::vector<Made> up;     // of the new side, by column
  std::vector<Made> down;   // of the old side, by column
  /// Ids of columns of the old side of which no down part tells what old clients see in rows of new ones.
  std::vector<uint32_t> untold;
  /// Those of them that allow neither a DEFAULT nor NULL: old clients could not be served.
  std::vector<uint32_t> impossible;
  /// Columns of the new side that are NOT NULL, and of which nothing says what rows have there that came before them.
  std::vector<uint32_t> lacking;
};

/// What is allowed, and hardly meant.
struct Remark {
  enum class Kind : uint8_t {
    hidden,     // IF NOT EXISTS, and what exists is another
    down_ends,  // the down part does not lead back to the schema before
  };
  Kind kind = Kind::hidden;
  std::string text;
  Place place;
};

struct Difference {
  /// Objects that were there before keep their ids, new ones have ids from `before.next_id` on. Both sides of a table share
  /// `rows`, and indexes with the same columns their ids, also where there is a copy to be made: new ids for that are the
  /// caller's to draw.
  sql::Schema after;
  std::vector<Change> changes;      // by object: tables in order of creation, then views and triggers
  std::vector<TableChange> tables;  // by id
  std::vector<std::string> seeds;   // INSERTs for the new side: rows of tables that the files create
  std::vector<Remark> remarks;

  bool empty() const { return changes.empty() && seeds.empty(); }
};

/// `now`: of the migration's start, as '2026-01-31 12:00:00.000', which is what 'now' means in expressions over rows; empty: they
/// keep 'now'. bad_data: "FILE:LINE:COLUMN: what is wrong with it", with the remedy as hint.
Result<Difference> difference(const sql::Schema& before, const std::vector<Migration>& migrations, std::string_view now = {});

/// The schema that a script makes of nothing: a dump, whose rows do not matter. bad_data: as above.
Result<sql::Schema> schema_of(const Script& script);

}  // namespace ddb::migrate
