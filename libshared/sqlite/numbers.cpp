#include "sqlite/numbers.hpp"

#include <cstdlib>

#include "sqlite/connection.hpp"

namespace ddb::sqlite {

sql::SqlResult<sql::StatementResult> Numbers::run(Connection& connection, const sql::ParsedStatement& pragma, Answer& answer) {
  const sql::PragmaHead& head = pragma.head.pragma;
  sql::StatementResult done{.kind = sql::StatementKind::pragma, .tag = pragma.head.tag};
  if (head.assigns && connection.read_only)
    return std::unexpected(sql::SqlError{{Code::refused, "the database is open for reading", {}, {}}, "25006", std::nullopt});
  if (head.assigns && connection.in_transaction()) {
    const long value = std::strtol(head.value.c_str(), nullptr, 0);
    assigned_[head.name] = value == static_cast<int32_t>(value) ? static_cast<int32_t>(value) : 0;  // as SQLite
    return done;
  }
  const auto assigned = assigned_.find(head.name);
  if (assigned == assigned_.end()) return connection.run(pragma.text, {}, answer);
  answer.set(head.name, int64_t{assigned->second});
  return done;
}

sql::SqlResult<void> Numbers::follow(Connection& connection, std::string_view sql, sql::StatementKind kind) {
  using enum sql::StatementKind;
  if (connection.in_transaction()) {
    if (kind != savepoint && kind != release && kind != rollback_to) return {};
    const std::string name = sql::parse_statement(sql).head.transaction.savepoint;
    if (kind == savepoint) at_savepoints_.set(name, assigned_);
    else if (kind == release) at_savepoints_.release(name);
    else if (const Values* const before = at_savepoints_.roll_back_to(name)) assigned_ = *before;
    return {};
  }
  at_savepoints_.clear();
  const Values assigned = std::exchange(assigned_, {});
  if (kind != commit && kind != release) return {};
  for (const auto& [name, value] : assigned) {
    Answer none;
    auto stored = connection.run("PRAGMA " + name + " = " + std::to_string(value), {}, none);
    if (stored) continue;
    Error& error = stored.error().error;
    error.message = "the transaction was committed, but its " + name + " was not stored: " + error.message;
    return std::unexpected(sql::SqlError{error, "08006", std::nullopt});
  }
  return {};
}

}  // namespace ddb::sqlite
