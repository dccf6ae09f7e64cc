#include "pg/definer/planned_change.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "pg/define/names.hpp"
#include "pg/definer/relation_values.hpp"
#include "pg/depend/policy_meanings.hpp"
#include "pg/depend/reprinter.hpp"
#include "pg/translate/view_source.hpp"
#include "pg/type/list_text.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/schema_text/partition_tree.hpp"

namespace ddb::pg {

PlannedChange::PlannedChange(const Definer& base, const std::vector<depend::Change>& changes) : Definer{base} {
  if (changes.empty()) return;
  adds_overload_ = changes.front().verb == depend::Change::Verb::overload;
  const auto stored = schema(), all = with_temporaries();
  depend::Dependencies dependencies{*stored, reading_of(*all)};
  const auto planned =
      define::caught([&] { plan_ = depend::plan_changes(dependencies, changes, state().settings.strictness()); });
  renames_view_ = std::ranges::any_of(plan_.changes, [&](const depend::Change& change) {
    return change.verb == depend::Change::Verb::rename && stored->find_object(change.object) != nullptr;
  });
  for (const depend::Change& change : changes) {
    const bool renames = change.verb == depend::Change::Verb::rename && change.kind == sql::Reference::Kind::object;
    const bool is_relation = all->find_table(change.object) != nullptr || all->find_view(change.object) != nullptr;
    if (renames && (is_relation || sql::find_sequence(*all, sql::quote_name(change.object))) && RelationValues{*this}.exist())
      renamed_.push_back(change);
  }
  if (planned && (is_idle() || adds_overload_)) return;  // the statement itself is judged
  for (const depend::Change& change : changes) {
    if (const sql::SchemaObject* const view = stored->find_object(change.object)) check_owner(*view);
    if (const sql::Table* const table = stored->find_table(change.object)) check_owner(*table, "table");
  }
  must(planned);
}

Reading PlannedChange::reading_of(const sql::Schema& schema) {
  const auto describe = [this](const std::string& sql) -> SqlResult<std::vector<sql::ColumnInfo>> {
    const auto ready = planner().add_functions_for(sql);
    auto described = ready ? session().describe(sql) : std::unexpected(ready.error());
    if (!described) return std::unexpected(described.error());
    return std::move(described->columns);
  };
  return {.text = "", .schema = schema, .zone = state().settings.zone(), .describe = describe, .spells_casts = adds_overload_};
}

void PlannedChange::run(const std::function<void()>& change, const std::function<void()>& convert) {
  if (is_idle()) return change ? change() : void();
  begin();
  const auto before = with_temporaries();
  const depend::PolicyMeanings meanings{plan_, reading_of(*before)};
  drop_dependents();
  if (change) set_views_aside(), change();
  const auto changed = schema();
  const depend::Reprint texts = depend::reprint(plan_, reading_of(*changed));
  const auto run_on = [&](const std::string& table, const std::string& sql) {
    if (!sql.empty()) with_rights_on(*changed->find_table(table), [&] { execute_own(sql); });
  };
  for (const auto& rebuild : texts.rebuilds) run_on(rebuild.table, rebuild.before);
  restate(texts.restatements);
  restate(texts.relaxed);
  if (convert) convert();
  restate(texts.tightened);
  for (const auto& rebuild : texts.rebuilds) run_on(rebuild.table, rebuild.after);
  const auto after = with_temporaries();
  meanings.check(reading_of(*after));
  for (const depend::Change& one : renamed_)
    RelationValues{*this}.rename(place_of(*before, one.object), place_of(*after, one.new_name));
}

void PlannedChange::run(const std::vector<std::string>& statements, bool alone) {
  if (is_idle()) return run_together(statements, alone);
  const bool own = is_own(alone);
  run([&] { execute(statements); });
  if (own) commit();
}

/// SQLite checks all views when it renames or drops, and would refuse those that are about to get a new text.
void PlannedChange::set_views_aside() {
  const auto all = with_temporaries();
  std::vector<sql::Restatement> blanks;
  for (const auto& [fate, one] : plan_.steps) {
    const bool is_printed =
        fate == depend::Fate::print && one.kind == depend::Dependent::Kind::view && one.form != depend::Dependent::Form::unbound;
    const sql::View* const view = is_printed ? all->find_view(one.holder) : nullptr;
    if (view == nullptr) continue;
    sql::ViewText text = as_view(*view);
    std::string results;
    for (const std::string& name : column_names_of(*view, reading_of(*all))) append(results, "NULL AS " + sql::quote_name(name));
    text.sql = "SELECT " + results, text.query.references.clear();
    if (!results.empty()) blanks.push_back({view->id, printed_view(text)});
  }
  restate(blanks);
}

/// Columns go last, because the statements for their DEFAULTs name them.
void PlannedChange::drop_dependents() {
  using Part = depend::Dependent::Kind;
  std::vector<depend::Dependent> dropped;
  std::set<std::string> told;
  for (const auto& [fate, one] : plan_.steps) {
    if (fate == depend::Fate::dangle)
      notice(Severity::warning, "01000", described(one) + " cannot be called while a type of it is missing");
    if (fate != depend::Fate::drop) continue;
    dropped.push_back(one);
    const bool goes_with_column = one.kind >= Part::default_value && one.kind <= Part::index && one.kind != Part::generated &&
                                  std::ranges::any_of(plan_.changes, [&owner = one.owner](const depend::Change& change) {
                                    return sql::same_name(change.object, owner);
                                  });
    if (!goes_with_column) told.insert(described(one));
  }
  if (!told.empty())
    notice("drop cascades to " + (told.size() == 1 ? *told.begin() : fmt::format("{} other objects", told.size())));
  std::ranges::stable_partition(dropped, [](const auto& one) { return one.kind != Part::column && one.kind != Part::generated; });
  for (const depend::Dependent& one : dropped) drop(one);
}

void PlannedChange::drop(const depend::Dependent& one) {
  using Part = depend::Dependent::Kind;
  const auto all = with_temporaries();
  if (!has_relation(*all, one.owner)) return;
  const std::string holder = sql::quote_name(one.holder), name = sql::quote_name(one.name),
                    owner = qualified_name(*all, one.owner);
  switch (one.kind) {
    case Part::view:
    case Part::routine:
    case Part::domain:
      execute_own("DROP VIEW " + holder);
      return one.holder == one.owner ? void() : execute_own("DROP TABLE " + sql::quote_name(one.owner));
    case Part::attribute: return perform_all({fmt::format("ALTER TYPE {} DROP ATTRIBUTE {}", owner, name)});
    case Part::trigger:
    case Part::rule:
    case Part::policy: return execute_own("DROP TRIGGER " + holder);
    case Part::column:
    case Part::generated:
      if (is_named(partition_key_columns(*all->find_table(one.owner)), one.name))
        define::unsupported("CASCADE to column " + one.name + " of a partition key", "drop table " + owner + " first");
      return perform_all({fmt::format("ALTER TABLE {} DROP COLUMN IF EXISTS {} CASCADE", owner, name)});
    case Part::default_value:
      if (sql::Partition::find(*all, one.owner))
        return perform_all({fmt::format("ALTER TABLE ONLY {} ALTER {} DROP DEFAULT", owner, name)});
      return execute_own(fmt::format("ALTER TABLE {} ALTER COLUMN {} DROP DEFAULT", holder, name));
    case Part::check:
    case Part::foreign_key:
      store_constraint_names(one.holder);
      return execute_own(fmt::format("ALTER TABLE {} DROP CONSTRAINT {}", holder, name));
    case Part::index: return execute_own("DROP INDEX " + name);
    case Part::partition_key: return;
  }
}

}  // namespace ddb::pg
