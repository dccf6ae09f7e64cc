// LOCK TABLE; and SELECT ... FOR UPDATE of rows that are not named by their keys: these are found first, then locked, and the statement is
// about them. With SKIP LOCKED and NOWAIT one by one.
#include <algorithm>

#include "pg/backend_inside.hpp"
#include "pg/catalog/catalog.hpp"
#include "pg/define/partition.hpp"
#include "pg/translate/folding.hpp"
#include "pg/translate/qualified_names.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/system_relations.hpp"
#include "sql/access/rights.hpp"
#include "sql/catalog/twin_names.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/row/rows.hpp"
#include "sql/slt.hpp"

namespace ddb::pg {

namespace {

constexpr int lock_attempts_max = 10;
constexpr size_t lock_candidates_max = 100'000;  // that are looked at in a transaction that has changed their table
constexpr size_t few_rows = 50;                  // are looked at first: mostly one of them is free
const std::string few = " LIMIT " + std::to_string(few_rows);
constexpr size_t locked_rows_max = 30'000;    // that a statement locks
constexpr size_t locked_long_keys_max = 100;  // the same, of a key of several columns

/// The rows that a query may want, until `take` has enough of them.
class LockCandidates final : public sql::RowSink {
 public:
  using Take = std::function<SqlResult<bool>(std::span<const sql::ValueView>)>;  // false: enough
  explicit LockCandidates(Take take) : take_{std::move(take)} {}

  Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const sql::ValueView> values) override {
    auto more = take_(values);
    if (more && *more) return {};
    stopped = true;
    if (!more) trouble = std::move(more.error());
    return ddb::fail(Code::failed, "enough");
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
  const size_t limit = number(2) == nullptr ? SIZE_MAX - offset : static_cast<size_t>(std::max<int64_t>(*number(2), 0));
  return {limit == 0 ? 0 : limit + offset, row.subspan(row.size() - 2 - key_size, key_size)};
}

SqlResult<Bytes> lock_key_of(const sql::Table& table, std::span<const codec::Value> key) {
  std::vector<sql::ValueView> values;
  for (const codec::Value& value : key) values.push_back(codec::to_view(value));
  auto place = sql::row_key_of(table, values);
  return place ? SqlResult<Bytes>{*std::move(place)} : std::unexpected(sql::to_sql_error(place.error()));
}

class AnyRowFound final : public sql::RowSink {
 public:
  Result<void> columns(std::span<const sql::ColumnInfo>) override { return {}; }
  Result<void> row(std::span<const sql::ValueView>) override { return found = true, Result<void>{}; }
  bool found = false;
};

/// Adds a table, or a view and what it reads. False: there is none of that name.
bool add_lock(const sql::Schema& schema, const std::string& name, LockMode mode, std::vector<TableLock>& out) {
  const sql::Table* const table = schema.find_table(name);
  const sql::View* const view = table == nullptr ? schema.find_view(name) : nullptr;
  if (table == nullptr && view == nullptr) return false;
  const TableLock lock{table == nullptr ? view->id : table->id, mode};
  if (lock.table >= temporary_ids || std::ranges::find(out, lock) != out.end())
    return true;  // nobody else sees what is temporary
  out.push_back(lock);
  const sql::ParsedStatement s = sql::parse_statement(view == nullptr ? std::string_view{} : view->sql);
  for (size_t i = 0; i < s.tokens.size(); ++i)
    if (s.is_name(i)) add_lock(schema, s.name(i), mode, out);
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

}  // namespace

Backend::Tag Backend::lock_tables(const LockCommand& command, bool alone) {
  const auto schema = with_temporaries();
  std::vector<TableLock> wanted;
  std::vector<std::string> names;  // of each
  for (const std::string& name : command.tables) {
    if (!add_lock(*schema, name, command.mode, wanted) && find_system_relation(name) == nullptr)
      return refuse("42P01", "relation \"" + name + "\" does not exist");
    if (!may_lock(environment_, *surroundings_.schema(), name, command.mode))
      return refuse("42501", "permission denied for table " + name);
    names.resize(wanted.size(), name);
  }
  if (alone && !block_ && !implicit_) return "LOCK TABLE";  // it would end at once
  if (auto begun = begin_implicit(); !begun) return std::unexpected(begun.error());
  const auto answer = locks_.lock_tables(wanted, command.waits ? settings_.lock_timeout() : Duration{});
  if (!answer) return std::unexpected(sql::to_sql_error(answer.error()));
  switch (answer->outcome) {
    case TableLocks::Outcome::taken: break;
    case TableLocks::Outcome::busy:
      return refuse("55P03", command.waits ? "canceling statement due to lock timeout"
                                           : "could not obtain lock on relation \"" + names[answer->at] + "\"");
    case TableLocks::Outcome::deadlock:
      return refuse("40P01", "deadlock detected", "Others wait for what this transaction has locked: run it again.");
    case TableLocks::Outcome::interrupted: return std::unexpected(sql::to_sql_error({Code::failed, "interrupted", {}, {}}));
  }
  session_->lock_all_reads();
  return "LOCK TABLE";
}

void Backend::follow_savepoint(const Statement& statement) {
  const std::string name = sql::parse_statement(statement.sql()).head.transaction.savepoint;
  if (statement.kind == sql::StatementKind::savepoint) return locks_.tables().savepoint(name), settings_.savepoint(name);
  if (statement.kind == sql::StatementKind::release) return locks_.tables().release(name), settings_.release(name);
  (void)locks_.tables().roll_back_to(name);
  settings_.roll_back_to(name);
}

SqlResult<sql::Session*> Backend::open_scout() {
  if (!scout_) {
    sql::SessionOptions options;
    options.role = scout_role_ = role_;
    options.policies = &policies_;
    if (surroundings_.log_ins != nullptr) options.audit = surroundings_.log_ins->audit_of(newcomer_);
    options.extend_for = [](sqlite3* db, std::string_view sql) { TableFunctions{db}.add_for(sql); };
    options.extend = [this, begun = std::make_shared<bool>()](sqlite3* db) {
      if (!std::exchange(*begun, true)) scout_functions_.emplace(db);
      auto added = add_functions(db, &environment_);
      return added ? add_catalogs(db, &environment_) : added;
    };
    auto opened = surroundings_.open_session(std::move(options));
    if (!opened) return std::unexpected(sql::to_sql_error(opened.error()));
    scout_ = *std::move(opened);
  }
  if (std::exchange(scout_role_, environment_.role) != environment_.role) scout_->act_as(scout_role_);
  if (auto chosen = scout_->migration(*settings_.get("ddb.migration")); !chosen)
    return std::unexpected(sql::to_sql_error(chosen.error()));
  return scout_.get();
}

namespace {

std::unexpected<SqlError> too_many(size_t most) {
  return refuse("54000", "a statement locks " + std::to_string(most) + " rows of this table at most", "add a LIMIT");
}

}  // namespace

/// False: another transaction has it.
SqlResult<bool> Backend::lock_row(const LockingQuery& query, const Bytes& place, env::LockMode mode) {
  const auto taken = session_->lock_rows({&place, 1}, mode, false);
  if (!taken) return std::unexpected(sql::to_sql_error(taken.error()));
  if (*taken || query.skips()) return *taken;
  return refuse("55P03", "could not obtain lock on row in relation \"" + query.table().name + "\"");
}

/// The statement, about the rows that the query gets. Their keys come behind its parameters. Empty: it may wait, and they are too many to be named.
SqlResult<std::string> Backend::choose_rows(const LockingQuery& query, env::LockMode mode,
                                            std::vector<sql::Parameter>& parameters) {
  const auto known = with_temporaries();
  const auto partition = query.table().id < temporary_ids ? Partition::find(*known, query.table().name) : std::nullopt;
  const sql::Table& stored = partition ? *known->find_table(partition->parent) : query.table();
  const size_t own = parameters.size();
  const size_t size = query.key_size();
  auto candidates = make_statement(query.candidates());
  if (!candidates) return std::unexpected(candidates.error());
  auto check = make_statement(query.check(own + 1));
  if (!check) return std::unexpected(check.error());

  std::vector<sql::Parameter> keys;
  std::vector<Bytes> awaited;  // places, all of them
  const size_t most = size == 1 ? locked_rows_max : locked_long_keys_max;
  size_t found = 0;
  std::set<Bytes> seen;
  // The row may have changed since the candidates were read, until it was locked: it is read anew.
  const auto take = [&](std::span<const codec::Value> row) -> SqlResult<bool> {
    const auto [wanted, stored_key] = wanted_of(row, query.table().key_columns().size());
    const auto key = stored_key.last(size);
    if (found >= wanted) return false;
    const auto place = lock_key_of(stored, stored_key);
    if (!place) return std::unexpected(place.error());
    if (!seen.insert(*place).second) return true;
    if (query.waits()) {
      if (++found > most) return false;
      awaited.push_back(*place);
      for (const codec::Value& value : key) keys.push_back({.name = {}, .value = value});
      return found < wanted;
    }
    const auto locked = lock_row(query, *place, mode);
    if (!locked) return std::unexpected(locked.error());
    if (!*locked) return true;
    std::vector<sql::Parameter> asked = parameters;
    for (const codec::Value& value : key) asked.push_back({.name = {}, .value = value});
    session_->lock_reads(mode);
    AnyRowFound any;
    if (auto done = session_->execute((*check)->sql(), asked, any); !done) return std::unexpected(done.error());
    if (!any.found) return true;
    if (++found > most) return too_many(most);
    keys.insert(keys.end(), asked.begin() + static_cast<ptrdiff_t>(own), asked.end());
    return found < wanted;
  };

  // What the transaction itself has changed nobody else can see.
  const bool changed =
      session_->has_changed(sql::row_prefix(stored)) ||
      std::ranges::any_of(temporaries_, [&](const sql::Table& one) { return sql::same_name(one.name, query.table().name); });
  auto scout = changed ? SqlResult<sql::Session*>{session_.get()} : open_scout();
  if (!scout) return std::unexpected(scout.error());
  if (auto added = add_functions_for((*check)->sql()); !added) return std::unexpected(added.error());
  if (!changed) scout_functions_->add_for((*candidates)->sql());
  std::vector<std::vector<codec::Value>> waiting;
  size_t looked_at = 0;
  const size_t taken = sql::parameter_names(sql::parse_statement((*candidates)->sql())).size();
  const auto look = [&](const std::string& text) -> SqlResult<bool> {  // false: there are enough
    LockCandidates sink{[&](std::span<const sql::ValueView> values) -> SqlResult<bool> {
      ++looked_at;
      std::vector<codec::Value> row;
      for (const auto& value : values) row.push_back(codec::to_owned(value));
      if (!changed) return take(row);
      waiting.push_back(std::move(row));
      return waiting.size() < lock_candidates_max
                 ? SqlResult<bool>{true}
                 : refuse("54000", "SKIP LOCKED looks at 100000 rows at most in a transaction that has changed their table",
                          "commit first");
    }};
    const auto done = (*scout)->execute(text, std::span{parameters}.first(std::min(taken, own)), sink);
    if (sink.trouble) return std::unexpected(*sink.trouble);
    if (!done && !sink.stopped) return std::unexpected(done.error());
    return !sink.stopped;
  };
  auto more = changed ? SqlResult<bool>{true} : look((*candidates)->sql() + few);
  if (more && *more && (changed || looked_at >= few_rows)) more = look((*candidates)->sql());
  if (!more) return std::unexpected(more.error());
  for (const auto& row : waiting) {
    const auto next = take(row);
    if (!next) return std::unexpected(next.error());
    if (!*next) break;
  }
  if (found > most) return std::string{};
  if (!awaited.empty()) {
    const auto locked = session_->lock_rows(awaited, mode, true);
    if (!locked) {
      SqlError error = sql::to_sql_error(locked.error());
      reword(error, late_);
      return std::unexpected(std::move(error));
    }
  }
  parameters.insert(parameters.end(), keys.begin(), keys.end());
  return query.about(found, own + 1);
}

/// With names as the database has them.
std::string Backend::named_whole(std::string_view statement) {
  std::string text = folded(statement);
  const auto schema = with_temporaries();
  const auto path = search_path(*schema);
  const bool twins = std::ranges::any_of(schema->tables, [](const auto& entry) { return sql::is_twin(entry.second.name); });
  if (auto edits = path || twins ? qualified_names(text, *schema, path.value_or(std::vector<std::string>{})) : std::nullopt)
    text = edits->apply();
  return text;
}

/// The rows of a mere FOR UPDATE, if they are not named by their keys, and it can be told which they are. Else all that is looked at is locked.
std::optional<LockingQuery> Backend::found_first(const std::string& text, const sql::Schema& known) const {
  auto query = LockingQuery::of(text, known, true);
  return query && *query && !(*query)->by_key() && !Partition::find(known, (*query)->table().name) ? *std::move(query)
                                                                                                   : std::nullopt;
}

Backend::Tag Backend::run_minding_locks(const Statement& statement, std::span<const sql::Parameter> parameters,
                                        sql::RowSink& rows, bool alone) {
  const bool own = alone && !block_ && !implicit_;
  const auto once = [&]() -> Tag {
    if (auto begun = begin_implicit(); !begun) return std::unexpected(begun.error());
    std::vector<sql::Parameter> all{parameters.begin(), parameters.end()};
    std::string text = named_whole(statement.text);
    for (bool waits = false; !waits;) {
      const auto known = with_temporaries();
      auto query = LockingQuery::of(text, *known);
      if (!query) return std::unexpected(query.error());
      if (!*query) query = found_first(text, *known), waits = true;
      if (!*query) break;
      auto chosen = choose_rows(**query, statement.written.lock_mode, all);
      if (!chosen) return std::unexpected(chosen.error());
      if (chosen->empty()) break;
      text = *std::move(chosen);
    }
    const auto made = make_statement(text);
    if (!made) return std::unexpected(made.error());
    const auto changing = ModifyingCte::of((*made)->sql());
    auto tag = changing ? run_changing(*changing, all, rows, false) : run_sql(**made, all, rows, false);
    if (!tag || !own) return tag;
    auto ended = end_implicit();
    return ended ? std::move(tag) : std::unexpected(ended.error());
  };
  for (int attempt = 1;; ++attempt) {
    auto tag = once();
    if (tag) return tag;
    tag.error().position.reset();  // the client has not written what it is in
    if (!own || tag.error().sqlstate != "40001" || has_sent(rows) || attempt == lock_attempts_max) return tag;
    failed();
  }
}

}  // namespace ddb::pg
