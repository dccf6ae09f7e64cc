#include "pg/definer/partition_alteration.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "pg/catalog/domain_columns.hpp"
#include "pg/define/column_default.hpp"
#include "pg/define/names.hpp"
#include "pg/define/partition_table.hpp"
#include "pg/define/retranslation.hpp"
#include "pg/define/sequence.hpp"
#include "pg/define/text.hpp"
#include "pg/definer/attached_table.hpp"
#include "pg/type/column_conversion.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/schema_text/default_text.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/old_definitions.hpp"
#include "sql/schema_text/stored_names.hpp"

namespace ddb::pg {

namespace {

using TableChange = sql::AlterTable::Change;

const sql::Column& altered_column(const sql::Table& table, const std::string& name) {
  const sql::Column* const column = table.find_column(name);
  if (column == nullptr) stop("42703", fmt::format(R"(column "{}" of relation "{}" does not exist)", name, table.name));
  return *column;
}

/// nullptr: the partition has none, or inherits it.
const sql::Index* own_primary_key(const sql::Table& partition) {
  const auto found = std::ranges::find_if(
      partition.indexes, [](const sql::Index& one) { return !is_inherited(one.id) && descriptor_of(one).uniqueness.primary; });
  return found == partition.indexes.end() ? nullptr : &*found;
}

/// nullptr: the partition has no such constraint of its own.
const sql::Index* own_key_like(const sql::Table& partition, const IndexView& key) {
  const std::vector<IndexView> views = indexes_of(partition);
  for (const sql::Index& index : partition.indexes) {
    const auto own = std::ranges::find(views, oid_of(index.id), &IndexView::oid);
    if (is_inherited(index.id) || own == views.end() || !own->constraint || !own->unique) continue;
    const bool is_same_kind = descriptor_of(index).uniqueness.primary == key.primary && own->deferrable == key.deferrable &&
                              own->deferred == key.deferred;
    if (is_same_kind && has_same_body(*own, key)) return &index;
  }
  return nullptr;
}

/// 42P16: the column is in the partition's own primary key.
void check_partition_may_be_null(const sql::Table& partition, const std::string& column) {
  const sql::Index* const key = own_primary_key(partition);
  if (key != nullptr && std::ranges::count(key->columns, altered_column(partition, column).id, &sql::KeyColumn::column) > 0)
    stop("42P16", "column \"" + column + "\" is in a primary key");
}

}  // namespace

std::string PartitionAlteration::run(bool alone) {
  return atomically(alone, [&]() -> std::string {
    store_.lock_root(command_.table);
    for (const AlterCommand::Action& action : command_.actions) {
      const auto before = with_temporaries();
      const auto partition = Partition::find(*before, command_.table);
      if (!partition || before->find_table(command_.table) == nullptr) stop("42P01", is_missing("relation", command_.table));
      if (!action.sql.empty()) act(*before, *partition, action);
    }
    return "ALTER TABLE";
  });
}

void PartitionAlteration::act(const sql::Schema& before, const Partition& partition, const AlterCommand::Action& action) {
  if (action.adds_column) stop("42809", "cannot add column to a partition");
  if (!action.dropped.empty() || !action.renamed.empty() || !action.retyped.empty())
    stop("42P16", "cannot drop, rename or alter an inherited column", "change table \"" + partition.root + "\"");
  const sql::Table& table = *before.find_table(partition.name);
  std::string text = action.sql;
  if (!action.index.empty()) {
    const std::string name = free_name(action.index, [&](const std::string& one) { return before.find_index(one) != nullptr; });
    text = fmt::format("CREATE {}INDEX {}{}", action.deferrable ? "" : "UNIQUE ", sql::quote_name(name), action.sql);
  } else if (const auto key = sql::parse_add_primary_key(text)) {
    text = primary_key_index(table, partition, *key);
  }
  if (relations_.index_partition(text)) return adopt_keys(before);
  const sql::Head head = sql::parse_statement(text).head;
  if (head.object.empty() ? head.kind == sql::StatementKind::select : !sql::same_name(head.object.back(), partition.name))
    return change_sequence(before, text);
  const sql::AlterTable change = sql::parse_alter_table(text).value_or(sql::AlterTable{});
  switch (change.change) {
    case TableChange::add_check: return add(partition, {partition.condition, change.name, change.text});
    case TableChange::add_foreign_key: return add(partition, {partition.condition, change.name, change.text, true});
    case TableChange::drop_constraint:
    case TableChange::rename_constraint: return drop_or_rename(table, partition, change, action);
    case TableChange::set_not_null:
      return has_own_not_null(before, table, altered_column(table, change.name)) ? void() : set_not_null(partition, change.name);
    case TableChange::drop_not_null:
      if (sql::identity_of(altered_column(table, change.name)) != sql::Identity::none)
        stop("42601", fmt::format(R"(column "{}" of relation "{}" is an identity column)", change.name, partition.name));
      if (const sql::Table& parent = *before.find_table(parent_of(before, partition));
          has_own_not_null(before, parent, altered_column(parent, change.name)))
        stop("42P16", "column \"" + change.name + "\" is marked NOT NULL in parent table");
      return follow(before, action);
    case TableChange::set_default:
    case TableChange::drop_default: return (void)altered_column(table, change.name), follow(before, action);
    default:
      define::unsupported("this change of partition \"" + partition.name + "\"", "change table \"" + partition.root + "\"");
  }
}

/// Makes its columns NOT NULL, and returns its CREATE INDEX.
std::string PartitionAlteration::primary_key_index(const sql::Table& table, const Partition& partition,
                                                   const sql::AddPrimaryKey& key) {
  if (own_primary_key(table) != nullptr) stop("42P16", "multiple primary keys for table \"" + table.name + "\" are not allowed");
  for (const std::string& column : key.columns)
    if (!has_own_not_null(*with_temporaries(), table, altered_column(table, column))) set_not_null(partition, column);
  const sql::ParsedStatement s = sql::parse_statement(key.constraint);
  const sql::TableDescriptor::Key said = sql::TableDescriptor::decode(s, s.all()).primary_key();
  std::vector<std::string> terms;
  for (const sql::TokenSpan term : said.terms) terms.emplace_back(s.cut(term));
  return key_as_index(said.name.empty() ? table.name + "_pkey" : said.name, table.name, terms, said.words, true);
}

/// Runs a statement that creates, changes or drops the sequence of an identity column.
void PartitionAlteration::change_sequence(const sql::Schema& before, const std::string& statement) {
  const std::vector<std::string> own = partition_sequences(before, command_.table);
  const sql::Head head = sql::parse_statement(statement).head;
  const bool restarts = head.kind == sql::StatementKind::select;
  if (restarts ? own.empty() : head.kind == sql::StatementKind::alter && !is_named(own, head.object.back()))
    define::unsupported("a change of the identity that partition \"" + command_.table + "\" inherits", "change its parent");
  for (const std::string& name : restarts ? own : std::vector<std::string>{})
    must(transaction().effects().restarts().note(sql::quote_name(name)));
  execute({statement});
}

/// ADD CONSTRAINT checks the rows, also those of transactions that are still open.
void PartitionAlteration::add(const Partition& partition, OwnConstraint constraint) {
  const OwnConstraints own = store_.constraints(partition.root);
  for (const OwnConstraint& other : own.all)
    if (other.condition == partition.condition && other.column.empty() && sql::same_name(other.name, constraint.name))
      stop("42710", fmt::format(R"(constraint "{}" for relation "{}" already exists)", constraint.name, partition.name));
  check_default_actions(partition, {constraint});
  if (constraint.is_foreign_key) store_.put(partition.root, own);  // a key that CASCADE has dropped leaves its CHECK
  constraint.stored = own.stored_name(constraint.name);
  for (const std::string& element : constraint.root_elements())
    execute({fmt::format("ALTER TABLE {} ADD {}", sql::quote_name(partition.root), element)});
}

void PartitionAlteration::set_not_null(const Partition& partition, const std::string& column) {
  const auto done = define::caught([&] { add(partition, OwnConstraint::not_null(partition.condition, column)); });
  if (!done && done.error().sqlstate == SqlState::check_violation)
    stop("23502", fmt::format(R"(column "{}" of relation "{}" contains null values)", column, partition.name));
  must(done);
}

void PartitionAlteration::drop_or_rename(const sql::Table& table, const Partition& partition, const sql::AlterTable& change,
                                         const AlterCommand::Action& action) {
  const bool drops = change.change == TableChange::drop_constraint;
  const auto is_meant = [&](const auto& one) {
    return sql::same_name(one.name, change.name) || sql::same_name(sql::name_within(table, one.name), change.name);
  };
  const auto missing = [&] {
    skip(!action.column.empty(), "42704",
         fmt::format(R"(constraint "{}" of relation "{}" does not exist)", change.name, table.name));
  };
  OwnConstraints own = store_.constraints(partition.root);
  const auto found = std::ranges::find_if(own.all, [&](const OwnConstraint& one) {
    return one.condition == partition.condition && !one.is_partition_key() && is_meant(one);
  });
  if (found != own.all.end()) {
    if (drops) own.all.erase(found);
    else found->name = sql::unquote(change.text), found->stored.clear();
    return store_.put(partition.root, std::move(own));
  }
  const auto schema = with_temporaries();
  if (const auto index = std::ranges::find_if(table.indexes, is_meant);
      index != table.indexes.end() && !is_inherited(index->id)) {
    // A retranslation drops any index so, but a client only that of a constraint.
    if (!action.constraint.empty() && index->identity.kind != sql::ObjectKind::constraint &&
        !sql::may_be_old_constraint(table, *index))
      return missing();
    if (drops) return execute({"DROP INDEX " + sql::quote_name(index->name)});
    return (void)relations_.rename_index({index->name, define::beside(*schema, table.name, sql::unquote(change.text))}, false);
  }
  for (const sql::Table* const above : with_ancestors(*schema, table.name))
    if (std::ranges::any_of(plain_constraints(*schema, *above), is_meant) || std::ranges::any_of(indexes_of(table), is_meant))
      stop("42P16", fmt::format(R"(cannot {} inherited constraint "{}" of relation "{}")", drops ? "drop" : "rename", change.name,
                                table.name));
  missing();
}

bool PartitionAlteration::follows(const AlterCommand::Action& action) {
  return action.relaxes_column || !action.renamed.empty() || !action.dropped.empty() || !action.retyped.empty() ||
         sql::parse_alter_table(action.sql).value_or(sql::AlterTable{}).change == TableChange::set_default;
}

void PartitionAlteration::follow(const sql::Schema& before, const AlterCommand::Action& action) {
  if (!follows(action)) return;
  const sql::AlterTable change = sql::parse_alter_table(action.sql).value_or(sql::AlterTable{});
  const auto stored = store_.stored();
  const auto named = Partition::find(*stored, command_.table);
  const std::string root = root_of(*stored, command_.table);
  std::vector<Partition> all = partitions_of(*stored, command_.table);
  if (named) all.push_back(*named);
  if (change.change == TableChange::drop_not_null) {
    for (const Partition& partition : all) check_partition_may_be_null(*before.find_table(partition.name), change.name);
    OwnConstraints own = store_.constraints(root);
    const auto is_dropped = [&](const OwnConstraint& one) {
      return sql::same_name(one.column, change.name) && (!named || sql::is_within(one.condition, named->condition));
    };
    return std::erase_if(own.all, is_dropped) > 0 ? store_.put(root, std::move(own)) : void();
  }
  const bool of_default = change.change == TableChange::set_default || change.change == TableChange::drop_default;
  const std::vector<OwnConstraint> constraints = store_.constraints(root).all;
  for (Partition& partition : all) {
    if (!action.retyped.empty()) {
      follow_types(before, partition, action.retyped);
      continue;
    }
    sql::Table table = *before.find_table(partition.name);
    for (sql::Column& column : table.columns) {
      const bool has_own = partition.defaults.contains(column.name);
      if (sql::same_name(column.name, action.renamed)) column.name = action.renamed_to;
      if (has_own) partition.defaults[column.name] = column.default_sql;
      if (!of_default || !sql::same_name(column.name, change.name)) continue;
      sql::Column changed = column;
      changed.default_sql = change.change == TableChange::set_default ? sql::recorded_default(change.text) : "";
      // As in PostgreSQL, a change of an identity does not reach the partitions.
      const bool stays = has_own && (identity_of(column) != sql::Identity::none || identity_of(changed) != sql::Identity::none);
      if (named && named->id == partition.id) partition.defaults[column.name] = changed.default_sql;
      else if (command_.only || stays) continue;
      column = std::move(changed);
    }
    take_columns(partition, table, *stored);
    if (of_default) check_default_actions(partition, constraints);
    store_.put(partition);
  }
  if (!action.dropped.empty()) store_.drop_unused(partition_sequences(before, root, action.dropped));
}

void PartitionAlteration::adopt_keys(const sql::Schema& before) {
  const auto after = with_temporaries();
  const sql::Table *const was = before.find_table(command_.table), *const is = after->find_table(command_.table);
  if (was == nullptr || is == nullptr) return;
  const std::vector<IndexView> earlier = indexes_of(*was);
  for (const IndexView& key : indexes_of(*is)) {
    if (!key.constraint || !key.unique || std::ranges::count(earlier, key.name, &IndexView::name) > 0) continue;
    for (const Partition& below : partitions_of(*after, command_.table))
      if (const sql::Index* const own = own_key_like(*after->find_table(below.name), key)) drop_adopted(*own);
  }
}

/// A key that is all of its statement has committed by now, so the statement must not fail.
void PartitionAlteration::drop_adopted(const sql::Index& own) {
  const bool has_committed = !transaction().is_open();
  const auto done = define::caught([&] { execute({"DROP INDEX " + sql::quote_name(own.name)}); });
  if (done || !has_committed) return must(done);
  notice(Severity::warning, "01000", "key " + own.name + " stays beside the new one: " + done.error().error.message);
}

/// Translates the partition's own DEFAULTs, CHECKs and indexes again, for the types that the root's columns have now.
void PartitionAlteration::follow_types(const sql::Schema& before, Partition partition, const std::vector<std::string>& retyped) {
  const auto after = with_temporaries();
  Reading reading{.text = "", .schema = *after, .zone = state().settings.zone()};
  reading.strictness = state().settings.strictness();
  const define::Text text{reading};
  const sql::Table& table = *before.find_table(partition.name);
  sql::Table changed = table;
  for (sql::Column& column : changed.columns) {
    if (!is_named(retyped, column.name)) continue;
    const std::string& type = after->find_table(partition.name)->find_column(column.name)->type;
    if (partition.defaults.contains(column.name)) {
      // The statement goes on to set the root's, and with it those of all partitions.
      if (define::retyped_default(text, *before.find_table(partition.root)->find_column(column.name), type))
        define::unsupported(fmt::format("another type for a column that has its own DEFAULT in partition \"{}\"", partition.name),
                            "drop the DEFAULTs first");
      if (const auto value = define::retyped_default(text, column, type))
        partition.defaults[column.name] = sql::recorded_default(*value);
      if (const auto drawn =
              identity_of(column) != sql::Identity::none ? define::sequence_of(*after, table, column) : std::nullopt)
        execute(
            define::SequenceOptions{{{"as", define::identity_sequence({}, checked_type(type)).bytes}}}.changes(*after, *drawn));
    }
    column.type = type;
  }
  store_.put(partition);
  for (const Retranslation& one : retyped_expressions(before, table, changed))
    for (const std::string& statement : {one.drop, one.create})
      act(*with_temporaries(), partition, {.sql = statement, .column = {}});
}

}  // namespace ddb::pg
