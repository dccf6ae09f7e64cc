// EXCLUDE: no two rows may be related by all of its operators, as two bookings of one room whose times overlap. It is an index like any other,
// with a mark that has the operator of each key, its place in the constraint, and the type of a range (row/ranges.hpp):
//
//   CREATE INDEX i ON booking(room, during /* excludes: 1 '=', 0 '&&' tstzrange */) WHERE NOT cancelled
//
// Keys with = come first, so the index finds the rows that a new one is compared with. deferred_unique.hpp says when they are.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "sql/parse/schema.hpp"
#include "sql/row/rows.hpp"

struct sqlite3;

namespace ddb::sql {

struct Exclusion {
  struct Key {
    size_t place = 0;        // as the constraint was declared, from 0
    std::string symbol;      // =, <>, && or -|-
    std::string range = {};  // empty: SQLite compares the values
    std::string expression = {};
  };
  std::vector<Key> keys = {};  // in the order of the index
  bool deferrable = false;
  bool deferred = false;  // unless the transaction asks otherwise
  std::string where = {};

  /// Of CREATE INDEX; nullopt: it has no such mark.
  static std::optional<Exclusion> of(std::string_view create);
  /// The comment with a space before it. Expressions and WHERE are the index's own.
  std::string mark() const;

  /// Returns a row if two rows of the table conflict. Its time grows with the square of those that have the same keys with =.
  std::string conflicts_query(std::string_view table) const;
  /// The columns that it reads and those that tell rows apart: ids, or rowid_column.
  std::vector<uint32_t> columns(const Table& table) const;
  /// What tells a row apart from all others.
  static std::vector<ValueView> identity(const Table& table, const RowView& row);
  /// The keys of the row with this identity and then those of one that conflicts with it. Empty: there is no such row, or no conflict.
  Result<std::vector<Value>> conflict(sqlite3* db, const Table& table, std::span<const Value> identity) const;
};

}  // namespace ddb::sql
