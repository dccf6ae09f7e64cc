#include "pg/definer/alter_definer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <variant>

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/constraints.hpp"
#include "pg/define/names.hpp"
#include "pg/define/partition.hpp"
#include "pg/definer/view_renewal.hpp"
#include "pg/parse/scan.hpp"
#include "pg/type/defaults.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/types.hpp"
#include "sql/catalog/add_primary_key.hpp"
#include "sql/catalog/alter_table.hpp"
#include "sql/catalog/deferred_unique.hpp"
#include "sql/catalog/foreign_key.hpp"
#include "sql/catalog/rebuild_table.hpp"
#include "sql/catalog/row_security.hpp"
#include "sql/catalog/sequence.hpp"
#include "sql/parse/head.hpp"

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

/// The column that a change of ALTER TABLE renames; empty: none.
std::string renamed_column(std::string_view sql) {
  const sql::ParsedStatement s = sql::parse_statement(sql);
  const size_t count = s.tokens.size();
  const bool renames = s.is(3, "RENAME") && s.is(count - 2, "TO") && (count == 7 || (count == 8 && s.is(4, "COLUMN")));
  return renames ? s.name(count - 3) : std::string{};
}

bool has_name(const std::string& expression, std::string_view name) {
  return std::ranges::any_of(scan(expression), [&](const Token& token) {
    return token.kind != sql::TokenKind::string &&
           sql::same_name(sql::unquote(expression.substr(token.offset, token.size)), name);
  });
}

/// One statement may change the types of several columns.
std::vector<AlterCommand::Action> one_change_each(std::vector<AlterCommand::Action> actions) {
  for (const AlterCommand::Action& action : std::vector{actions}) {
    const sql::ParsedStatement s = sql::parse_statement(action.sql);
    if (!s.is(3, "ALTER")) continue;
    for (const sql::TokenSpan part : sql::split_row(s, {3, s.tokens.size()}))
      if (part.first > 3) actions.push_back({.sql = "ALTER TABLE t " + std::string{s.cut(part)}, .column = {}});
  }
  return actions;
}

/// Statements that write the table anew with the key; none: SQL has to do it, which also words what is wrong.
std::vector<std::string> rebuilt_with_key(const sql::Schema& schema, const sql::Table& table, const sql::AddPrimaryKey& key) {
  sql::Schema keyed = schema;
  uint64_t next_id = schema.next_id;
  const auto clustered = sql::clustered_by(key, schema, next_id);
  if (!clustered) return {};
  keyed.tables.edit(table.id).sql = clustered->sql;
  const sql::Column& column = clustered->columns.front();
  const auto rebuild = sql::rebuild_for(
      fmt::format("ALTER TABLE {0} ALTER {1} TYPE {2}{3} USING {1}", sql::quote_name(table.name), sql::quote_name(column.name),
                  column.type, sql::is_decimal_column(column) ? " COLLATE decimal" : ""),
      keyed);
  if (!rebuild || !*rebuild) return {};
  std::vector<std::string> out = (*rebuild)->before;
  out.push_back((*rebuild)->copy);
  out.insert(out.end(), (*rebuild)->after.begin(), (*rebuild)->after.end());
  return out;
}

}  // namespace

