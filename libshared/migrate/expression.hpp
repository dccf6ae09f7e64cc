// Rewrites expressions over a row in terms of the source row from which it is computed.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "migrate/files.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::migrate {

/// What an expression may come to, NULL aside: as much as it takes to know what a column makes of it.
enum class Gives : uint8_t {
  nothing,  // NULL alone
  text,
  integer,
  number,  // integer or real
  kept,    // what a column of a number's type holds, and such a column keeps as it is
  anything,
};
Gives either(Gives a, Gives b);

/// What stands in a column, made of a row of the table that the rows come from.
struct Cell {
  std::string text;                                   // SQL, its columns by their names there
  std::vector<uint32_t> reads;                        // ids there, ascending; rowid_column for the rowid
  std::optional<uint32_t> same;                       // it is that column's value, as it is
  sql::Affinity affinity = sql::Affinity::blob;       // of that column
  sql::Collation collation = sql::Collation::binary;  // of that column
  bool binary = true;                                 // no column that it reads has another collation
  Gives gives = Gives::anything;
  bool told = false;  // by an UPDATE or a SELECT: it is not just the column's DEFAULT
  Place place;        // of the statement that made it
};

/// A column that no statement has touched.
Cell unchanged(const sql::Column& column);

/// What an expression reads.
struct Source {
  const sql::Table* table = nullptr;                 // as it is now
  std::function<const Cell*(uint32_t column)> cell;  // nullptr: a generated column
  std::string_view now;                              // what 'now' is
};

/// The expression in `span` with each column given way to what it is made of. Errors without a place: refused, where what a
/// column makes of its value in between could not be said.
Result<Cell> compose(const sql::ParsedStatement& s, sql::TokenSpan span, const Source& source);

/// CASE WHEN condition THEN value ELSE otherwise END
Cell chosen(const Cell& condition, const Cell& value, const Cell& otherwise);

/// The first word in `span` that begins a query; span.last: it reads this row alone.
size_t find_query(const sql::ParsedStatement& s, sql::TokenSpan span);

/// Both say the same, but for white space, comments, capitals of words, and quotes of names.
bool same_text(std::string_view a, std::string_view b);

/// Columns by their ids, all else by its words: to compare what two tables say of their columns. `column`: zero for what is none.
std::string normal_text(const sql::ParsedStatement& s, sql::TokenSpan span,
                        const std::function<uint32_t(const std::string& name)>& column);

}  // namespace ddb::migrate
