#include "pg/definer/definer.hpp"

#include <algorithm>

#include "pg/catalog/catalog.hpp"
#include "pg/define/names.hpp"
#include "pg/type/namespaces.hpp"

namespace ddb::pg {

/// One that stands alone is a transaction by itself. Several are one, which ends with them if nothing else belongs to it.
SqlResult<void> Definer::run_together(const std::vector<std::string>& statements, bool alone) {
  const bool own = is_own(alone);
  if (!own || statements.size() > 1) {
    if (auto begun = transaction_.begin_implicit(); !begun) return begun;
  }
  for (const auto& statement : statements) {
    if (auto done = execute_own(statement); !done) return done;
  }
  return own ? transaction_.end_implicit() : SqlResult<void>{};
}

SqlResult<std::vector<codec::Value>> Definer::first_row(const std::string& query) {
  ReturnedRows found;
  auto done = executor_.execute_sql(*Statement::of_sql(query + " LIMIT 1"), {}, found);
  if (!done) return done.error().position.reset(), std::unexpected(done.error());
  return found.kept.rows.empty() ? std::vector<codec::Value>{} : std::move(found.kept.rows.front());
}

SqlResult<void> Definer::perform(Statement& statement) {
  NoRows none;
  auto done = performer_.perform(statement, {}, none, false);
  if (done) return {};
  done.error().position.reset();
  return std::unexpected(done.error());
}

SqlResult<void> Definer::perform_all(const std::vector<std::string>& statements) {
  for (const std::string& text : statements) {
    auto statement = planner_.read(text);
    if (!statement) return statement.error().position.reset(), std::unexpected(statement.error());
    if (auto done = perform(**statement); !done) return done;
  }
  return {};
}

SqlResult<void> Definer::run_after(const std::vector<std::string>& cascade, const std::vector<std::string>& statements,
                                   bool alone) {
  if (cascade.empty()) return statements.empty() ? SqlResult<void>{} : run_together(statements, alone);
  const bool own = is_own(alone);
  auto done = transaction_.begin_implicit();
  if (done) done = perform_all(cascade);
  if (done) done = execute(statements);
  return done && own ? transaction_.end_implicit() : done;
}

SqlResult<void> Definer::lock(const std::string& name, bool alone) {
  if (auto begun = alone ? SqlResult<void>{} : transaction_.begin_implicit(); !begun) return begun;
  const auto all = with_temporaries();
  const sql::Table* const table = all->find_table(name);
  if (table == nullptr || table->id >= temporary_ids) return {};
  auto locked = connection_->lock_definition("ALTER TABLE " + sql::quote_name(name));
  if (!locked) reword(locked.error(), state_.timed_out);
  return locked;
}

SqlResult<void> Definer::switch_triggers(const std::string& table, const DisableTriggers& relief) {
  const auto schema = with_temporaries();
  const sql::Table* const found = schema->find_table(table);
  if (found == nullptr) return refuse("42P01", "relation \"" + table + "\" does not exist");
  const auto access = state_.roles();
  const sql::Role* const role = access ? access->find(state_.login_role) : nullptr;
  if (state_.login_role != sql::everybody && (role == nullptr || !role->superuser) &&
      owner_oid(*schema, found->id) != role_oid(state_.login_role))
    return refuse("42501", "must be owner of table " + table);
  switches_.set(table, relief, transaction_.is_open());
  return {};
}

SqlResult<void> Definer::move_rows(const std::string& sql) {
  connection_->note_effect();
  const auto fires = [&](const auto& entry) { return speaks_of(sql, entry.second.table); };
  const DisableTriggers before = switches_.told();
  const bool has_triggers = std::ranges::any_of(with_temporaries()->triggers, fires);
  if (auto told = switches_.tell_session({.of_keys = false, .of_triggers = has_triggers || before.of_triggers}); !told)
    return told;
  const auto done = execute_own(sql), restored = switches_.tell_session(before);
  return done ? restored : done;
}

void Definer::after_commit(std::function<void()> action) {
  transaction_.after_commit(
      [this, run = std::move(action)] { connection_.policies().needing_all_rows([&] { return run(), true; }); });
}

}  // namespace ddb::pg
