#include "pg/definer/definer.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/catalog/catalog.hpp"
#include "pg/define/names.hpp"
#include "pg/type/defaults.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/access/rights.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema_text/definition_text.hpp"
#include "sql/schema_text/object_descriptor.hpp"
#include "sql/schema_text/policy_text.hpp"
#include "sql/schema_text/record_text.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::pg {

void Definer::skip(bool conditional, SqlState sqlstate, const std::string& message) {
  if (!conditional) stop(sqlstate, message);
  const bool is_duplicate = sqlstate == SqlState::duplicate_schema || sqlstate == SqlState::duplicate_table ||
                            sqlstate == SqlState::duplicate_column || sqlstate == SqlState::duplicate_object;
  notice(Severity::notice, std::string{is_duplicate ? sqlstate.text() : SqlState::successful_completion},
         without_temporary_prefixes(message) + ", skipping");
}

bool Definer::is_superuser() const { return pg::is_superuser(state_.environment); }

void Definer::check_owner(const sql::Table& table, const std::string& kind) {
  if (table.id < temporary_ids && !must(connection_->rights())->owns(table.id))
    stop("42501", "must be owner of " + kind + " " + table.name);
}

void Definer::as_owner(const sql::Table& table, const std::function<void()>& body) {
  const uint64_t caller = state_.environment.role;
  SqlResult<void> done;
  must(connection_.as_owner(table.id, false, [&] {
    if (state_.environment.role != caller) connection_->note_effect();  // the session would repeat the statements as the caller
    done = define::caught(body);
  }));
  must(done);
}

std::string Definer::atomically(bool alone, const std::function<std::string()>& run) {
  return must(executor_.atomically(alone, [&] { return define::caught(run); }));
}

/// One that stands alone is a transaction by itself. Several are one, which ends with them if nothing else belongs to it.
void Definer::run_together(const std::vector<std::string>& statements, bool alone) {
  const bool own = is_own(alone);
  if (!own || statements.size() > 1) begin();
  for (const auto& statement : statements) execute_own(statement);
  if (own) commit();
}

void Definer::replace(const sql::SchemaObject& former, const sql::Schema& before, const std::vector<std::string>& statements) {
  execute(statements);
  const auto after = schema();
  const sql::SchemaObject* const made = after->find_object(sql::parse_statement(statements.back()).head.object.back());
  if (made == nullptr || made->id == former.id) return;
  const std::vector<std::string> were = sql::query_of(former).column_names(), are = sql::query_of(*made).column_names();
  const auto same = std::ranges::mismatch(were, are).in1 - were.begin();
  must(connection_->inherit_rights(former.id, made->id, static_cast<size_t>(same)));
  for (const sql::Trigger& trigger : sql::stored_triggers_on(before, former.name)) execute_own(trigger.sql);
}

std::vector<codec::Value> Definer::first_row(const std::string& query) {
  ReturnedRows found;
  must(unplaced(executor_.execute_sql(*Statement::of_sql(query + " LIMIT 1"), {}, found)));
  return found.kept.rows.empty() ? std::vector<codec::Value>{} : std::move(found.kept.rows.front());
}

void Definer::perform(Statement& statement) {
  NoRows none;
  must(unplaced(performer_.perform(statement, {}, none, false)));
}

void Definer::perform_all(const std::vector<std::string>& statements) {
  for (const std::string& text : statements) perform(*must(unplaced(planner_.read_own(text))));
}

void Definer::lock(const std::string& name, bool alone) {
  if (!alone) begin();
  const auto all = with_temporaries();
  const sql::Table* const table = all->find_table(name);
  if (table == nullptr || table->id >= temporary_ids) return;
  // A rebuild creates them again.
  state_.identities.push_back({table->name, table->identity});
  for (const sql::Index& index : table->indexes) state_.identities.push_back({index.name, {.name = index.identity.name}});
  auto locked = connection_->lock_definition("ALTER TABLE " + sql::quote_name(name));
  if (!locked) reword(locked.error(), state_.timed_out);
  must(locked);
}

void Definer::lock(const sql::SchemaObject& object) {
  begin();
  auto locked = connection_->lock_definition("DROP VIEW " + sql::quote_name(object.name));
  if (!locked) reword(locked.error(), state_.timed_out);
  must(locked);
}

void Definer::switch_triggers(const std::string& table, const DisableTriggers& trigger_switch) {
  const auto schema = with_temporaries();
  const sql::Table* const found = schema->find_table(table);
  if (found == nullptr) stop("42P01", is_missing("relation", table));
  check_owner(*found, "table");
  switches_.set(table, {trigger_switch.of_keys, trigger_switch.of_triggers, state_.environment.role}, transaction_.is_open());
}

void Definer::with_all_rows(const std::function<void()>& steps) {
  SqlResult<void> done;
  session().without_force([&] { done = connection_.policies().needing_all_rows([&] { return define::caught(steps); }); });
  must(done);
}

