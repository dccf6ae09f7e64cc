// Changes of many rows go some thousand at a time, so that the stage never holds more: where no row's change hangs on another's, and
// nobody looks at the table in between.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::sql {

class Temporary;

constexpr size_t piece_rows = 4096;
constexpr size_t piece_bytes = 2 << 20;  // a piece ends with the row that exceeds them

/// The table that a statement changes, among all that the statement may name.
struct ChangedTable {
  const Table& table;
  const Schema& schema;
  const Temporary* temporary = nullptr;  // nullptr: the statement cannot name any

  /// True if this part of the statement may read the table: by its name, or by way of a view or a full-text table.
  bool is_read_in(const ParsedStatement& s, TokenSpan part) const;
};

/// Of an UPDATE or DELETE. Its rows are chosen before the first one changes.
bool goes_in_pieces(const ParsedStatement& s, const Head& head, const ChangedTable& changed);

/// How a RowChange has the same effect as a change on the stage.
enum class RowByRowForm : uint8_t {
  none,
  values_first,  // it computes all new values before it writes a row
  values_late,   // it computes those of a row when it has written the rows before
};
/// Of a change that does not go in pieces. `has_snapshot`: its queries do not see its own rows (SN1).
RowByRowForm row_by_row_form(const ParsedStatement& s, const Head& head, const ChangedTable& changed, bool has_snapshot);

/// Whether the change has a query that runs between its rows, and may read its table or what its triggers write.
bool may_see_own_rows(const ParsedStatement& s, const Head& head, const ChangedTable& changed);

/// Whether the WHERE of an UPDATE or DELETE may be false on the stage for a row that it has loaded, so that it must run only once. Its
/// queries may see the first changes there, and SQLite before 3.49.2 loses rows of (a, b) IN in a unique index.
bool may_choose_otherwise(const ParsedStatement& s, const DmlHead& change, const ChangedTable& changed, bool has_snapshot);

/// An INSERT from a query may run as two statements, if no trigger of the table runs between its rows. This one gives the rows, and does not see
/// those that are inserted: if it might, it reads everything first. `changes`: what any query needs. nullopt: it cannot be taken apart.
std::optional<Subtree> separate_source(const ParsedStatement& s, const Table& table, const Schema& schema,
                                       const Replacements& changes);
/// The other one takes a row as its parameters.
StatementPtr insert_of_one_row(const ParsedStatement& s, size_t columns);

}  // namespace ddb::sql
