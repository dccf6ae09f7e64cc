#include "pg/definer/alter_definer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/constraints.hpp"
#include "pg/catalog/domain_columns.hpp"
#include "pg/define/names.hpp"
#include "pg/define/partition.hpp"
#include "pg/define/sequence.hpp"
#include "pg/define/text.hpp"
#include "pg/definer/partition_alteration.hpp"
#include "pg/definer/planned_change.hpp"
#include "pg/parse/scan.hpp"
#include "pg/type/defaults.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/system_relations.hpp"
#include "sql/change/add_primary_key.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/head.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema/twin_names.hpp"
#include "sql/schema_text/old_definitions.hpp"
#include "sql/schema_text/row_security.hpp"

namespace ddb::pg {

namespace {

/// The one that belongs to a column, and that no other draws from.
std::vector<std::string> drops_of_sequence(const sql::Schema& schema, const sql::Table& table, const std::string& column) {
  const std::string name = sql::drawn_by(*table.find_column(column));
  const auto found = name.empty() ? std::nullopt : sql::find_sequence(schema, name);
  const auto draws = [&](const sql::Column& one) { return sql::drawn_by(one) == name; };
  if (!found || std::ranges::count_if(table.columns, draws) > 1 ||
      !is_named(sql::sequences_of(schema, table), found->table->name))
    return {};
  return {"DROP TABLE " + sql::quote_name(found->table->name)};
}

/// Those that it may restart. Only setval() makes an action a query.
std::vector<std::string> sequences_set_by(const AlterCommand& command, const sql::Schema& schema) {
  const sql::Table* const table = schema.find_table(command.table);
  const auto is_query = [](const auto& action) {
    return sql::parse_statement(action.sql).head.kind == sql::StatementKind::select;
  };
  if (table == nullptr || std::ranges::none_of(command.actions, is_query)) return {};
  std::vector<std::string> names = sql::sequences_of(schema, *table);
  if (sql::has_key_sequence(*table)) names.push_back(sql::key_sequence_name(schema, *table));
  return names;
}

/// What an action means for the dependents of its table.
std::vector<depend::Change> changes_by(const AlterCommand::Action& action, const sql::Table* table) {
  using Verb = depend::Change::Verb;
  constexpr auto column = sql::Reference::Kind::column;
  if (table == nullptr) return {};
  if (!action.dropped.empty()) return {{Verb::drop, table->name, column, action.dropped, "", action.cascades}};
  if (!action.renamed.empty()) return {{Verb::rename, table->name, column, action.renamed, action.renamed_to}};
  if (!action.renamed_to.empty()) return {depend::Change::renaming(table->name, action.renamed_to)};
  if (action.adds_column) return {{Verb::extend, table->name, column}};
  std::vector<depend::Change> out;
  for (const std::string& name : action.retyped) out.push_back({Verb::redefine, table->name, column, name});
  return out;
}

/// The sequence of the table's key, with the name that it keeps through a rename; nullopt: the action does not concern it.
std::optional<sql::KeySequence> kept_sequence(const AlterCommand::Action& action, const sql::Schema& schema,
                                              const sql::Table* table, const sql::Strictness& strictness) {
  const sql::Column* const key = table == nullptr || action.renamed_to.empty() ? nullptr : table->column(table->rowid_alias);
  if (key == nullptr || table->text || sql::Sequence::of(*table)) return std::nullopt;
  if (!action.renamed.empty() && !sql::same_name(action.renamed, key->name)) return std::nullopt;
  sql::KeySequence kept = sql::key_sequence_of(*table);
  kept.name = sql::key_sequence_name(schema, *table);
  if (action.renamed.empty()) kept.name = define::beside(schema, action.renamed_to, sql::name_within(*table, kept.name));
  if (kept.name == sql::key_sequence_name(schema, *table)) return kept;
  // What draws from it would find a namesake in the new schema instead.
  const auto is_taken = [&](const std::string& name) {
    const auto other = sql::find_sequence(schema, sql::quote_name(name));
    return has_relation(schema, name) || (other && other->of_key() && sql::key_sequence_name(schema, *other->table) == name);
  };
  if (is_taken(kept.name) && !strictness.allows(sql::Leniency::taken_name))
    stop("42P07", exists_already("relation", std::string{place_of(schema, kept.name).name}));
  kept.name = free_name(kept.name, is_taken);
  return kept;
}

/// Refuses DROP NOT NULL of an identity, or of a column of the primary key.
void check_may_be_null(const sql::Table& table, const std::string& alter) {
  const auto wanted = sql::parse_alter_table(alter);
  const bool drops = wanted && wanted->change == sql::AlterTable::Change::drop_not_null;
  const sql::Column* const column = drops ? table.find_column(wanted->name) : nullptr;
  if (column == nullptr) return;
  if (sql::identity_of(*column) != sql::Identity::none)
    stop("42601", fmt::format("column \"{}\" of relation \"{}\" is an identity column", column->name, table.name));
  if (is_in_primary_key(table, *column)) stop("42P16", fmt::format("column \"{}\" is in a primary key", column->name));
}

/// False: the plain statement has to run, which words what is wrong.
bool can_have_key(const sql::Schema& schema, const sql::AddPrimaryKey& key) {
  uint64_t next_id = schema.next_id;
  return sql::clustered_by(key, schema, next_id).has_value();
}

}  // namespace

std::string AlterDefiner::alter(const AlterCommand& command, bool alone) {
  if (schemas().has_partitions() && Partition::find(*with_temporaries(), command.table))
    return PartitionAlteration{*this, relations_, command}.run(alone);
  if (command.if_exists && with_temporaries()->find_table(command.table) == nullptr)
    return skip(true, "42P01", is_missing("relation", command.table)), "ALTER TABLE";
  // A key's sequence and index are called as their table is: when that was renamed, they were.
  const bool followed = command.actions.size() == 1 && command.actions[0].renamed.empty() &&
                        !command.actions[0].renamed_to.empty() && !relation_number(*schema(), command.table) &&
                        relation_number(*schema(), command.actions[0].renamed_to) &&
                        schema()->relation_id(command.actions[0].renamed_to) == 0 &&
                        schema()->find_index(command.actions[0].renamed_to) == nullptr &&
                        find_system_relation(command.actions[0].renamed_to) == nullptr;
  if (followed) return "ALTER TABLE";
  const bool own = is_own(alone);
  // What to run is decided by the schema, so that has to be the one after the wait.
  const bool depends = std::ranges::any_of(command.actions, [](const auto& action) { return !action.column.empty(); });
  lock(command.table, own && !depends && command.actions.size() <= 1);
  may_alter(command);
  for (const std::string& sequence : own ? std::vector<std::string>{} : sequences_set_by(command, *schema()))
    must(transaction().effects().restarts().note(sql::quote_name(sequence)));
  const auto triggers = routines_.take_triggers(command);
  for (std::span rest{command.actions}; !rest.empty();) {
    size_t count = 1;  // the statements that change types are one change
    while (count < rest.size() && !rest.front().retyped.empty() && !rest[count].retyped.empty()) ++count;
    const AlterCommand::Action& first = rest.front();
    if (!first.renamed.empty() || !first.constraint.empty()) store_constraint_names(command.table, first.renamed);
    const auto sequence = kept_sequence(first, *schema(), schema()->find_table(command.table), state().settings.strictness());
    const auto before = schemas().has_partitions() ? with_temporaries() : nullptr;
    const bool has_partitions = before && !partitions_of(*before, command.table).empty();
    if (sequence || (has_partitions && PartitionAlteration::follows(first))) begin();
    std::vector<depend::Change> changes = changes_by(first, schema()->find_table(command.table));
    if (const std::string was = sequence ? sql::key_sequence_name(*schema(), *schema()->find_table(command.table)) : "";
        sequence && was != sequence->name)
      changes.push_back(depend::Change::renaming(was, sequence->name));
    PlannedChange change{*this, changes};
    change.run([&] {
      for (const AlterCommand::Action& action : rest.first(count))
        act(command, action, own && triggers.empty() && command.actions.size() == 1);
      if (sequence) store_key_sequence(first.renamed.empty() ? first.renamed_to : command.table, *sequence);
    });
    if (has_partitions) PartitionAlteration{*this, relations_, command}.follow(*before, first);
    if (has_partitions && first.constraint.empty() && !PartitionAlteration::follows(first))
      PartitionAlteration{*this, relations_, command}.adopt_keys(*before);
    rest = rest.subspan(count);
  }
  routines_.give_triggers(triggers);
  if (own) commit();
  return "ALTER TABLE";
}

/// Returns the column of a SET or DROP NOT NULL if only its domain forbids NULL so far.
static const sql::Column* filled_by_domain(const sql::Schema& schema, const sql::Table& table, const std::string& statement) {
  const auto change = schema.types.empty() ? std::nullopt : sql::parse_alter_table(statement);
  using enum sql::AlterTable::Change;
  const bool is_of_nulls = change && (change->change == set_not_null || change->change == drop_not_null);
  const sql::Column* const column = is_of_nulls ? table.find_column(change->name) : nullptr;
  return column != nullptr && has_not_null_of_domain(schema, table, *column) ? column : nullptr;
}

/// `sole`: it is all that the statement does.
void AlterDefiner::act(const AlterCommand& command, const AlterCommand::Action& action, bool sole) {
  if (action.key_sequence) return begin(), store_key_sequence(command.table, *action.key_sequence);
  const std::string &column = action.column, &called = action.constraint, &dropped = action.dropped, &new_name = action.new_name,
                    &makes = action.index;
  const bool temporary = command.table.starts_with(temporary_prefix);
  const auto schema = schema_with(command.table);
  const auto* table = schema->find_table(command.table);
  if (action.relaxes_column && table != nullptr) check_may_be_null(*table, action.sql);
  const bool is_stored = table != nullptr && !temporary && !schema->views.contains(table->id);
  if (const sql::Column* const filled = is_stored ? filled_by_domain(*schema, *table, action.sql) : nullptr) {
    check_owner(*table, "table");
    if (action.relaxes_column) return;
    // The column's own NOT NULL must outlast that of the domain.
    return begin(), restate({{table->id, sql::with_second_not_null(table->sql, filled->name)}});
  }
  std::string sql = action.sql;
  std::string constraint = called;
  // What has no name of its own is called as its table is, schema and all.
  const Place place = place_of(*schema, command.table);
  const std::string beside = sql::stored_name_of(*schema, {place.schema, called});
  const std::string whole = called.starts_with(place.name) && schema->find_table_of_index(beside) != table
                                ? command.table + called.substr(place.name.size())
                                : beside;
  const auto has_index_for = [&](const std::string& name) {
    const sql::Index* const found = schema->find_table_of_index(name) == table ? schema->find_index(name) : nullptr;
    return found != nullptr &&
           (found->identity.kind == sql::ObjectKind::constraint || sql::may_be_old_constraint(*table, *found));
  };
  const auto has_constraint = [&](const std::string& name) {
    if (table == nullptr || table->sql.empty() || name.empty()) return false;
    return has_index_for(name) || sql::key_constraint(*table, name) != nullptr ||
           std::ranges::count(sql::named_constraints(*table, sql::foreign_keys(*schema, *table)), name,
                              &sql::NamedConstraint::name) > 0;
  };
  const bool is_given = called == whole || has_constraint(called);
  if (!called.empty() && !is_given) {
    constraint = whole;
    sql = fmt::format("ALTER TABLE {} {} CONSTRAINT {}", sql::quote_name(command.table), new_name.empty() ? "DROP" : "RENAME",
                      sql::quote_name(whole));
    if (!new_name.empty()) sql += " TO " + define::plain_name(new_name);
  }
  const bool index = !constraint.empty() && table != nullptr && has_index_for(constraint);
  const bool there = constraint.empty() ? table != nullptr && table->find_column(column) != nullptr : has_constraint(constraint);
  if (!column.empty() && there != action.wanted) {
    notice(fmt::format("{} \"{}\" of relation \"{}\" {}, skipping", constraint.empty() ? "column" : "constraint", column,
                       command.table, there ? "already exists" : "does not exist"));
    return;
  }
  if (index && !new_name.empty()) {
    relations_.rename_index({.index = constraint, .name = temporary ? temporary_name(new_name) : new_name}, false);
    return;
  }
  if (!dropped.empty() && table != nullptr && table->find_column(dropped) == nullptr)
    stop("42703", fmt::format("column \"{}\" of relation \"{}\" does not exist", dropped, command.table));
  if (there && !constraint.empty() && new_name.empty()) relations_.release_key(*table, constraint, action.cascades);
  if (!constraint.empty() && new_name.empty() ? drop_numbering_key(sql, command.table, constraint) : add_key(sql, sole)) return;
  const bool adds = action.adds_column;
  const auto all = adds || !dropped.empty() ? with_temporaries() : nullptr;
  const sql::Table* const rows = all ? all->find_table(command.table) : nullptr;
  if (rows != nullptr) types_.follow_row_type(*rows, adds);
  std::vector<std::string> statements;
  if (!dropped.empty() && table != nullptr) statements = what_goes_with(*table, dropped);
  if (!makes.empty()) {
    const std::string name =
        free_name(makes, [&](const std::string& one) { return schema->find_table_of_index(one) != nullptr; });
    statements.push_back((action.deferrable ? "CREATE INDEX " : "CREATE UNIQUE INDEX ") + sql::quote_name(name) + sql);
  } else if (index) {
    statements.push_back("DROP INDEX " + sql::quote_name(constraint));
  }
  if (!index && makes.empty() && !sql.empty()) statements.push_back(sql);
  if (!dropped.empty() && table != nullptr)
    std::ranges::move(drops_of_sequence(*schema, *table, dropped), std::back_inserter(statements));
  run_together(statements, sole);
}

/// A key or an index that a column is in goes with it; SQLite would keep the column.
std::vector<std::string> AlterDefiner::what_goes_with(const sql::Table& table, const std::string& column) {
  const std::string drop = "ALTER TABLE " + sql::quote_name(table.name) + " DROP CONSTRAINT ";
  const sql::Column* const dropped = table.find_column(column);
  std::vector<std::string> out;
  if (dropped == nullptr) return out;
  const auto schema = schema_with(table.name);
  for (const IndexView& index : indexes_of(table)) {
    if (std::ranges::count(index.columns, dropped->id, &sql::KeyColumn::column) == 0 && !is_named(index.words.included, column))
      continue;
    const bool alone = schema->find_table_of_index(index.name) != nullptr;
    out.push_back(alone ? "DROP INDEX " + sql::quote_name(index.name) : drop + sql::quote_name(index.name));
  }
  for (const ConstraintView& one : constraints_around(*schema, {table.name})) {
    const bool in_it = std::ranges::count(one.columns, table.position(dropped->id) + 1) > 0;
    if (in_it && one.table->id == table.id) out.push_back(drop + sql::quote_name(one.name));
  }
  return out;
}

/// 42P16: it changes a column of the partition key.
void AlterDefiner::may_alter(const AlterCommand& command) {
  const auto schema = with_temporaries();
  const sql::Table* const table = schema->find_table(command.table);
  if (table == nullptr) return;
  const std::vector<std::string> key = partition_key_columns(*table);
  for (const AlterCommand::Action& action : command.actions)
    for (const std::string& changed : action.dropped.empty() ? action.retyped : std::vector{action.dropped})
      if (is_named(key, changed))
        stop("42P16", fmt::format("cannot {} column \"{}\" because it is part of the partition key of relation \"{}\"",
                                  action.dropped.empty() ? "alter" : "drop", changed, command.table));
}

/// ADD PRIMARY KEY; false: it is another change.
///
/// SQL reorders the rows after the commit, while others work. Nobody else knows a table that this transaction has created or rewritten, so
/// it gets its key at once, for the ON CONFLICT and the foreign keys that follow.
bool AlterDefiner::add_key(const std::string& sql, bool alone) {
  const auto key = sql::parse_add_primary_key(sql);
  const auto schema = schema_with(key ? key->table : "");
  const sql::Table* table = key ? schema->find_table(key->table) : nullptr;
  if (table == nullptr) return false;
  std::vector<std::string> statements;
  for (const std::string& name : key->columns)
    if (const sql::Column* const column = table->find_column(name); column != nullptr && !column->not_null)
      statements.push_back("ALTER TABLE " + sql::quote_name(table->name) + " ALTER COLUMN " + sql::quote_name(name) +
                           " SET NOT NULL");
  const auto refers = [&](const sql::ForeignKey& one) { return one.parent == table; };
  const bool is_new = table->id < temporary_ids && !state().surroundings.schema()->tables.contains(table->id);
  const bool rebuilds = is_new && !sql::has_check_exceptions(*table) &&
                        std::ranges::none_of(sql::foreign_keys(*schema), refers) && can_have_key(*schema, *key);
  statements.push_back(rebuilds ? fmt::format("ALTER TABLE {} REBUILD ADD {}", sql::quote_name(table->name), key->constraint)
                                : sql);
  run_together(statements, alone);
  return true;
}

/// DROP CONSTRAINT of a key that numbers the rows: its column goes on doing so, by a sequence. False: it is another constraint.
bool AlterDefiner::drop_numbering_key(const std::string& sql, const std::string& table, const std::string& constraint) {
  const auto schema = schema_with(table);
  const sql::Table* const found = schema->find_table(table);
  const sql::Column* const column = found == nullptr ? nullptr : found->column(found->rowid_alias);
  if (column == nullptr || sql::Sequence::of(*found) || !sql::same_name(indexes_of(*found).front().name, constraint))
    return false;
  execute(define::with_own_sequence(*schema, *found));
  execute({sql});
  return true;
}

}  // namespace ddb::pg
