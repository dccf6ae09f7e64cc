// Rows of one side of a migration made into those of the other, where each side has its own (SC9 in catalog.hpp).
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "sql/row/column_types.hpp"
#include "sql/row/real_table.hpp"
#include "sql/row/row_expressions.hpp"
#include "sql/row/rows.hpp"

namespace ddb::sql {

/// The key that the counterpart of a row has in `to`: whatever makes it up is on both sides, with the same values. too_long.
Result<Bytes> counterpart_key(const Table& from, const RowView& row, const Table& to);

/// Whether either row leads to the other: a rowid that no column has must be there on both sides.
bool can_be_counterparts(const Table& a, const Table& b);

/// Of rows that have no rowid on the side that writes them: notes the one that the counterpart brings, so that later ones come after it,
/// and gives it back; nullopt: draws one that nobody has.
using Numbering = std::function<Result<int64_t>(std::optional<int64_t> brought)>;

/// Borrows both tables. Not thread-safe.
class CounterpartMaker {
 public:
  /// `upkeep` says what columns of `to` are made of. Those that it leaves out are the same column here, or else have their DEFAULT,
  /// NULL, or what their type has for nothing. `number`: numbers `to`'s rows. `schema`: as for conversion_to().
  static Result<std::unique_ptr<CounterpartMaker>> open(const Table& from, const Table& to, const Upkeep& upkeep,
                                                        Numbering number, const Schema* schema = nullptr);

  /// failed, as a rule: SQLite's word on why `to` does not take it.
  Result<Row> make(const RowView& row);
  /// After a change. `there`: the counterpart as it is, which keeps what is not made of what has changed: a client of that side may
  /// have written what cannot be said here.
  Result<Row> follow(const RowView& before, const RowView& after, const Row& there);

 private:
  /// Of a column of `to` that is not generated.
  struct Origin {
    uint32_t column = 0;  // of `from`, the same one; rowid_column: see `expression`
    const MadeColumn* made = nullptr;
    size_t expression = 0;  // in expressions_
    bool is_same = false;
    Conversion convert = {};  // for a typed table, if the value is not of the column's type already
  };

  CounterpartMaker(const Table& from, const Table& to, Numbering number) : from_{from}, to_{to}, number_{std::move(number)} {}
  Result<std::vector<Value>> values(const RowView& row);
  Result<void> check_key(const std::vector<Value>& values) const;
  Result<Row> settle(const RowView& row, const Row* there, const std::vector<Value>& values);
  bool has_changed(const Origin& origin, const RowView& before, const RowView& after) const;

  const Table& from_;
  const Table& to_;
  const Numbering number_;
  std::vector<Origin> origins_;  // by position in to_.columns
  std::unique_ptr<RowExpressions> expressions_;
  std::unique_ptr<RealTable> real_;
};

}  // namespace ddb::sql
