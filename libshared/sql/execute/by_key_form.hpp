// Recognizes the statements that by_key.hpp lists, and says what they read and write.
#pragma once

#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/row/query.hpp"
#include "sql/tree/replacements.hpp"

namespace ddb::sql {

class OneRowTable;
class Stages;

/// Borrows its table.
struct ByKeyForm {
  struct Operand {
    size_t parameter = 0;  // from 1; zero: the literal
    Value literal{};

    ValueView in(std::span<const ValueView> parameters) const {
      return parameter > 0 ? parameters[parameter - 1] : codec::to_view(literal);
    }
  };

  /// Where the expressions of a change are prepared.
  struct Site {
    sqlite3* db;
    Stages& stages;
    const Replacements& changes;  // of the ordinary statement: they number the parameters, and avoid SQLite's bugs
  };

  /// Both of a statement that SQLite has prepared, and that names no temporary object. nullopt: it needs the ordinary path.
  static std::optional<ByKeyForm> of_query(const ParsedStatement& s, const Schema& schema);
  static std::optional<ByKeyForm> of_change(const ParsedStatement& s, const Schema& schema, const Site& site);

  const Table& table;
  std::vector<Operand> key = {};  // in the order of Table::key_columns()
  std::optional<Operand> limit = {};
  std::vector<size_t> results = {};           // positions of columns, as in the next two
  std::vector<size_t> assigned = {};          // in the order in which SQLite evaluates them
  std::vector<size_t> read = {};              // by the expressions, as parameters after the statement's own
  std::shared_ptr<OneRowTable> one_row = {};  // if one of these queries reads it
  Query expressions = {};                     // SELECT of one for each of `assigned`
  Query checks = {};                          // of the new row, if CHECKs apply: 1 if all hold, else 0
  Query returning = {};                       // in place of `results`, if one is computed
};

}  // namespace ddb::sql
