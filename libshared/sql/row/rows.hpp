// Rows as keys and values.
//
// Key:   prefix(table, Table::rows), the key columns' parts, and, in a declared key of a rowid table with a NULL in it, the rowid.
// Value: codec/row; cell 0 is the rowid where the key does not hold it, then one cell per column id. A cell whose exact
//        value the key yields is NULL in the value: no column is stored twice.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <vector>

#include "base/result.hpp"
#include "codec/value.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Whether the client may read the column with this id, or rowid_column: errors show its values only then. Empty: it may read all.
using MayTell = std::function<bool(const Table& table, uint32_t column)>;

using codec::Value;
using codec::ValueView;

/// A row in memory, borrowed: values in order of declaration, generated columns included.
struct RowView {
  int64_t rowid = 0;  // of tables that have one; the INTEGER PRIMARY KEY's value counts for nothing beside it
  std::span<const ValueView> values;
};

/// A row in memory, owned.
struct Row {
  int64_t rowid = 0;
  std::vector<Value> values;
};

/// Borrowed values of an owned row; they and the row must outlive any RowView over them.
std::vector<ValueView> views(const Row& row);

Bytes row_prefix(const Table& table);

/// Whether a NULL in this part of the row's key lets rows share that key, so that the rowid has to complete it.
inline bool null_needs_rowid(const Table& table, const KeyColumn& part) { return !table.group || &part != table.group->key.data(); }

/// The row's key. too_long, naming the table and the limit.
Result<Bytes> row_key(const Table& table, const RowView& row);
/// Key of the row with these values in its key columns, in order of Table::key_columns(), affinities applied.
/// Never for NULLs: more than one row may have them. too_long: no such row can exist.
Result<Bytes> row_key_of(const Table& table, std::span<const ValueView> key_values);

/// The row's value. `previous`: the stored value it replaces, empty if none; cells that a newer schema version
/// added there are kept, so an UPDATE by a gateway one version behind loses nothing; and so are those of hidden columns.
Bytes row_value(const Table& table, const RowView& row, BytesView previous = {});

/// The inverse, but for generated columns that the row is older than: those are NULL (row_decoder.hpp computes them). Other
/// columns that it is too old for have their defaults. `cells`: how many the row has. bad_data names the table.
Result<Row> decode_stored(const Table& table, BytesView key, BytesView value, uint32_t* cells = nullptr);
/// The column is generated, and a row of so many cells, in which it is NULL or not, does not say what it comes to.
inline bool lacks(const Column& column, uint32_t cells, bool is_null) {
  return column.generated != Generated::no && (column.id >= cells || (column.unsure && is_null));
}

// Pieces that index entries and read tables share.

/// Value of a column, or of the rowid.
ValueView column_value(const Table& table, const RowView& row, uint32_t column);
/// blob for expressions.
Affinity affinity_of(const Table& table, const KeyColumn& column);
/// The cells of a row's value that these columns and the rowid are read from, ascending: what codec::Selection has to keep.
std::vector<uint32_t> cells_of(const Table& table, std::span<const uint32_t> columns);
/// Appends the parts of the key columns; true when a NULL is among them.
bool append_parts(Bytes& key, std::span<const KeyColumn> columns, std::span<const ValueView> values);
/// SQLite compares this value with others as their keys compare. Not where a NUL stands in a text and case does not count: what is
/// behind it makes no difference then, but for its length.
bool sorts_as_key(const Value& value, Collation collation);
/// Whether take_key_value() gives back this very value, class and bits.
bool key_yields(const ValueView& value, const KeyColumn& column, Affinity affinity);
Result<Value> take_key_value(BytesView& key, const KeyColumn& column, Affinity affinity);
/// What rows older than the column have there; encode_missing makes Column::missing of it.
Value missing_value(const Column& column);
Bytes encode_missing(const Value& value);

}  // namespace ddb::sql