std::string AlterDefiner::alter(const AlterCommand& command, bool alone) {
  if (schemas().has_partitions() && Partition::find(*schema(), command.table)) return partitions_.alter_partition(command, alone);
  if (command.if_exists && with_temporaries()->find_table(command.table) == nullptr)
    return skip(true, "42P01", is_missing("relation", command.table)), "ALTER TABLE";
  // A key's sequence and index are called as their table is: when that was renamed, they were.
  const std::string rename = "ALTER TABLE " + sql::quote_name(command.table) + " RENAME TO ";
  const bool followed = command.actions.size() == 1 && command.actions[0].sql.starts_with(rename) &&
                        !relation_number(*schema(), command.table) &&
                        relation_number(*schema(), command.actions[0].sql.substr(rename.size()));
  if (followed) return "ALTER TABLE";
  const bool own = is_own(alone);
  // What to run is decided by the schema, so that has to be the one after the wait.
  const bool depends = std::ranges::any_of(command.actions, [](const auto& action) { return !action.column.empty(); });
  lock(command.table, own && !depends && command.actions.size() <= 1);
  may_alter(command);
  const auto triggers = routines_.take_triggers(command);
  const bool renews = has_views_of_rows(*schema(), command.table);
  for (const auto& [said, column, wanted, called, dropped, new_name, relief, makes] : command.actions) {
    if (relief) {
      switch_triggers(command.table, *relief);
      continue;
    }
    const bool temporary = command.table.starts_with(temporary_prefix);
    const auto schema = temporary ? with_temporaries() : this->schema();
    const auto* table = schema->find_table(command.table);
    std::string sql = said;
    std::string constraint = called;
    // What has no name of its own is called as its table is, schema and all.
    const Place place = place_of(*schema, command.table);
    const std::string whole =
        called.starts_with(place.name) && schema->find_table_of_index(stored_name(place.schema, called)) != table
            ? command.table + called.substr(place.name.size())
            : stored_name(place.schema, called);
    const auto is_called = [&](const ConstraintView& one) { return one.table == table && one.name == called; };
    const bool is_given = called == whole || schema->find_table_of_index(called) == table ||
                          std::ranges::any_of(constraints_of(*schema), is_called);
    if (!called.empty() && !is_given) {
      constraint = whole;
      const std::string name = "CONSTRAINT " + sql::quote_name(called);
      if (const size_t at = sql.find(name); at != sql.npos) sql.replace(at, name.size(), "CONSTRAINT " + sql::quote_name(whole));
    }
    const bool index = !constraint.empty() && table != nullptr && schema->find_table_of_index(constraint) == table;
    const bool there = constraint.empty()
                           ? table != nullptr && table->find_column(column) != nullptr
                           : index || std::ranges::count(constraints_of(*schema), constraint, &ConstraintView::name) > 0;
    if (!column.empty() && there != wanted) {
      notice(fmt::format("{} \"{}\" of relation \"{}\" {}, skipping", constraint.empty() ? "column" : "constraint", column,
                         command.table, there ? "already exists" : "does not exist"));
      continue;
    }
    if (index && !new_name.empty()) {
      relations_.rename_index({.index = constraint, .name = temporary ? stored_name(temporary_schema, new_name) : new_name});
      continue;
    }
    if (!dropped.empty() && table != nullptr && table->find_column(dropped) == nullptr)
      stop("42703", fmt::format("column \"{}\" of relation \"{}\" does not exist", dropped, command.table));
    const bool sole = own && triggers.empty() && !renews && command.actions.size() == 1;
    if (!constraint.empty() && new_name.empty() ? drop_numbering_key(sql, command.table, constraint) : add_key(sql, sole))
      continue;
    const bool adds = sql.starts_with("ALTER TABLE " + sql::quote_name(command.table) + " ADD COLUMN ");
    const auto all = adds || !dropped.empty() ? with_temporaries() : nullptr;
    const sql::Table* const rows = all ? all->find_table(command.table) : nullptr;
    if (rows != nullptr) types_.follow_row_type(*rows, adds);
    std::vector<std::string> statements;
    if (!dropped.empty() && table != nullptr && !temporary) statements = what_goes_with(*table, dropped);
    if (!makes.empty()) {
      const std::string name =
          free_name(makes, [&](const std::string& one) { return schema->find_table_of_index(one) != nullptr; });
      statements.push_back((sql.contains(sql::deferred_mark) ? "CREATE INDEX " : "CREATE UNIQUE INDEX ") + sql::quote_name(name) +
                           sql);
    } else if (index) {
      statements.push_back("DROP INDEX " + sql::quote_name(constraint));
    }
    if (!index && makes.empty() && !sql.empty()) statements.push_back(sql);
    if (!dropped.empty() && table != nullptr && !temporary)
      std::ranges::move(drops_of_sequence(*schema, *table, dropped), std::back_inserter(statements));
    run_together(statements, sole);
  }
  if (renews) execute(renewed_views_of_rows(*schema(), command.table, state()));
  routines_.give_triggers(triggers);
  if (own) commit();
  return "ALTER TABLE";
}

/// A constraint or an index that a column is in goes with it; SQLite would keep the column.
std::vector<std::string> AlterDefiner::what_goes_with(const sql::Table& table, const std::string& column) {
  const std::string drop = "ALTER TABLE " + sql::quote_name(table.name) + " DROP CONSTRAINT ";
  const sql::Column* const dropped = table.find_column(column);
  std::vector<std::string> out;
  if (dropped == nullptr) return out;
  for (const IndexView& index : indexes_of(table)) {
    const bool in_it = std::ranges::any_of(
        index.columns, [&](const sql::KeyColumn& key) { return key.column == dropped->id || speaks_of(key.expression, column); });
    if (!in_it && !speaks_of(index.where, column)) continue;
    const bool alone = schema()->find_table_of_index(index.name) != nullptr;
    out.push_back(alone ? "DROP INDEX " + sql::quote_name(index.name) : drop + sql::quote_name(index.name));
  }
  for (const ConstraintView& one : constraints_around(*schema(), {table.name})) {
    const bool in_it =
        one.is_check() ? speaks_of(one.text, column) : std::ranges::count(one.columns, table.position(dropped->id) + 1) > 0;
    if (in_it && one.table->id == table.id) out.push_back(drop + sql::quote_name(one.name));
  }
  return out;
}

