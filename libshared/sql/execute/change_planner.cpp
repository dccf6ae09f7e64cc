#include "sql/execute/change_planner.hpp"

#include <algorithm>
#include <utility>

#include "sql/bind/effects.hpp"
#include "sql/bind/sources.hpp"
#include "sql/bind/upsert.hpp"
#include "sql/condition/token_conditions.hpp"
#include "sql/condition/volatile_calls.hpp"
#include "sql/parse/assignments.hpp"
#include "sql/parse/change_clauses.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/statement.hpp"
#include "sql/schema_text/firing_triggers.hpp"
#include "sql/schema_text/partition_tree.hpp"
#include "sql/schema_text/table_descriptor.hpp"
#include "sql/schema_text/typed_table.hpp"
#include "sql/write/new_values.hpp"
#include "sql/write/pieces.hpp"
#include "sql/write/plain_stage.hpp"
#include "sql/write/typed_values.hpp"

namespace ddb::sql {

namespace {

bool changes_rows(StatementKind kind) { return kind >= StatementKind::insert && kind <= StatementKind::erase; }

/// Returns the id of the partition whose condition this is; zero: it is that of none.
uint64_t partition_selected_by(const Schema& schema, const Table& root, std::string_view where) {
  if (!descriptor_of(root).partition_key || !has_partition_condition(where)) return 0;
  const std::vector<Partition> all = partitions_of(schema, root.name);
  const auto found = std::ranges::find(all, where, &Partition::condition);
  return found == all.end() ? 0 : found->id;
}

/// SQLite runs a subquery of SET or RETURNING once if it does not depend on the row, but again for each piece.
bool has_volatile_query(const ParsedStatement& s, VolatileCalls calls) {
  const auto is_volatile = [&](const SyntaxNode& node) { return node.is(NodeKind::subquery) && calls.in(node.span); };
  return s.tree().may_have(s.head.dml.set, is_volatile) || s.tree().may_have(s.head.dml.returning, is_volatile);
}

/// P16: each key that the change writes belongs to a row that it has read, unless it has read nothing yet. Another key would count as
/// unchanged since the reused timestamp, and an earlier commit there would fail the transaction.
bool reads_before_it_writes(const ParsedStatement& s, const Table& table) {
  if (table.text || (s.head.kind == StatementKind::insert && count_selects(s) > 0)) return false;
  const Assigned assigned = assigned_by(s);
  return assigned == nullptr || std::ranges::all_of(*assigned, [&](const std::string& name) {
           const Column* const column = table.find_column(name);
           return column != nullptr && std::ranges::count(table.key_columns(), column->id, &KeyColumn::column) == 0;
         });
}

RowEvents events_of(const Head& head, const Table& table) {
  const bool may_replace = head.dml.on_conflict == OnConflict::replace || descriptor_of(table).has_conflict_clause;
  return {.inserts = head.kind == StatementKind::insert,
          .updates = head.kind == StatementKind::update || !head.dml.upsert.empty(),
          .deletes = head.kind == StatementKind::erase || may_replace};
}

/// RT5. These are called once, so they need not see the rows that the statement writes.
bool has_only_marked_calls(const ParsedStatement& s) {
  bool found = false;
  for (const SyntaxNode& node : s.tree().nodes()) {
    if (!node.is(NodeKind::call) || !s.is(node.token, call_function)) continue;
    if (!is_marked_call(s, node)) return false;
    found = true;
  }
  return found;
}

/// Whether each ON CONFLICT has DO NOTHING, or the condition CASE WHEN (...) THEN 0 ELSE raise_error(...) END, which is never true.
bool never_updates(const ParsedStatement& s, const DmlHead& head) {
  return std::ranges::all_of(upsert_clauses(s, head), [&](const UpsertClause& upsert) {
    const auto [first, last] = upsert.where;
    if (upsert.set.empty()) return true;
    if (upsert.where.empty() || !s.is(first, "CASE") || !s.is(first + 1, "WHEN") || !s.symbol(first + 2, "(")) return false;
    const size_t then = skip_parentheses(s, first + 2, last);
    return then + 4 < last && s.is(then, "THEN") && s.at(then + 1) == "0" && s.is(then + 2, "ELSE") &&
           s.is(then + 3, "raise_error") && skip_parentheses(s, then + 4, last) + 1 == last;
  });
}

}  // namespace

SqlResult<Plan> ChangePlanner::plan(const ParsedStatement& s, const Head& head) const {
  const DmlHead& dml = head.dml;
  const auto& hosts = temporary_.triggers().temporary_hosts();
  for (const std::string& host : hosts)
    if (auto ready = stages_.prepare(host, true); !ready) return std::unexpected(to_sql_error(ready.error()));
  if (temporary_.owns(dml.schema, dml.table)) {
    if (s.head.kind == StatementKind::explain) return of_unknown(s);
    return hosts.empty() ? of_temporary(s) : of_view(s, head);
  }
  if (const Table* const table = schema_.find_table(dml.table))
    return ChangeClauses::fits(s, dml) ? of_table(s, head, *table) : std::unexpected(refusal_without_tree(s));
  return schema_.find_object(dml.table) != nullptr ? of_view(s, head) : of_unknown(s);
}

SqlResult<Plan> ChangePlanner::of_temporary(const ParsedStatement& s) const {
  const auto instead = temporary_.triggers().translate(s, schema_);
  if (!instead) return std::unexpected(to_sql_error(instead.error()));
  const auto prepare_instead = [&] {
    return Query::prepare(db_, **instead, true).transform_error([](Error error) { return to_sql_error(std::move(error)); });
  };
  auto plan = plan_of(s, *instead ? prepare_instead() : prepare_whole(s), TemporaryDdlPlan{});
  if (plan && *instead) plan->columns.clear();
  if (!plan || !changes_rows(s.head.kind)) return plan;
  const auto added = add_programs(s, nullptr, *plan, plan->body.emplace<TemporaryChangePlan>().programs);
  return added ? std::move(plan) : std::unexpected(added.error());
}

SqlResult<Plan> ChangePlanner::of_unknown(const ParsedStatement& s) const {
  return of_triggers(s, prepare_whole(s), {.on_conflict = s.head.dml.on_conflict});
}

SqlResult<Plan> ChangePlanner::of_view(const ParsedStatement& s, const Head& head) const {
  const DmlHead& dml = head.dml;
  const bool claims = dml.on_conflict != OnConflict::none && dml.on_conflict != OnConflict::abort;
  if (auto ready = stages_.prepare(dml.table, claims); !ready) return std::unexpected(to_sql_error(ready.error()));
  const Replacements changes = for_read_tables(s, true);
  // SQLite 3.40 takes RETURNING for an INSTEAD OF trigger: it would return the rows, and store none.
  if (!dml.returning.empty()) {
    const SyntaxNode* const returning = ChangeClauses::fits(s, dml) ? ChangeClauses{s, dml}.returning : nullptr;
    if (returning == nullptr) return std::unexpected(refusal_without_tree(s));
    Replacements without = changes;
    without.remove(*returning);
    if (const auto judged = prepare(s, without); !judged) return std::unexpected(judged.error());
  }
  auto plan = of_triggers(s, prepare(s, changes), {.on_conflict = dml.on_conflict, .claims = claims});
  // RT1: RETURNING does not see what the view's functions write. A rule's RETURNING reads just that.
  const auto is_program = [&](const Trigger* trigger) { return programs_.runs(*trigger); };
  if (auto* const change = plan ? plan->as<ViewChangePlan>() : nullptr;
      change != nullptr && change->programs.each_row && !dml.returning.empty() && options_.statement_snapshots &&
      std::ranges::all_of(schema_.triggers_and_rules_of(dml.table), is_program))
    change->staging.snapshot = Staging::Snapshot::needed;
  return plan;
}

/// The statement writes no stage itself, though its triggers may.
SqlResult<Plan> ChangePlanner::of_triggers(const ParsedStatement& s, SqlResult<Query> query, Staging staging) const {
  if (s.head.kind == StatementKind::explain) return plan_of(s, std::move(query), ExplainPlan{});
  auto plan = plan_of(s, std::move(query), ViewChangePlan{.staging = staging});
  if (!plan || !changes_rows(s.head.kind)) return plan;
  const auto added = add_programs(s, nullptr, *plan, std::get<ViewChangePlan>(plan->body).programs);
  return added ? std::move(plan) : std::unexpected(added.error());
}

SqlResult<Plan> ChangePlanner::of_table(const ParsedStatement& s, const Head& head, const Table& table) const {
  const auto changed = author_ == Author::row_change ? nullptr : with_new_values(s, head, table, schema_, programs_, db_);
  if (!changed) return std::unexpected(changed.error());
  if (!*changed) return must_convert(s, table) ? with_types(s, head, table) : on_stage(s, head, table);
  const ParsedStatement& own = **changed;
  auto plan = with_types(own, explained_head(own), table);
  if (plan) plan->parameters = parameter_names(s);
  else plan.error().position.reset();
  return plan;
}

/// A translation converts the client's values, but trusts those of other columns, and knows nothing of triggers in SQLite's dialect.
bool ChangePlanner::must_convert(const ParsedStatement& s, const Table& table) const {
  if (!is_typed(table)) return false;
  if (!options_.converts_values) return true;
  if (author_ == Author::row_change) return programs_.has_bodies(table.name);
  return author_ == Author::executor || reads_untyped(s, schema_);
}

SqlResult<Plan> ChangePlanner::with_types(const ParsedStatement& s, const Head& head, const Table& table) const {
  const StatementPtr typed = with_typed_values(s, head.dml, table);
  if (!typed) return on_stage(s, head, table);
  auto plan = on_stage(*typed, explained_head(*typed), table);
  if (!plan) {
    plan.error().position.reset();
    return std::unexpected(plan.error().sqlstate == "0A000" ? plan.error() : refusal(s, head.dml, table, plan.error()));
  }
  plan->parameters = parameter_names(s);
  if (Insertion* const rows = plan->insertion()) {
    rows->plain = PlainInsert::of(s, table, schema_);
    if (rows->plain) rows->plain->use_types(schema_);
  }
  return plan;
}

SqlResult<Plan> ChangePlanner::on_stage(const ParsedStatement& s, const Head& head, const Table& table) const {
  if (!ChangeClauses::fits(s, head.dml)) return std::unexpected(refusal_without_tree(s));  // a pass has made it too high
  const Staging staging = staging_of(s, head, table);
  if (auto ready = stages_.prepare(table.name, staging.claims); !ready) return refuse(ready.error());
  const Replacements changes = for_read_tables(s, true);
  Replacements staged = changes;
  const auto load = move_to_stage(s, head, table, staging, staged);
  if (!load) return std::unexpected(load.error());
  auto plan = plan_of(s, prepare(s, staged), TableChangePlan{.table = table.id, .staging = staging});
  if (!plan) return std::unexpected(refusal(s, head.dml, table, plan.error()));
  if (s.head.kind == StatementKind::explain) {
    plan->body = ExplainPlan{};
    if (!*load || !s.head.explains_plan) return plan;
    // The load finds the rows, not the stage.
    if (auto shown = Query::prepare(db_, lay_out((*load)->query, &s))) plan->main = *std::move(shown);
    return plan;
  }
  auto& change = std::get<TableChangePlan>(plan->body);
  if (head.kind == StatementKind::insert) {
    change.rows = insertion_of(s, table);
  } else {
    auto search = search_of(s, table, (*load)->query, *plan);
    if (!search) return std::unexpected(search.error());
    change.rows = *std::move(search);
  }
  if (auto added = add_programs(s, &table, *plan, change.programs); !added) return std::unexpected(added.error());
  if (Insertion* const rows = plan->insertion()) rows->can_lift &= !change.programs.triggers && !plan->calls;
  if (!change.programs.each_row && author_ != Author::row_change) add_shortcuts(s, table, changes, *plan);
  return plan;
}

Staging ChangePlanner::staging_of(const ParsedStatement& s, const Head& head, const Table& table) const {
  const DmlHead& dml = head.dml;
  Staging staging{.on_conflict = dml.on_conflict,
                  .claims = head.kind != StatementKind::erase && needs_claims(dml, table),
                  .only_ignores = dml.upsert.empty() ? dml.on_conflict == OnConflict::ignore : never_updates(s, dml)};
  const auto is_program = [&](const Trigger& trigger) { return programs_.runs(trigger); };
  if (options_.statement_snapshots && allows_snapshot(schema_, table, events_of(head, table), is_program))
    staging.snapshot =
        may_see_own_rows(s, head, {table, schema_, &temporary_}) ? Staging::Snapshot::needed : Staging::Snapshot::implied;
  return staging;
}

/// Makes the changes those of the statement on the stage, and returns the query that loads its rows.
SqlResult<std::optional<RowLoad>> ChangePlanner::move_to_stage(const ParsedStatement& s, const Head& head, const Table& table,
                                                               const Staging& staging, Replacements& changes) const {
  const bool searches = head.kind != StatementKind::insert;
  LoadedOnce once = searches ? VolatileCalls{db_, schema_, s}.loaded_once(head.dml) : LoadedOnce{};
  once.rows |= searches && names_temporary(s) && temporary_.has_view();
  once.rows |= may_choose_otherwise(s, head.dml, {table, schema_, &temporary_}, staging.snapshot != Staging::Snapshot::none);
  if (author_ == Author::row_change) once = {};  // its row is chosen already, and no load may run that would note it
  if (once.rows) {                               // SQLite judges the whole statement, which is about to be taken apart
    Replacements whole = changes;
    sql::move_to_stage(s, head, table, whole, Place::top);
    if (auto judged = prepare(s, whole); !judged) return std::unexpected(refusal(s, head.dml, table, judged.error()));
  }
  if (!searches) return sql::move_to_stage(s, head, table, changes, Place::top);
  Replacements with_tokens = changes;
  auto load = sql::move_to_stage(s, head, table, changes, Place::top, once);
  if (!name_token_conditions(s, schema_, with_tokens)) return load;
  const auto narrowed = sql::move_to_stage(s, head, table, with_tokens, Place::top, once);  // only the load reads an index
  return Query::prepare(db_, *lay_out(narrowed->query)) ? narrowed : load;
}

SqlResult<Search> ChangePlanner::search_of(const ParsedStatement& s, const Table& table, const Subtree& load,
                                           const Plan& plan) const {
  const DmlHead& dml = s.head.dml;
  const bool deletes = s.head.kind == StatementKind::erase;
  auto query = Query::prepare(db_, lay_out(load));
  if (!query) return std::unexpected(to_sql_error(query.error()));
  Search search{.load = *std::move(query)};
  if (goes_in_pieces(s, s.head, {table, schema_, &temporary_}) && !has_volatile_query(s, {db_, schema_, s}))
    search.pieces =
        deletes && plan.columns.empty() && has_plain_stage(table, schema_) ? Search::Pieces::by_keys : Search::Pieces::staged;
  if (deletes && dml.order_limit.empty())
    search.emptied = dml.where.empty() ? table.id : partition_selected_by(schema_, table, s.cut(dml.where));
  return search;
}

Insertion ChangePlanner::insertion_of(const ParsedStatement& s, const Table& table) const {
  const DmlHead& dml = s.head.dml;
  const bool has_triggers = schema_.has_triggers_or_rules(table.name);
  Insertion rows{.one_row = dml.rows.size() == 1,
                 .can_lift = !has_triggers && dml.on_conflict != OnConflict::fail && !descriptor_of(table).fails_on_conflict};
  if (!has_triggers) rows.proposed = columns_set_as_proposed(s, dml, table);
  if (const Assigned names = dml.upsert.empty() ? nullptr : assigned_by(s))
    for (size_t i = 0; i < table.columns.size(); ++i)
      if (std::ranges::any_of(*names, [&](const std::string& name) { return same_name(name, table.columns[i].name); }))
        rows.maybe_proposed.push_back(i);
  return rows;
}

/// Adds the ways in which a change can do without the stage, or without having all its rows there.
void ChangePlanner::add_shortcuts(const ParsedStatement& s, const Table& table, const Replacements& changes, Plan& plan) const {
  auto& change = std::get<TableChangePlan>(plan.body);
  plan.reuses_snapshot = !plan.calls && !schema_.has_triggers_or_rules(table.name) && reads_before_it_writes(s, table);
  if (Insertion* const rows = plan.insertion()) {
    const size_t programs = change.programs.triggers ? change.programs.triggers->all.size() : 0;  // they run after all rows (RT3)
    // The rows of a source are inserted by a statement whose privileges are checked, which the executor's own must not be.
    if (author_ == Author::client && schema_.triggers_and_rules_of(table.name).size() <= programs)
      rows->source = source_of(s, table, changes);
    rows->plain = PlainInsert::of(s, table, schema_);
  }
  if (!plan.reads_temporary) change.by_key = ByKey::of(ByKeyForm::of_change(s, schema_, {db_, stages_, changes}));
  if (change.by_key || (plan.search() != nullptr && plan.search()->pieces != Search::Pieces::none)) return;
  const auto form = row_by_row_form(s, s.head, {table, schema_, &temporary_}, change.staging.snapshot != Staging::Snapshot::none);
  const bool is_late = form == RowByRowForm::values_late && !plan.reads_temporary;  // a write would end a temporary table's scan
  if (form == RowByRowForm::values_first || is_late) change.overflow = {std::string{s.text}, is_late};
}

std::optional<Insertion::Source> ChangePlanner::source_of(const ParsedStatement& s, const Table& table,
                                                          const Replacements& changes) const {
  const auto source = separate_source(s, table, schema_, changes);
  auto query = source ? Query::prepare(db_, lay_out(*source)) : std::unexpected(Error{});
  if (!query) return std::nullopt;
  PrintedStatement row{insert_of_one_row(s, static_cast<size_t>(query->columns()))};
  return Insertion::Source{*std::move(query), std::move(row)};
}

/// Also notes whether the plan calls functions. `table`: nullptr unless the target is a stored one.
SqlResult<void> ChangePlanner::add_programs(const ParsedStatement& s, const Table* table, Plan& plan,
                                            ChangePrograms& programs) const {
  const DmlHead& dml = s.head.dml;
  if (author_ == Author::row_change || dml.target.empty()) {
    if (table == nullptr && plan.effects.calls_routine) plan.calls.emplace();
    return {};
  }
  const bool is_temporary = table == nullptr && temporary_.owns(dml.schema, dml.table);
  const auto triggers = programs.triggers = programs_.of(dml.table, is_temporary);
  const bool inserts = plan.kind == StatementKind::insert;
  const auto has_call = [](const Column& column) { return calls_routine(column.default_sql); };
  const bool by_default =
      inserts && (table != nullptr ? std::ranges::any_of(table->columns, has_call) : temporary_.calls_routine());
  if (by_default || plan.effects.calls_routine) plan.calls = RoutineUse{.calls_stable = by_default || has_stable_call(s)};
  if (!triggers && !plan.calls) return {};
  programs.assigned = !dml.upsert.empty() && never_updates(s, dml) ? nullptr : assigned_by(s);
  const Event event = inserts ? Event::insert : plan.kind == StatementKind::update ? Event::update : Event::erase;
  const bool before =
      triggers && (triggers->needs_each_row(event) || (programs.assigned && triggers->needs_each_row(Event::update)));
  using Target = RowChange::Target;
  const Target target = table != nullptr                                         ? Target::table
                        : is_temporary && !temporary_.text_of(dml.table).empty() ? Target::temporary
                                                                                 : Target::view;
  if (!before && (!plan.calls || target == Target::view)) return {};
  auto change = RowChange::of(s, target, table, db_);
  if (!change) return std::unexpected(change.error());
  programs.each_row = {.change = *std::move(change), .fires_before = before};
  if (!plan.calls) return {};
  const StatementPtr source = programs.each_row->change.source.parsed();
  const StatementEffects effects = all_effects_of(*source);
  programs.each_row->source_calls =
      (before ? effects.calls_volatile_routine : effects.calls_routine) && !has_only_marked_calls(*source);
  return {};
}

/// SQLite's words about the user's own text, where it refuses that too: the rewritten one may have other columns.
SqlError ChangePlanner::refusal(const ParsedStatement& s, const DmlHead& head, const Table& table, SqlError error) const {
  const auto judged = prepare(s, rename_target(s, head, table));
  if (judged) return error;
  return judged.error();
}

/// Mostly SQLite finds a syntax error. Otherwise it would only say that a read table cannot be changed.
SqlError ChangePlanner::refusal_without_tree(const ParsedStatement& s) const {
  const auto judged = prepare(s, Replacements{s});
  if (!judged && (judged.error().position || judged.error().sqlstate == "42601" || judged.error().sqlstate == "54001"))
    return judged.error();
  return to_sql_error(
      {SqlState::statement_too_complex, "the statement is nested too deeply", "compute its inner parts in earlier statements"});
}

}  // namespace ddb::sql
