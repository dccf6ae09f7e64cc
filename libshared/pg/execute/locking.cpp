#include "pg/execute/locking.hpp"

#include <algorithm>

#include "base/rule.hpp"
#include "pg/catalog/catalog.hpp"
#include "pg/define/refusals.hpp"
#include "pg/execute/row_choice.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/system_relations.hpp"
#include "sql/access/rights.hpp"
#include "sql/bind/effects.hpp"

namespace ddb::pg {

namespace {

using define::must, define::stop;

/// Adds a table, or a view and what it reads. False: there is none of that name.
bool add_lock(const sql::Schema& schema, const std::string& name, LockMode mode, std::vector<TableLock>& out) {
  const sql::Table* const table = schema.find_table(name);
  const sql::View* const view = table == nullptr ? schema.find_view(name) : nullptr;
  if (table == nullptr && view == nullptr) return false;
  const TableLock lock{table == nullptr ? view->id : table->id, mode};
  if (lock.table >= temporary_ids || std::ranges::find(out, lock) != out.end())
    return true;  // nobody else sees what is temporary
  out.push_back(lock);
  if (view != nullptr)
    for (const std::string& below : sql::relations_below(*view, schema)) add_lock(schema, below, mode, out);
  return true;
}

/// As PostgreSQL 15 asks: SELECT for ACCESS SHARE, else a right to change rows, of which INSERT is enough for ROW EXCLUSIVE.
bool may_lock(const Environment& environment, const sql::Schema& known, const std::string& name, LockMode mode) {
  const sql::Table* const table = known.find_table(name);
  const sql::View* const view = known.find_view(name);
  const bool own = table == nullptr && view == nullptr;  // of this transaction alone
  if (own || environment.role == sql::everybody || !DDB_KEEPS("SE9.lock")) return true;
  const auto grants = known.access ? known.access : std::make_shared<const sql::Access>();
  const auto rights = sql::Rights::of(roles_of(environment), grants, environment.role);
  const auto may = [&](sql::Right right) { return rights && rights->may(right, table != nullptr ? table->id : view->id); };
  if (mode == LockMode::access_share || !DDB_KEEPS("SE9.lock-mode")) return may(sql::Right::select);
  const bool changes = may(sql::Right::update) || may(sql::Right::erase) || may(sql::Right::truncate);
  return changes || (mode == LockMode::row_exclusive && may(sql::Right::insert));
}

[[noreturn]] void stop_waiting(const Error& why, bool timed_out) {
  SqlError error = sql::to_sql_error(why);
  reword(error, timed_out);
  stop(std::move(error));
}

}  // namespace

Tag Locking::lock_tables(const LockCommand& command, bool alone) {
  const auto schema = schemas_.with_temporaries();
  std::vector<TableLock> wanted;
  std::vector<std::string> names;  // of each
  for (const std::string& name : command.tables) {
    if (!add_lock(*schema, name, command.mode, wanted) && find_system_relation(name) == nullptr)
      return refuse("42P01", "relation \"" + name + "\" does not exist");
    if (!may_lock(state_.environment, connection_->changed_roles() ? *schemas_.schema() : *state_.surroundings.schema(), name,
                  command.mode))
      return refuse("42501", "permission denied for table " + name);
    names.resize(wanted.size(), name);
  }
  if (alone && !transaction_.is_open()) return "LOCK TABLE";  // it would end at once
  must(transaction_.begin_implicit());
  const std::optional<Duration> patience = command.waits ? state_.settings.lock_timeout() : Duration{};
  const auto busy = [&](size_t at) {
    return refuse("55P03", command.waits ? "canceling statement due to lock timeout"
                                         : "could not obtain lock on relation \"" + names[at] + "\"");
  };
  const auto answer = must(state_.locks.lock_tables(wanted, patience));
  switch (answer.outcome) {
    case TableLocks::Outcome::taken: break;
    case TableLocks::Outcome::busy: return busy(answer.at);
    case TableLocks::Outcome::deadlock:
      return refuse("40P01", "deadlock detected", "Others wait for what this transaction has locked: run it again.");
    case TableLocks::Outcome::interrupted: stop_waiting(interruption().error(), state_.timed_out);
  }
  // Writers take no lock of their table, so they are found, and kept out, as for TRUNCATE.
  if (exclude(command.mode, LockMode::row_exclusive) && state_.surroundings.gateways != nullptr) {
    std::set<uint64_t> tables;
    for (const TableLock& lock : wanted)
      if (const auto table = schema->tables.find(lock.table); table != schema->tables.end())
        tables.insert(stored_table_of(*schema, table->second.name).id);
    const auto writers = tables.empty() ? nullptr : must(connection_->open_writers(tables));
    const auto waited = writers ? state_.locks.wait_out(writers, patience) : Result<void>{};
    if (!waited && waited.error().code == Code::busy) return busy(0);
    if (!waited) stop_waiting(waited.error(), state_.timed_out);
  }
  connection_->lock_all_reads();
  return "LOCK TABLE";
}

bool Locking::finds_rows_first(const Statement& statement) {
  if (statement.kind == sql::StatementKind::explain) return false;
  if (statement.written.minds_locks) return true;
  if (!statement.locks()) return false;
  if (!transaction_.is_open())  // only a transaction waits for locks
    return statement.kind >= sql::StatementKind::select && statement.kind <= sql::StatementKind::erase;
  return !statement.written.locking.empty();
}

Tag Locking::run(const Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone) {
  const auto once = [&]() -> Tag {
    if (statement.written.locking.empty()) return executor_.run_sql(statement, parameters, rows, false);
    std::vector<sql::Parameter> all{parameters.begin(), parameters.end()};
    queries::Slots conditions;
    for (const queries::LockingQuery& query : statement.written.locking) {
      const RowChoiceUses uses{state_, connection_, schemas_, planner_};
      const auto chosen = define::caught([&] { RowChoice{uses, statement.written, query, all, conditions}.choose(); });
      if (!chosen) return std::unexpected(chosen.error());
    }
    queries::Written written = statement.written.with_slots(conditions);
    const auto is_chosen = [&](const queries::LockingQuery& query) { return conditions.contains(query.slot); };
    if (!std::ranges::all_of(statement.written.locking, is_chosen)) written.lock_mode = statement.written.lock_mode;
    const auto made = Statement::of(statement.text, std::move(written));
    all.resize(std::min(all.size(), made->written.parameter_count));
    return executor_.run_sql(*made, all, rows, false);
  };
  auto tag = executor_.atomically(alone, once, &rows);
  if (!tag) tag.error().position.reset();  // the client has not written the text that it is in
  return tag;
}

}  // namespace ddb::pg