void Definer::move_rows(const std::string& sql, bool checks_keys) {
  connection_->note_effect();
  const std::string changed = sql::parse_statement(sql).head.dml.table;
  const DisableTriggers before = switches_.told();
  const bool has_triggers = schemas_.without_partition_tables()->has_triggers_or_rules(changed);
  must(switches_.tell_session({.of_keys = !checks_keys, .of_triggers = has_triggers || before.of_triggers}));
  const auto stored = schema();
  const sql::Table* const table = stored->find_table(sql::parse_statement(sql).head.dml.table);
  const auto move = [&] { with_all_rows([&] { execute_own(sql); }); };
  const auto done = define::caught([&] {
    // The owner needs no rights for what a definition does to its rows.
    const bool is_restricted = table != nullptr && stored->access && stored->access->revoked_from_owner(table->id) != 0;
    if (is_restricted && !is_superuser() && must(connection_->rights())->owns(table->id)) as_owner(*table, move);
    else move();
  });
  const auto restored = switches_.tell_session(before);
  must(done), must(restored);
}

std::string Definer::stating(std::string create, sql::ObjectIdentity identity) {
  state_.identities.push_back(sql::StatedIdentity::of(create, std::move(identity)));
  return create;
}

void Definer::after_commit(std::function<void()> action) {
  transaction_.effects().after_commit(
      [this, run = std::move(action)] { connection_.policies().needing_all_rows([&] { return run(), true; }); });
}

void Definer::check_owner(const sql::SchemaObject& view) {
  if (must(connection_->rights())->owns(view.id)) return;
  const sql::ObjectKind kind = view.kind();
  if (kind == sql::ObjectKind::schema) stop("42501", "must be owner of schema " + view.identity.name);
  stop("42501", std::string{"must be owner of "} +
                    (is_type_kind(kind)                 ? "type "
                     : kind == sql::ObjectKind::routine ? "function "
                                                        : "view ") +
                    view.name);
}

void Definer::with_rights_on(const sql::Table& table, const std::function<void()>& body) {
  const auto access = schema()->access;
  const uint64_t owner = access ? access->owner_of(table.id) : sql::everybody;
  const bool is_own_code = owner == sql::everybody || owner == state_.environment.role;  // that its constraints may call
  if (table.id >= temporary_ids || (is_own_code && must(connection_->rights())->owns(table.id))) body();
  else as_owner(table, body);
}

void Definer::restate(std::vector<sql::Restatement> restatements) {
  const auto is_temporary_table = [&](const sql::Restatement& one) {
    return one.id >= temporary_ids && sql::parse_statement(one.sql).head.tag == "CREATE TABLE";
  };
  for (const sql::Restatement& one : restatements)
    if (is_temporary_table(one))
      execute({fmt::format("ALTER TABLE {} SET DEFINITION {}", sql::quote_name(sql::parse_statement(one.sql).head.object.back()),
                           sql::quote_text(one.sql))});
  std::erase_if(restatements, is_temporary_table);
  if (restatements.empty()) return;
  const auto stored = schema();
  for (sql::Restatement& one : restatements)
    if (const auto view = stored->objects().find(one.id); one.is_text() && view != stored->objects().end())
      one.sql = sql::with_object_comment(one.sql, descriptor_of(view->second).comment);
  restate_exactly(restatements);
}

void Definer::restate_exactly(const std::vector<sql::Restatement>& restatements) {
  begin();
  for (const sql::Restatement& one : restatements)
    if (one.is_text()) must(planner_.add_functions_for(one.sql));
  check_stored(connection_->restate(restatements));
}

void Definer::store(const sql::SchemaObject& object) {
  begin();
  check_stored(connection_->define(object));
}

void Definer::store(const sql::Policy& policy) {
  begin();
  check_stored(connection_->define(policy));
}

void Definer::redefine(const sql::SchemaObject& object, sql::ObjectRecord::Definition definition) {
  restate_exactly({sql::Restatement::of(sql::with_definition(object, std::move(definition)))});
}

void Definer::check_stored(SqlResult<void> done) {
  if (!done) reword(done.error(), state_.timed_out);
  must(unplaced(done));
  schemas_.doubt_temporaries();
}

void Definer::store_key_sequence(const std::string& name, sql::KeySequence sequence) {
  const auto stored = schema();
  const sql::Table* const found = stored->find_table(name);
  if (found == nullptr || found->rowid_alias == 0) stop("40001", "table " + name + " has been changed meanwhile");
  const sql::Table& table = *found;
  const std::string& key = table.column(table.rowid_alias)->name;
  check_owner(table, "table");
  if (sequence.name == sequence_name(table.name, key)) sequence.name.clear();
  std::string text = sql::with_key_sequence(table.sql, key, sequence);
  if (text != table.sql) restate({{table.id, std::move(text)}});
}

void Definer::store_constraint_names(const std::string& name, std::string_view column) {
  const auto stored = schema_with(name);
  const sql::Table* const table = stored->find_table(name);
  if (table == nullptr || table->text) return;
  sql::TableText text{*table};
  bool changes = false;
  for (const auto& [constraint, declared] : sql::named_constraints(*table, sql::foreign_keys(*stored, *table))) {
    if (declared->name == constraint) continue;  // two columns of a domain have the same names
    text.rename_constraint(*declared, constraint);
    changes = changes || sql::is_digit(constraint.back()) ||
              (!column.empty() && sql::to_lower(constraint).contains(sql::to_lower(column)));
  }
  if (changes) check_owner(*table, "table"), restate({{table->id, text.print()}});
}

}  // namespace ddb::pg
