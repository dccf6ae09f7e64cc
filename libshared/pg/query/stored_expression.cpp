// Expressions in the definition of a table.
#include <fmt/format.h>

#include "pg/query/writer.hpp"

namespace ddb::pg::queries {

Value Writer::stored_expression(const Node& node, const sql::Table& table, const Purpose& purpose) {
  Source own = source_of(table, "");
  for (Column& column : own.columns) column.sql = sql_name(column.name);
  Scope scope{.sources = {std::move(own)}};
  Value value = expression(node, scope);
  if (const std::string_view part = node.unread(); !part.empty())  // TY2
    stop("0A000", fmt::format("this expression has a part that is not supported: {}", part));
  if (purpose.condition) return conversions_.condition(std::move(value));
  if (purpose.column == nullptr) return conversions_.resolved(std::move(value));
  return conversions_.stored(std::move(value), kind_of(declaration_of(table, *purpose.column), true), *purpose.column);
}

std::expected<Value, Refusal> write_expression(const Node& node, size_t size, const sql::Table& table, const Purpose& purpose,
                                               const Context& context) {
  try {
    return Writer{context, size}.stored_expression(node, table, purpose);
  } catch (Refusal& refusal) {
    return std::unexpected(std::move(refusal));
  }
}

}  // namespace ddb::pg::queries
