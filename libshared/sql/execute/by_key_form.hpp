// Recognizes the statements that by_key.hpp lists, and says what they read and write.
#pragma once

#include <optional>
#include <span>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/query.hpp"

namespace ddb::sql {

/// Borrows its table.
struct ByKeyForm {
  struct Operand {
    size_t parameter = 0;  // from 1; zero: the literal
    Value literal{};

    ValueView in(std::span<const ValueView> parameters) const {
      return parameter > 0 ? parameters[parameter - 1] : codec::to_view(literal);
    }
  };

  /// What a CHECK such as stock >= 0 asks of a column of numbers. Both ends are included.
  struct Bound {
    size_t position = 0;
    int64_t least = INT64_MIN;
    int64_t most = INT64_MAX;
  };

  /// Of a statement that SQLite has prepared on `db`, and that names no temporary object. nullopt: it needs the ordinary path.
  static std::optional<ByKeyForm> of(const ParsedStatement& s, const Schema& schema, sqlite3* db);

  const Table& table;
  std::vector<Operand> key = {};  // in the order of Table::key_columns()
  std::optional<Operand> limit = {};
  std::vector<size_t> results = {};   // positions of columns, as in the next two
  std::vector<size_t> assigned = {};  // in the order in which SQLite evaluates them
  std::vector<size_t> read = {};      // by the expressions, as parameters after the statement's own
  Query expressions = {};             // SELECT of one for each of `assigned`
  std::vector<Bound> bounds = {};     // of an UPDATE without effects: all that the table's CHECKs say
};

}  // namespace ddb::sql