/// 0A000, 2BP01: it changes a column that a partition key or a policy depends on.
void AlterDefiner::may_alter(const AlterCommand& command) {
  const auto schema = this->schema();
  const sql::Table* const table = schema->find_table(command.table);
  if (table == nullptr) return;
  const auto key = PartitionKey::of(*table).value_or(PartitionKey{});
  const auto policies = policies_of(*schema, command.table);
  for (const AlterCommand::Action& action : one_change_each(command.actions)) {
    const auto altered = sql::parse_alter_table(action.sql);
    const std::string changed = altered && altered->change == sql::AlterTable::Change::type ? altered->name : action.dropped;
    if (is_named(key.columns, changed))
      stop("42P16", fmt::format("cannot {} column \"{}\" because it is part of the partition key of relation \"{}\"",
                                action.dropped.empty() ? "alter" : "drop", changed, command.table));
    const std::string column = changed.empty() ? renamed_column(action.sql) : changed;
    for (const sql::Policy& policy : column.empty() ? std::vector<sql::Policy>{} : policies)
      if (has_name(policy.visible, column) || has_name(policy.check, column))
        stop(action.dropped.empty() ? "0A000" : "2BP01",
             fmt::format("cannot change column \"{}\" because policy \"{}\" depends on it", column, policy.name),
             "drop the policy first, and create it again afterwards");
  }
}

/// ADD PRIMARY KEY; false: it is another change.
///
/// SQL reorders the rows after the commit, while others work. Nobody else knows a table that this transaction has created or rewritten, so
/// it gets its key at once, for the ON CONFLICT and the foreign keys that follow.
bool AlterDefiner::add_key(const std::string& sql, bool alone) {
  const auto key = sql::parse_add_primary_key(sql);
  auto schema = this->schema();
  const sql::Table* table = key ? schema->find_table(key->table) : nullptr;
  if (table == nullptr) return false;
  std::vector<std::string> statements;
  for (const std::string& name : key->columns)
    if (const sql::Column* const column = table->find_column(name); column != nullptr && !column->not_null)
      statements.push_back("ALTER TABLE " + sql::quote_name(table->name) + " ALTER COLUMN " + sql::quote_name(name) +
                           " SET NOT NULL");
  const auto refers = [&](const sql::ForeignKey& one) { return one.parent == table; };
  std::vector<std::string> rest;
  if (!state().surroundings.schema()->tables.contains(table->id) && std::ranges::none_of(sql::foreign_keys(*schema), refers)) {
    execute(std::exchange(statements, {}));
    schema = this->schema();
    rest = rebuilt_with_key(*schema, *schema->find_table(key->table), *key);
  }
  if (rest.empty()) rest = {sql};
  statements.insert(statements.end(), rest.begin(), rest.end());
  run_together(statements, alone);
  return true;
}

/// DROP CONSTRAINT of a key that numbers the rows: its column goes on doing so, by a sequence. False: it is another constraint.
bool AlterDefiner::drop_numbering_key(const std::string& sql, const std::string& table, const std::string& constraint) {
  const auto schema = this->schema();
  const sql::Table* const found = schema->find_table(table);
  const sql::Column* const column = found == nullptr ? nullptr : found->column(found->rowid_alias);
  if (column == nullptr || sql::Sequence::of(*found) || !sql::same_name(indexes_of(*found).front().name, constraint))
    return false;
  begin();
  const std::string sequence = sequence_name(found->name, column->name), quoted = sql::quote_text(sql::quote_name(sequence));
  const auto drawn = first_row(fmt::format("SELECT max(coalesce(sequence_last_value({}), 0), coalesce(max({}), 0)) FROM {}",
                                           quoted, sql::quote_name(column->name), sql::quote_name(table)));
  const std::string alter = "ALTER TABLE " + sql::quote_name(table) + " ALTER COLUMN " + sql::quote_name(column->name);
  std::vector<std::string> statements{
      sql,
      sql::Sequence{.owned = true}.create_text(sequence),
      alter + " TYPE " + std::string{type_of(declared_type(declaration_of(*found, *column)).oid).name},
      alter + " DROP NOT NULL",  // whose name is key_mark()
      alter + " SET NOT NULL",
      alter + " SET DEFAULT (" + nextval_text(sequence) + ")"};
  if (const int64_t last = std::get<int64_t>(drawn.at(0)); last > 0)
    statements.push_back(fmt::format("SELECT setval({}, {})", quoted, last));
  execute(statements);
  return true;
}

}  // namespace ddb::pg
