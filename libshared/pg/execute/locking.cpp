#include "pg/execute/locking.hpp"

#include <algorithm>

#include "pg/catalog/catalog.hpp"
#include "pg/define/partition.hpp"
#include "pg/define/refusals.hpp"
#include "pg/query/tree/build.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/system_relations.hpp"
#include "sql/access/rights.hpp"
#include "sql/parse/effects.hpp"
#include "sql/row/rows.hpp"

namespace ddb::pg {

namespace {

using define::must, define::stop, queries::LockingQuery;

constexpr size_t lock_candidates_max = 100'000;  // that are looked at in a transaction that has changed their table
constexpr size_t few_rows = 50;                  // are looked at first: mostly one of them is free
constexpr size_t locked_rows_max = 30'000;       // that a statement locks
constexpr size_t locked_long_keys_max = 100;     // the same, of a key of several columns

/// The rows that a query may want, until `take` has enough of them.
class LockCandidates final : public sql::RowSink {
 public:
  using Take = std::function<bool(std::span<const sql::ValueView>)>;  // false: enough. It may throw a Refusal
  explicit LockCandidates(Take take) : take_{std::move(take)} {}

  Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const sql::ValueView> values) override {
    auto more = define::caught([&] { return take_(values); });
    if (more && *more) return {};
    stopped = true;
    if (!more) trouble = std::move(more.error());
    return ddb::fail(SqlState::general_error, "enough");
  }

  bool stopped = false;
  std::optional<SqlError> trouble;

