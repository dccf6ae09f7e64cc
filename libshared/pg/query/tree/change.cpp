#include "pg/query/tree/change.hpp"

#include <utility>

#include "sql/bind/effects.hpp"
#include "sql/condition/index_trees.hpp"

namespace ddb::pg::queries {

std::vector<Value> key_values(const sql::Table& table, const std::vector<sql::KeyColumn>& key, const SourceId& source) {
  std::vector<Value> out;
  for (const sql::KeyColumn& part : key) {
    const sql::Column* const column = table.column(part.column);
    out.push_back(column_value(source, column != nullptr ? column->name : "_rowid_", {.type = dynamic}));
  }
  return out;
}

std::vector<Value> key_values(const sql::Table& table, const sql::Index& index) {
  std::vector<Value> out = key_values(table, index.columns);
  for (size_t i = 0; i < out.size(); ++i)
    if (const sql::StatementPtr& expression = sql::trees_of(index).keys[i]) out[i] = stored_expression(expression);
  return out;
}

Value stored_expression(sql::StatementPtr expression, Kind kind) {
  const sql::StatementEffects found = sql::effects_of(*expression, expression->all());
  Effects own{.volatility = found.volatility, .size = static_cast<uint32_t>(expression->text.size())};
  if (found.calls_volatile_routine) own |= Trait::volatile_call;
  return {.op = Op::stored,
          .kind = std::move(kind),
          .literal = std::string{expression->text},
          .parsed = std::move(expression),
          .own = own,
          .effects = own};
}

}  // namespace ddb::pg::queries
