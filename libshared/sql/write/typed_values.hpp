// Converts the values that statements give to a typed table (../schema_text/typed_table.hpp):
//
//   UPDATE visit SET at = ?1    -->    UPDATE visit SET at = pg_typed(?1, 'timestamptz', 'at')
//
// PostgreSQL's clients compare stored values as they are, so they would not find one in another spelling. The conversion is a part of
// the statement, because keys, CHECKs, triggers and RETURNING must all see its result. The call is never stored.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "sql/row/column_types.hpp"
#include "sql/tree/statement_writer.hpp"

struct sqlite3;
struct sqlite3_context;
struct sqlite3_value;

namespace ddb::sql {

constexpr std::string_view typed_function = "pg_typed";

/// The expression with the column's conversion, if its table is typed.
std::string typed_value(const Table& table, const Column& column, const std::string& value);
/// An INSERT or UPDATE of `table` that converts its values; nullptr: it has none to convert. Parameters keep their order.
StatementPtr with_typed_values(const ParsedStatement& s, const DmlHead& change, const Table& table);
/// The same for each statement of a CREATE TRIGGER.
StatementPtr with_typed_body(const ParsedStatement& trigger, const Schema& schema);
/// Whether a statement may read a stored table that is not typed, also through views.
bool reads_untyped(const ParsedStatement& s, const Schema& schema);

/// pg_typed(value, type, column) on one connection. Not thread-safe.
class TypedFunction {
 public:
  /// The connection owns the result.
  static TypedFunction& add_to(sqlite3* db);

  /// Has enumerations and composite types looked up in this schema, which it borrows.
  void use_schema(const Schema& schema);

 private:
  void call(sqlite3_context* context, sqlite3_value** arguments);

  const Schema* schema_ = nullptr;
  std::map<std::string, Conversion, std::less<>> conversions_;  // by type
};

}  // namespace ddb::sql