 private:
  Take take_;
};

/// Of a row of candidates: how many rows the query wants, those that OFFSET passes by included, and the row's key.
std::pair<size_t, std::span<const codec::Value>> wanted_of(std::span<const codec::Value> row, size_t key_size) {
  const auto number = [&](size_t back) { return std::get_if<int64_t>(&row[row.size() - back]); };
  const size_t offset = number(1) == nullptr ? 0 : static_cast<size_t>(std::max<int64_t>(*number(1), 0));
  const size_t limit = number(2) == nullptr || *number(2) < 0 ? SIZE_MAX - offset : static_cast<size_t>(*number(2));
  return {limit == 0 ? 0 : limit + offset, row.subspan(row.size() - 2 - key_size, key_size)};
}

Bytes lock_key_of(const sql::Table& table, std::span<const codec::Value> key) {
  std::vector<sql::ValueView> values;
  for (const codec::Value& value : key) values.push_back(codec::to_view(value));
  return must(sql::row_key_of(table, values));
}

/// A part of a statement may lack its last parameters.
std::span<const sql::Parameter> first_parameters(std::span<const sql::Parameter> all, size_t count) {
  return all.first(std::min(count, all.size()));
}

queries::Slots with_slot(queries::Slots slots, int32_t number, queries::Value condition) {
  slots.insert_or_assign(number, std::move(condition));
  return slots;
}

/// A partition's rows are its parent's.
const sql::Table& stored_table_of(const sql::Schema& schema, const std::string& name) {
  const sql::Table* const table = schema.find_table(name);
  if (table == nullptr) stop("42P01", "relation \"" + name + "\" does not exist");
  const auto partition = table->id < temporary_ids ? Partition::find(schema, name) : std::nullopt;
  return partition ? *schema.find_table(partition->root) : *table;
}

size_t locked_max(const LockingQuery& query) { return query.keys.size() == 1 ? locked_rows_max : locked_long_keys_max; }

[[noreturn]] void too_many_locks(const LockingQuery& query) {
  stop("54000", "a statement locks " + std::to_string(locked_max(query)) + " rows of this table at most", "add a LIMIT");
}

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
  if (own || environment.role == sql::everybody) return true;
  const auto grants = known.access ? known.access : std::make_shared<const sql::Access>();
  const auto rights = sql::Rights::of(roles_of(environment), grants, environment.role);
  const auto may = [&](sql::Right right) { return rights && rights->may(right, table != nullptr ? table->id : view->id); };
  if (mode == LockMode::access_share) return may(sql::Right::select);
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

/// False: another transaction has it.
bool Locking::lock_row(const LockingQuery& query, const Bytes& place, env::LockMode mode) {
  const bool taken = must(connection_->lock_rows({&place, 1}, mode, false));
  if (taken || query.wait == LockingQuery::Wait::skip) return taken;
  stop("55P03", "could not obtain lock on row in relation \"" + query.table + "\"");
}

/// Locks the rows that the query gets, and adds their keys to `parameters` and a condition on them to `conditions`. It adds nothing if the
/// query may wait and they are too many. Throws a Refusal.
void Locking::choose_rows(const LockingQuery& query, env::LockMode mode, std::vector<sql::Parameter>& parameters,
                          queries::Slots& conditions) {
  if (query.wanted) return choose_correlated_rows(query, mode, parameters, conditions);
  const auto known = schemas_.with_temporaries();
  const sql::Table& stored = stored_table_of(*known, query.table);
  const sql::Table* const table = known->find_table(query.table);
  if (&stored != table && query.wait == LockingQuery::Wait::block) return;
  const size_t own = parameters.size(), size = query.keys.size();
  const auto print_check = [&] {
    return print(*query.check, with_slot(conditions, query.slot, query.condition(1, own + 1))).sql;
  };
  const std::string first_check = query.volatile_slot != 0 ? print_check() : "";
  if (query.volatile_slot != 0) conditions[query.volatile_slot] = queries::integer_constant(1);  // only that check computes them
  const std::string check = print_check();
  queries::Select first_few = *query.candidates;
  first_few.limit = queries::integer_constant(few_rows);
  const queries::Printed few = print(first_few, conditions);

  std::vector<sql::Parameter> keys;
  std::vector<Bytes> awaited;  // places, all of them
  const size_t most = locked_max(query);
  size_t found = 0;
  std::set<Bytes> seen;
  // The row may have changed since the candidates were read, until it was locked: it is read anew.
  const auto take = [&](std::span<const codec::Value> row) {
    const auto [wanted, stored_key] = wanted_of(row, table->key_columns().size());
    const auto key = stored_key.last(size);
    if (found >= wanted) return false;
    const Bytes place = lock_key_of(stored, stored_key);
    if (!seen.insert(place).second) return true;
    if (query.wait == LockingQuery::Wait::block) {
      if (++found > most) return false;
      awaited.push_back(place);
      for (const codec::Value& value : key) keys.push_back({.name = {}, .value = value});
      return found < wanted;
    }
    std::vector<sql::Parameter> asked = parameters;
    for (const codec::Value& value : key) asked.push_back({.name = {}, .value = value});
    NoRows none;
    if (!first_check.empty() && must(connection_->execute(first_check, asked, none)).rows == 0) return true;
    if (!lock_row(query, place, mode)) return true;
    if (must(connection_->execute(check, asked, none, {.locks = mode})).rows == 0) return true;
    if (++found > most) too_many_locks(query);
    keys.insert(keys.end(), asked.begin() + static_cast<ptrdiff_t>(own), asked.end());
    return found < wanted;
  };

  // What the transaction itself has changed nobody else can see.
  const bool changed = connection_->changed_roles() || connection_->has_changed(sql::row_prefix(stored)) ||
                       std::ranges::any_of(schemas_.temporary_tables(),
                                           [&](const sql::Table& one) { return sql::same_name(one.name, query.table); });
  sql::Session* const scout = changed ? &connection_.session() : must(connection_.open_scout(few.table_functions));
  must(planner_.add_functions(few.table_functions));
  std::vector<std::vector<codec::Value>> waiting;
  size_t looked_at = 0;
  const auto look = [&](const std::string& text) {  // false: there are enough
    LockCandidates sink{[&](std::span<const sql::ValueView> values) {
      ++looked_at;
      std::vector<codec::Value> row;
      for (const auto& value : values) row.push_back(codec::to_owned(value));
      if (!changed) return take(row);
      waiting.push_back(std::move(row));
      if (waiting.size() < lock_candidates_max) return true;
      stop("54000", "SKIP LOCKED looks at 100000 rows at most in a transaction that has changed their table", "commit first");
    }};
    const auto done = scout->execute(text, first_parameters(parameters, few.parameters), sink);
    if (sink.trouble) stop(*sink.trouble);
    if (!done && !sink.stopped) stop(done.error());
    return !sink.stopped;
  };
  if (changed || (look(few.sql) && looked_at >= few_rows)) look(print(*query.candidates, conditions).sql);
  for (const auto& row : waiting)
    if (!take(row)) break;
  if (found > most) return;
  if (!awaited.empty())
    if (const auto locked = connection_->lock_rows(awaited, mode, true); !locked) stop_waiting(locked.error(), state_.timed_out);
  parameters.insert(parameters.end(), keys.begin(), keys.end());
  conditions[query.slot] = query.condition(found, own + 1);
}

/// The scout sees the newest rows, and what it reads is no part of the transaction.
std::vector<WantedRows::Key> Locking::wanted_rows(const queries::Printed& query, std::span<const sql::Parameter> parameters,
                                                  bool sees_own_writes) {
  sql::Session* const session = sees_own_writes || connection_->changed_roles()
                                    ? &connection_.session()
                                    : must(connection_.open_scout(query.table_functions));
  must(planner_.add_functions(query.table_functions));
  (void)connection_.wanted_rows().take();
  NoRows none;
  must(session->execute(query.sql, first_parameters(parameters, query.parameters), none));
  return connection_.wanted_rows().take();
}

/// As choose_rows(). It runs the query around the subquery, tries to lock what that wants, and repeats this without the busy rows.
void Locking::choose_correlated_rows(const LockingQuery& query, env::LockMode mode, std::vector<sql::Parameter>& parameters,
                                     queries::Slots& conditions) {
  constexpr size_t calm_rounds_max = 8;  // new rows may keep coming first in the order
  const auto known = schemas_.with_temporaries();
  const sql::Table& stored = stored_table_of(*known, query.table);
  const bool sees_own_writes = !schemas_.temporary_tables().empty() || std::ranges::any_of(known->tables, [&](const auto& one) {
    return connection_->has_changed(sql::row_prefix(one.second));
  });
  const size_t own = parameters.size(), size = query.keys.size();
  queries::Slots around = with_slot(conditions, query.wanted_slot, *query.wanted);
  const std::string check = print(*query.check, with_slot({}, query.slot, query.condition(1, 1))).sql;
  std::vector<sql::Parameter> with_busy = parameters;
  const auto rows_in = [&](const std::vector<sql::Parameter>& all) { return (all.size() - own) / size; };
  std::set<Bytes> seen;
  // A row may have changed before it was locked, so only a round without new rows is the last.
  for (size_t calm_rounds = 0, tried = SIZE_MAX; tried != seen.size() && calm_rounds < calm_rounds_max; ++calm_rounds) {
    tried = seen.size();
    around[query.slot] = negated(query.condition(rows_in(with_busy), own + 1));
    for (const WantedRows::Key& stored_key : wanted_rows(print(*query.candidates, around), with_busy, sees_own_writes)) {
      if (stored_key.size() < size) continue;  // the statement itself has called the function
      const auto [place, is_new] = seen.insert(lock_key_of(stored, stored_key));
      if (!is_new) continue;
      std::vector<sql::Parameter> key;
      for (const codec::Value& value : std::span{stored_key}.last(size)) key.push_back({.name = {}, .value = value});
      const bool is_locked = lock_row(query, *place, mode);
      if (NoRows none; is_locked)
        must(connection_->execute(check, key, none, {.locks = mode}));  // so that its newest version is read
      else calm_rounds = 0;
      std::vector<sql::Parameter>& keys = is_locked ? parameters : with_busy;
      keys.insert(keys.end(), key.begin(), key.end());
      if (rows_in(keys) > locked_max(query)) too_many_locks(query);
    }
  }
  conditions[query.slot] = query.condition(rows_in(parameters), own + 1);
}

bool Locking::finds_rows_first(const Statement& statement) {
  if (statement.kind == sql::StatementKind::explain) return false;
  if (statement.written.minds_locks) return true;
  if (!statement.locks()) return false;
  if (!transaction_.is_open()) return statement.kind == sql::StatementKind::select;  // only a transaction waits for locks
  return !statement.written.locking.empty();
}

Tag Locking::run(const Statement& statement, std::span<const sql::Parameter> parameters, Receiver& rows, bool alone) {
  const auto once = [&]() -> Tag {
    if (statement.written.locking.empty()) return executor_.run_sql(statement, parameters, rows, false);
    std::vector<sql::Parameter> all{parameters.begin(), parameters.end()};
    queries::Slots conditions;
    for (const LockingQuery& query : statement.written.locking) {
      if (auto chosen = define::caught([&] { choose_rows(query, statement.written.lock_mode, all, conditions); }); !chosen)
        return std::unexpected(chosen.error());
    }
    const auto made = Statement::of(statement.text, statement.written.with_slots(conditions));
    return executor_.run_sql(*made, first_parameters(all, made->written.parameter_count), rows, false);
  };
  auto tag = executor_.atomically(alone, once, &rows);
  if (!tag) tag.error().position.reset();  // the client has not written the text that it is in
  return tag;
}

}  // namespace ddb::pg
