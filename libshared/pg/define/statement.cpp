#include "pg/define/statement.hpp"

#include <algorithm>
#include <charconv>

#include "pg/query/table_functions.hpp"
#include "pg/translate/respelling.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

namespace {

sql::StatementKind kind_of_statement(std::string_view sql) {
  for (const std::string_view verb : {"SELECT ", "INSERT ", "UPDATE ", "DELETE "})
    if (sql.starts_with(verb)) sql = verb;  // the rest need not be cut into tokens
  return sql::parse_statement(sql).head.kind;
}

}  // namespace

Statement::Statement(std::string_view source, queries::Written made, Command what)
    : text{source},
      written{std::move(made)},
      command{std::move(what)},
      kind{kind_of_statement(sql())},
      has_table_functions{TableFunctions::any_in(sql())},
      may_upsert{sql().contains("CONFLICT") || sql().contains("conflict")} {}

std::shared_ptr<Statement> Statement::of(std::string_view text, queries::Written written) {
  return std::shared_ptr<Statement>{new Statement{text, std::move(written), SqlCommand{}}};
}

std::shared_ptr<Statement> Statement::of_sql(std::string_view sql, std::vector<NamedKind> columns) {
  return of(sql, {.sql = std::string{sql}, .columns = std::move(columns)});
}

std::shared_ptr<Statement> Statement::of_command(std::string_view text, Command command) {
  return std::shared_ptr<Statement>{new Statement{text, {.sql = std::string{text}}, std::move(command)}};
}

SqlError Statement::placed(SqlError error) const {
  if (error.position) error.position->offset = place_in(text, sql(), error.position->offset);
  return error;
}

std::optional<ParametersInOrder> ParametersInOrder::of(std::string_view sql) {
  constexpr std::ptrdiff_t few = 500, most = 65'535;  // of one statement
  if (const std::ptrdiff_t count = std::ranges::count(sql, '?'); count < few || count > most) return std::nullopt;
  ParametersInOrder out;
  sql::Edits edits{sql};
  bool ascend = true;
  for (const sql::Token& token : sql::tokenize(sql)) {
    if (token.kind != sql::TokenKind::parameter) continue;
    size_t& number = out.numbers.emplace_back();
    if (sql[token.offset] == '?') std::from_chars(sql.data() + token.offset + 1, sql.data() + token.end(), number);
    if (number == 0 || number > size_t{most}) return std::nullopt;  // SQLite numbers it, or refuses it
    ascend = ascend && number == out.numbers.size();
    edits.replace(token.offset, token.end(), "?" + std::to_string(out.numbers.size()));
  }
  if (ascend) return std::nullopt;
  out.sql = edits.apply();
  return out;
}

}  // namespace ddb::pg
