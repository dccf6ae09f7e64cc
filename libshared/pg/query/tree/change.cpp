#include "pg/query/tree/change.hpp"

#include <utility>

#include "sql/bind/effects.hpp"

namespace ddb::pg::queries {

std::vector<Value> key_values(const sql::Table& table, const std::vector<sql::KeyColumn>& key, const SourceId& source) {
  std::vector<Value> out;
  for (const sql::KeyColumn& part : key) {
    const sql::Column* const column = table.column(part.column);
    if (column == nullptr && !part.expression.empty()) out.push_back(stored_expression(part.expression));
    else out.push_back(column_value(source, column != nullptr ? column->name : "_rowid_", {.type = dynamic}));
  }
  return out;
}

Value stored_expression(std::string sql, Kind kind) {
  const sql::ParsedStatement parsed = sql::parse_statement(sql);
  const sql::StatementEffects found = sql::effects_of(parsed, parsed.all());
  Effects own{.volatility = found.volatility, .size = static_cast<uint32_t>(sql.size())};
  if (found.calls_volatile_routine) own |= Trait::volatile_call;
  return {.op = Op::stored, .kind = std::move(kind), .literal = std::move(sql), .own = own, .effects = own};
}

}  // namespace ddb::pg::queries
