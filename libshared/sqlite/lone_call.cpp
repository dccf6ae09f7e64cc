#include "sqlite/lone_call.hpp"

#include "sql/parse/syntax_tree.hpp"
#include "sqlite/query_rows.hpp"

namespace ddb::sqlite {

bool is_lone_call(const Connection& connection, const sql::ParsedStatement& s) {
  if (s.head.kind != sql::StatementKind::select || !s.is_identifier(1)) return false;
  if (!connection.functions.names.contains(sql::to_lower(s.name(1))) && !s.is(1, "rtreecheck")) return false;
  const sql::SyntaxNode* const call = s.tree().at(1);
  if (call == nullptr || !call->is(sql::NodeKind::call) || !call->parent->is(sql::NodeKind::result) ||
      call->parent->span.last != s.tokens.size())
    return false;
  for (size_t i = call->token + 1; i < call->span.last; ++i)
    if (s.is_identifier(i) && !s.is(i, "NULL")) return false;
  return true;
}

sql::SqlResult<sql::StatementResult> run_lone_call(const Statement& statement, Answer& answer) {
  Connection& connection = statement.connection;
  if (statement.pointers.any()) {
    const BoundPointers::Run run{statement.pointers, statement.sql, statement.arguments};
    return connection.run(run.sql, run.arguments, answer);
  }
  const auto query = sql::Query::prepare(connection.outer(), statement.sql);
  if (!query) return connection.run(statement.sql, statement.arguments, answer);
  const auto step = [&] {
    const ReentrancyGuard outside{false};
    return own.sqlite3_step(query->get());
  };
  if (const auto taken = take_rows(*query, statement.arguments, answer, step); !taken) return std::unexpected(taken.error());
  return sql::StatementResult{.kind = sql::StatementKind::select, .tag = "SELECT"};
}

}  // namespace ddb::sqlite
