#include "sql/schema_text/default_text.hpp"

#include <algorithm>
#include <array>

#include "sql/parse/lexer.hpp"
#include "sql/schema_text/expression_text.hpp"

namespace ddb::sql {

namespace {

/// Behind DEFAULT, a name is a text.
bool is_name_for_text(std::string_view sql) {
  const Token token = Lexer{sql}.next();
  const auto is_it = [&](const char* word) { return equal_nocase(sql, word); };
  constexpr std::array values{"NULL", "TRUE", "FALSE", "CURRENT_TIMESTAMP", "CURRENT_DATE", "CURRENT_TIME"};
  return token.size == sql.size() &&
         (token.kind == TokenKind::quoted || (token.kind == TokenKind::word && std::ranges::none_of(values, is_it)));
}

bool ends_in_line_comment(std::string_view sql) {
  return sql.contains("--") && tokenize(std::string{sql} + " 0").size() == tokenize(sql).size();
}

}  // namespace

DefaultLiteral DefaultLiteral::decode(std::string_view sql) {
  if (sql == "Infinity" || sql == "9e999") return {Kind::infinity, "Infinity"};
  if (sql == "-9e999") return {Kind::infinity, "-Infinity"};
  const Token token = Lexer{sql}.next();
  if (token.size != sql.size()) return {};
  if (token.kind == TokenKind::string || is_name_for_text(sql)) return {Kind::text, unquote(sql)};
  if (token.kind == TokenKind::blob) return {Kind::blob, unquote(sql.substr(1))};
  if (equal_nocase(sql, "true") || equal_nocase(sql, "false")) return {Kind::truth, to_lower(sql)};
  for (const char* const word : {"CURRENT_TIMESTAMP", "CURRENT_DATE"})
    if (equal_nocase(sql, word)) return {Kind::clock, word};
  return {equal_nocase(sql, "NULL") ? Kind::null : Kind::other};
}

std::string declared_default(std::string_view sql) {
  const bool is_enclosed = tokenize(sql).size() > 2 || source_of_default(sql) || ends_in_line_comment(sql);
  return is_enclosed ? default_expression(sql) : std::string{sql};
}

std::string default_expression(std::string_view sql) {
  return is_name_for_text(sql) ? quote_text(unquote(sql)) : "(" + with_closed_comment(sql) + ")";
}

std::string with_closed_comment(std::string_view sql) { return std::string{sql} + (ends_in_line_comment(sql) ? "\n" : ""); }

std::string_view recorded_default(std::string_view clause) {
  return clause.starts_with('(') ? clause.substr(1, clause.size() - 2) : clause;
}

}  // namespace ddb::sql
