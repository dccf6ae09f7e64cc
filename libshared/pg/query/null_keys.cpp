#include "pg/query/null_keys.hpp"

#include "sql/parse/head.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::pg::queries {

Value with_equal_nulls(Value key) {
  Value out = called("ifnull", key, key.type(), key.type() == oid::bytea ? ", 0" : ", x''");
  return key.kind.exact ? collated(std::move(out), "decimal") : out;
}

Value with_equal_nulls(const sql::Column& column) {
  Value key{.sql = sql_name(column.name), .kind = kind_of(column.type, true)};
  if (column.not_null) return key;
  key = with_equal_nulls(std::move(key));
  if (column.collation != sql::Collation::binary) return collated(std::move(key), sql::collation_name(column.collation));
  return checked_type(column.type) == oid::citext ? collated(std::move(key), "nocase") : key;
}

std::vector<sql::KeyColumn> declared_keys(const sql::Table& table, const sql::Index& index) {
  std::vector<sql::KeyColumn> out = index.columns;
  if (!has_equal_nulls(index)) return out;
  for (sql::KeyColumn& key : out) {
    const std::string stored = key.expression;
    const sql::ParsedStatement s = sql::parse_statement(stored);
    if (!s.is(0, "ifnull")) continue;
    const size_t comma = sql::skip_parentheses(s, 1, s.tokens.size()) - 3;
    const sql::Column* const column = comma == 3 ? table.find_column(s.name(2)) : nullptr;
    key.expression = column != nullptr ? "" : stored.substr(s.tokens[2].offset, s.tokens[comma].offset - s.tokens[2].offset);
    if (column != nullptr) key.column = column->id;
  }
  return out;
}

}  // namespace ddb::pg::queries
