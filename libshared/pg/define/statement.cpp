#include "pg/define/statement.hpp"

#include "pg/parse/respelling.hpp"
#include "pg/query/tree/table_functions.hpp"
#include "sql/parse/head.hpp"

namespace ddb::pg {

namespace {

queries::Written::Head head_of(const sql::ParsedStatement& s) {
  return {s.head.kind, s.head.dml.table, !s.head.dml.upsert.empty()};
}

}  // namespace

Statement::Statement(std::string_view source, sql::StatementPtr parsed, queries::Written made, Command what)
    : text{source},
      written{std::move(made)},
      command{std::move(what)},
      head{written.head ? *written.head : head_of(sql::parse_statement(sql()))},
      kind{head.kind},
      table_functions{parsed ? TableFunctions::called_by(*parsed) : TableFunctions::called_by(sql())},
      parsed_{std::move(parsed)} {}

std::shared_ptr<Statement> Statement::of(std::string_view text, queries::Written written) {
  sql::StatementPtr parsed = std::exchange(written.parsed, nullptr);
  if (parsed && parsed->text != written.sql) parsed = nullptr;  // it has got an EXPLAIN or an AS OF
  return std::shared_ptr<Statement>{new Statement{text, std::move(parsed), std::move(written), SqlCommand{}}};
}

std::shared_ptr<Statement> Statement::of_sql(std::string_view sql, std::vector<NamedKind> columns) {
  return of(sql, {.sql = std::string{sql}, .columns = std::move(columns)});
}

std::shared_ptr<Statement> Statement::of_step(const sql::StatementPtr& step, sql::StatementEffects effects,
                                              env::LockMode lock_mode) {
  return of(step->text,
            {.sql = std::string{step->text}, .parsed = step, .head = head_of(*step), .effects = effects, .lock_mode = lock_mode});
}

std::shared_ptr<Statement> Statement::of_command(std::string_view text, Command command) {
  return std::shared_ptr<Statement>{new Statement{text, nullptr, {.sql = std::string{text}}, std::move(command)}};
}

void Statement::drop_trees() const {
  parsed_ = nullptr;
  written.rest.drop_tree();
  for (const queries::PrintedPart& part : written.parts) part.body.drop_tree();
}

SqlResult<void> Statement::may_lock(sql::Session& session) const {
  for (const auto& [view, lock] : written.view_locks)
    if (auto may = session.may_lock_rows(lock.relations, view); !may) return may;
  return session.may_lock_rows(written.locked);
}

SqlError Statement::placed(SqlError error) const {
  if (error.position) error.position->offset = place_in(text, sql(), error.position->offset);
  return error;
}

}  // namespace ddb::pg
