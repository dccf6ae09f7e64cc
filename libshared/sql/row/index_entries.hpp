// Index entries as keys and values, and what a change of a row writes.
//
// Key:   prefix(table, index), the index columns' parts, and the row key's parts unless the index is unique and
//        no NULL is among its columns.
// Value: codec/row, or empty; cell 0 is the row key's parts (BLOB) when they are not in the key, then what the parts do
//        not yield exactly, index columns first, key columns after.
// So every index column and every key column can be read from the entry alone. Token indexes differ: see token_entries.hpp.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "base/result.hpp"
#include "sql/parse/schema.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/row/counterpart.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/write_buffer.hpp"

namespace ddb::sql {

/// Whether the index's entries are stored with their rows, in the table's group. Stored keys depend on it: never change.
bool is_in_group(const Table& table, const Index& index);
Bytes index_prefix(const Table& table, const Index& index);

/// One entry that a row has in an index.
struct IndexEntry {
  const Index* index = nullptr;
  Bytes key;
  Bytes value;
  bool unique = false;  // nobody else may hold this key
};

/// The entry of an ordinary index, in place of `entry`. `values`: of the index's columns. `row`: only its key columns are read. `row_parts`: its
/// key without the prefix. too_long names the index.
Result<void> make_entry(const Table& table, const Index& index, std::span<const ValueView> values, const RowView& row, BytesView row_parts,
                        IndexEntry& entry);

/// What an entry says.
struct EntryReader {
  std::vector<Value> index_values;  // in order of Index::columns
  std::vector<Value> key_values;    // in order of Table::key_columns()
  Bytes row_parts;                  // the row's key without its prefix

  /// bad_data names table and index.
  static Result<EntryReader> open(const Table& table, const Index& index, BytesView key, BytesView value);
};

/// The key of the row that an entry belongs to. bad_data names table and index.
Result<Bytes> row_key_of_entry(const Table& table, const Index& index, BytesView entry_key, BytesView entry_value);
/// The same by the key alone; nullopt: it is no entry of an index of this schema.
std::optional<Bytes> row_key_of_entry(const Schema& schema, BytesView entry_key, BytesView entry_value);
bool is_entry_key(const Schema& schema, BytesView key);

/// As row_value(). too_long: it is above the limit of a row.
Result<Bytes> value_that_fits(const Table& table, const RowView& row, BytesView previous);

class DualWrite;

/// What is stored of a row that changes. Empty: not known, or not there.
struct StoredRow {
  BytesView value{};
  BytesView counterpart{};  // the value under RowWriter::counterpart_key()
};

/// Writes rows of one table, index entries included, into a write buffer. Borrows the table. Not thread-safe.
class RowWriter {
 public:
  /// `number`: as CounterpartMaker's, for a table whose rows are there twice.
  static Result<RowWriter> open(const Table& table, const Numbering& number = {});
  RowWriter(RowWriter&&) noexcept;
  RowWriter& operator=(RowWriter&&) noexcept;
  ~RowWriter();

  /// The entries of a row, by key; none for an index whose WHERE it fails, and any number for a token index.
  Result<std::vector<IndexEntry>> entries(const RowView& row);
  /// The keys that the row claims and that other rows may hold: its own, then those of unique entries. For paging in
  /// conflicting rows: what is found under an entry's key leads on by row_key_of_entry.
  Result<std::vector<IndexEntry>> claims(const RowView& row);  // index == nullptr: the row itself

  /// The row is believed new: its key and its unique entries' are `insert` writes.
  Result<void> insert(const RowView& row, WriteBuffer& buffer);
  /// `stored` matters where there is a Table::other.
  Result<void> erase(const RowView& row, WriteBuffer& buffer, const StoredRow& stored = {});
  /// Writes what differs. `stored`: of `before` (see row_value).
  Result<void> update(const RowView& before, const StoredRow& stored, const RowView& after, WriteBuffer& buffer);
  /// The last update() has given up the key of the row, or a unique entry.
  bool has_freed() const;
  /// Where the row has its counterpart on the other side of a migration; nullopt: it has none of its own there.
  Result<std::optional<Bytes>> counterpart_key(const RowView& row) const;

 private:
  struct Impl;
  explicit RowWriter(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

/// "t.a, t.b", or "index 'i'" where an expression has no name: as SQLite words it.
std::string shown_columns(const Table& table, const Index& index);
/// Names a key for duplicate_key_error() as SQLite does: by its columns, or by its index if it has expressions. nullptr is the primary key.
ErrorFacts key_facts(const Table& table, const Index* index);

/// "UNIQUE constraint failed: t.a, t.b", as SQLite says it, for a key that already exists (Code::exists, detail = key).
/// The key is the row's or a unique entry's; hint: the values, if they may be shown. nullopt: the key is none of this schema's.
std::optional<Error> unique_violation(const Schema& schema, BytesView key, const MayTell& may_tell = {});

}  // namespace ddb::sql
