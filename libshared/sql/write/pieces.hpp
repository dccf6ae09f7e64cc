// Changes of many rows go some thousand at a time, so that the stage never holds more: where no row's change hangs on another's, and
// nobody looks at the table in between.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/rewrite/rewriter.hpp"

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

/// An INSERT from a query as two statements: one gives the rows, the other, a text of its own, takes them.
struct SplitInsert {
  std::string source;  // does not see the rows that are inserted: if it might, it reads everything before it gives the first
  std::string before;  // the row's VALUES
  std::string behind;
};
/// No trigger of the table may run between its rows. `edits`: what the source needs, as any query does. nullopt: it cannot be taken apart.
std::optional<SplitInsert> split_insert(const ParsedStatement& s, const Head& head, const Table& table, const Schema& schema,
                                        Edits& edits);

}  // namespace ddb::sql
