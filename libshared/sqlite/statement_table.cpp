#include "sqlite/statement_table.hpp"

#include <utility>

#include "base/assert.hpp"
#include "sqlite/handles.hpp"
#include "sqlite/reentrancy_guard.hpp"

namespace ddb::sqlite {

namespace {

/// Never destroyed: programs close databases while they end.
Handles<sqlite3_stmt, Statement>& statement_handles() {
  static auto* const all = new Handles<sqlite3_stmt, Statement>;
  return *all;
}

}  // namespace

void StatementTable::hold_handles() { statement_handles().hold(); }
void StatementTable::release_handles() { statement_handles().release(); }

Statement* StatementTable::find(sqlite3_stmt* stmt) { return ReentrancyGuard::now ? nullptr : statement_handles().find(stmt); }

Statement* StatementTable::find(int64_t number) const {
  const std::lock_guard lock{mutex_};
  const auto found = statements_.find(number);
  return found == statements_.end() ? nullptr : found->second.get();
}

void StatementTable::add(sqlite3_stmt* stmt, std::unique_ptr<Statement> statement) {
  statement_handles().add(stmt, statement.get());
  const std::lock_guard lock{mutex_};
  std::unique_ptr<Statement>& place = statements_[statement->number];
  DDB_ASSERT(place == nullptr);
  place = std::move(statement);
}

std::unique_ptr<Statement> StatementTable::remove(sqlite3_stmt* stmt) {
  const Statement* const statement = statement_handles().find(stmt);
  if (statement == nullptr) return nullptr;
  statement_handles().remove(stmt);
  const std::lock_guard lock{mutex_};
  const auto found = statements_.find(statement->number);
  DDB_ASSERT(found != statements_.end());
  auto forgotten = std::move(found->second);
  statements_.erase(found);
  return forgotten;
}

}  // namespace ddb::sqlite
