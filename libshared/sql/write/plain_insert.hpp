// An INSERT of rows that consist of parameters, as COPY, dumps and INSERT ... SELECT become:
//
//   INSERT INTO t [(columns)] VALUES (?, ?), (?, ?), ...
//
// Its rows go to the write buffer without the stage, by the rules of statements by key (BK1, BK2). It ends at the first row whose
// unique key the transaction has written before, as in SQLite; the stage sees only those of its own run.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/row/column_types.hpp"
#include "sql/row/rows.hpp"

namespace ddb::sql {

/// Borrows its table. `values` are those of whole rows, one after the other.
class PlainInsert {
 public:
  /// Of a statement that SQLite has prepared. nullopt: it has another form, needs a default, or its table needs the stage.
  static std::optional<PlainInsert> of(const ParsedStatement& s, const Table& table, const Schema& schema);

  const Table& table() const { return *table_; }
  /// Values of one row.
  size_t width() const { return positions_.size(); }
  /// Has converted() apply the types of the columns (typed_values.hpp). Borrows the schema.
  void use_types(const Schema& schema);
  bool has_types() const { return !conversions_.empty(); }
  /// nullopt: a type refuses a value, which the ordinary path reports.
  std::optional<std::vector<Value>> converted(std::span<const ValueView> values) const;
  /// BK2: a stage would take all of them as they are.
  bool takes(std::span<const ValueView> values) const;
  /// Puts those of one row in their places among the table's columns.
  void spread(std::span<const ValueView> values, std::span<ValueView> row) const;

 private:
  explicit PlainInsert(const Table& table) : table_{&table} {}

  const Table* table_;
  std::vector<size_t> positions_;        // of the column of each value
  std::vector<Conversion> conversions_;  // for each value of a row, or none
};

}  // namespace ddb::sql
