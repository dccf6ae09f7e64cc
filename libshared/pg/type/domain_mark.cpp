#include "pg/type/domain_mark.hpp"

#include "sql/parse/head.hpp"
#include "sql/parse/marks.hpp"
#include "sql/schema/alter_table.hpp"

namespace ddb::pg {

std::string domain_mark(std::string_view domain) {
  return domain.contains("*/") ? "" : std::string{sql::domain_begin} + sql::quote_name(domain) + " */ ";
}

std::string domain_of(const sql::Table& table, std::string_view column) {
  if (!table.sql.contains(sql::domain_begin)) return {};
  const sql::ParsedStatement s = sql::parse_statement(table.sql);
  const sql::TokenSpan definition = sql::column_definition(s, column);
  if (definition.last < definition.first + 2) return {};
  const size_t at = table.sql.find(sql::domain_begin, s.tokens[definition.first].end());
  if (at >= s.tokens[definition.first + 1].offset) return {};
  const sql::Token name = sql::Lexer{table.sql, at + sql::domain_begin.size()}.next();
  return sql::unquote(s.text.substr(name.offset, name.size));
}

}  // namespace ddb::pg
