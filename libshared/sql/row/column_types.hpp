// PostgreSQL's types as the lower rooms need them. pg/type/column_conversion.hpp implements them.
#pragma once

#include <functional>
#include <string_view>

#include "sql/parse/answer.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql {

/// Returns a value in the form that PostgreSQL's clients store for one type. NULL, and a value in that form, stay as they are.
/// Errors have the SQLSTATE class 22.
using Conversion = std::function<SqlResult<Value>(const ValueView&)>;

struct ColumnTypes {
  Conversion (*conversion_to)(std::string_view type, const Schema* schema);
  bool (*is_widening)(std::string_view from, std::string_view to);
  bool (*is_translated)(const Table& table);
};
/// For the whole process, from now on; without it nothing is converted. Borrows `types`. Any thread.
void use_column_types(const ColumnTypes& types);

/// The declaration of a column, also of an INTEGER PRIMARY KEY that has fewer than 64 bits for PostgreSQL's clients.
std::string_view type_of_column(const Table& table, const Column& column);
/// Empty if the declaration names no type of PostgreSQL. The result borrows `schema`; with nullptr, any label or record passes.
Conversion conversion_to(std::string_view type, const Schema* schema);
/// The same for a column, whether its table is typed or not; errors name the column. Empty for a generated column.
Conversion conversion_for(const Table& table, const Column& column, const Schema* schema);
/// Converts one value if the table is typed.
Result<Value> value_for(const Table& table, const Column& column, const Schema* schema, const ValueView& value);
/// Whether a column that holds `stored` would change if it were given `converted`.
bool differs(const Column& column, const ValueView& stored, const Value& converted);

/// Whether each stored value of the first declaration is one of the second.
bool is_widening(std::string_view from, std::string_view to);
/// Whether the table has a declaration that only the translation of PostgreSQL's dialect writes. This recognizes most tables that
/// were created before there were typed ones.
bool is_translated(const Table& table);

}  // namespace ddb::sql
