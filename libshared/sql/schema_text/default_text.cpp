#include "sql/schema_text/default_text.hpp"

#include "sql/parse/lexer.hpp"
#include "sql/schema_text/expression_text.hpp"

namespace ddb::sql {

DefaultLiteral DefaultLiteral::decode(std::string_view sql) {
  if (sql == "Infinity" || sql == "9e999") return {Kind::infinity, "Infinity"};
  if (sql == "-9e999") return {Kind::infinity, "-Infinity"};
  const Token token = Lexer{sql}.next();
  if (token.size != sql.size()) return {};
  if (token.kind == TokenKind::string) return {Kind::text, unquote(sql)};
  if (token.kind == TokenKind::blob) return {Kind::blob, unquote(sql.substr(1))};
  if (equal_nocase(sql, "true") || equal_nocase(sql, "false")) return {Kind::truth, to_lower(sql)};
  for (const char* const word : {"CURRENT_TIMESTAMP", "CURRENT_DATE"})
    if (equal_nocase(sql, word)) return {Kind::clock, word};
  return {equal_nocase(sql, "NULL") ? Kind::null : Kind::other};
}

std::string declared_default(std::string_view sql) {
  return tokenize(sql).size() > 2 || source_of_default(sql) ? "(" + std::string{sql} + ")" : std::string{sql};
}

std::string_view recorded_default(std::string_view clause) {
  return clause.starts_with('(') ? clause.substr(1, clause.size() - 2) : clause;
}

}  // namespace ddb::sql
