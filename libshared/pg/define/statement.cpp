#include "pg/define/statement.hpp"

#include <algorithm>
#include <charconv>

#include "pg/query/tree/table_functions.hpp"
#include "pg/translate/respelling.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

namespace {

queries::Written::Head parsed_head(std::string_view sql) {
  const sql::Head head = sql::parse_statement(sql).head;
  return {head.kind, head.dml.table, !head.dml.upsert.empty()};
}

}  // namespace

Statement::Statement(std::string_view source, queries::Written made, Command what)
    : text{source},
      written{std::move(made)},
      command{std::move(what)},
      head{written.head ? *written.head : parsed_head(sql())},
      kind{head.kind},
      has_table_functions{TableFunctions::any_in(sql())} {}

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
