#include "pg/definer/partition_definer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/constraints.hpp"
#include "pg/define/names.hpp"
#include "pg/define/partition_table.hpp"
#include "pg/define/shown_default.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/values.hpp"
#include "sql/change/add_primary_key.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/parse/head.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema_text/index_descriptor.hpp"

namespace ddb::pg {

namespace {

/// Ends the name of a foreign key that every partition has brought with it, and that the parent keeps for them.
constexpr std::string_view shared_key_suffix = "$partitions";

[[noreturn]] void not_for_partition(const std::string& what, const Partition& partition) {
  stop("0A000", fmt::format("{} is not supported for partition \"{}\"", what, partition.name),
       "its rows are stored in table \"" + partition.parent + "\": define it there");
}

std::string copy_rows_text(const sql::Table& parent, const std::string& from, const std::string& to) {
  std::vector<std::string> names;
  for (const sql::Column& column : parent.columns)
    if (column.generated == sql::Generated::no) names.push_back(sql::quote_name(column.name));
  return fmt::format("INSERT INTO {0} ({1}) SELECT {1} FROM {2}", sql::quote_name(to), fmt::join(names, ", "),
                     sql::quote_name(from));
}

bool is_referenced(const sql::Schema& schema, const sql::Table& table) {
  return std::ranges::count(constraints_of(schema), &table, &ConstraintView::parent) > 0;
}

/// Rows that are inserted through a partition's name get the parent's defaults. Dumps set those of sequences last.
bool fits_default(const sql::Schema& schema, const sql::Table& parent, const sql::Column& column, const std::string& value) {
  sql::Column own = column;
  own.default_sql = value;
  return value.empty() || !sql::drawn_by(own).empty() || value == default_text(schema, parent, column) ||
         value == column.default_sql || value == "(" + column.default_sql + ")";
}

void fits_parent(const sql::Schema& schema, const sql::Table& table, const sql::Table& parent, const Partition& partition) {
  for (const sql::Column& own : table.columns)
    if (parent.find_column(own.name) == nullptr)
      stop("42804",
           fmt::format("table \"{}\" contains column \"{}\" not found in parent \"{}\"", table.name, own.name, parent.name));
  for (const sql::Column& wanted : parent.columns) {
    const sql::Column* const own = table.find_column(wanted.name);
    if (own == nullptr) stop("42804", "child table is missing column \"" + wanted.name + "\"");
    const DeclaredType a = declared_type(declaration_of(table, *own)), b = declared_type(declaration_of(parent, wanted));
    if (a.oid != b.oid || a.modifier != b.modifier)
      stop("42804", fmt::format("child table \"{}\" has different type for column \"{}\"", table.name, wanted.name));
    if (wanted.not_null && !own->not_null && own->id != table.rowid_alias)
      stop("42804", "column \"" + wanted.name + "\" in child table must be marked NOT NULL");
    const bool draws = own->id == table.rowid_alias || !sql::drawn_by(*own).empty();
    if ((!draws && !fits_default(schema, parent, wanted, default_text(schema, table, *own))) ||
        generation_text(schema, table, *own) != generation_text(schema, parent, wanted))
      not_for_partition("another DEFAULT or generated value of column \"" + wanted.name + "\"", partition);
  }
}

/// "(a, b DESC) WHERE c", and whether it is unique.
std::string index_shape(const IndexView& index) { return (index.unique ? "UNIQUE " : "") + index_body(index); }

bool has_index_like(const sql::Table& table, const IndexView& index) {
  return std::ranges::any_of(indexes_of(table), [&](const IndexView& one) { return index_shape(one) == index_shape(index); });
}

std::string key_as_index(const std::string& name, const std::string& table, const std::vector<std::string>& columns) {
  std::vector<std::string> quoted;
  std::ranges::transform(columns, std::back_inserter(quoted), sql::quote_name);
  return fmt::format("CREATE UNIQUE INDEX {} ON {} ({}{})", sql::quote_name(name), sql::quote_name(table),
                     fmt::join(quoted, ", "), sql::Uniqueness{sql::Uniqueness::Role::constraint}.encode());
}

/// Statements that give a partition what a table has beyond the parent's indexes and CHECKs.
std::vector<std::string> own_definitions(const sql::Table& table, const sql::Table& parent) {
  std::vector<std::string> out;
  for (const IndexView& index : indexes_of(table)) {
    if (has_index_like(parent, index)) continue;
    std::vector<std::string> columns;
    for (size_t i = 0; index.constraint && i < index.keys; ++i) columns.push_back(table.column(index.columns[i].column)->name);
    const auto stored = std::ranges::find(table.indexes, index.name, &sql::Index::name);
    out.push_back(stored == table.indexes.end() ? key_as_index(index.name, table.name, columns) : stored->sql);
  }
  const std::string add = "ALTER TABLE " + sql::quote_name(table.name) + " ADD CONSTRAINT ";
  for (const sql::Column& column : table.columns)
    if (const sql::Column& above = *parent.find_column(column.name);
        column.not_null && !above.not_null && above.id != parent.rowid_alias)
      out.push_back(add + sql::quote_name(column.name + "_not_null") + " CHECK (" + sql::quote_name(column.name) +
                    " IS NOT NULL)");
  const auto inherited = sql::named_constraints(parent, {}), own = sql::named_constraints(table, {});
  for (size_t i = 0; i < own.size(); ++i)
    if (std::ranges::count(inherited, own[i].name, &sql::NamedConstraint::name) == 0)
      out.push_back(add + sql::quote_name(own[i].name) + " " + descriptor_of(table).checks[i].sql);
  return out;
}

}  // namespace

void PartitionDefiner::step(const std::string& table, const PartitionBy& partitioning) {
  const auto schema = this->schema();
  const sql::Table* const found = schema->find_table(table);
  if (found == nullptr) stop("0A000", "partitioning a temporary table is not supported");
  execute(must(Partitioning::by(*found, partitioning.key)).statements());
}

void PartitionDefiner::evaluate(PartitionBound::Value& value, const sql::Table& table, const std::string& column) {
  const DeclaredType type = declared_type(declaration_of(table, *table.find_column(column)));
  const auto made = made_type(*schema(), type.oid);
  const std::string cast = made                       ? sql::quote_name(made->name)
                           : type.oid == oid::varchar ? "text"
                                                      : type_words(type.oid, type.modifier);
  const auto query =
      must(unplaced(planner().read("SELECT (" + value.text + ")::" + cast + (type.oid == oid::numeric ? "::text" : ""))));
  if (!query->is_sql()) stop("0A000", "functions that run statements are not supported in a partition bound");
  const auto row = first_row(query->sql());
  const codec::ValueView result = codec::to_view(row.at(0));
  value.text.clear();
  if (codec::is_null(result)) value.kind = PartitionBound::Value::Kind::null;
  else put_text(value.text, type_of_value(result), result);
}

PartitionBound PartitionDefiner::evaluated(const Partitioning& all, PartitionBound bound) {
  using Value = PartitionBound::Value;
  const PartitionKey& key = all.key();
  if (!bound.is_default() && key.list == bound.listed.empty())
    stop("42P16", std::string{"invalid bound specification for a "} + (key.list ? "list" : "range") + " partition");
  for (std::vector<Value>* const values : {&bound.listed, &bound.from, &bound.to}) {
    if (!key.list && !values->empty() && values->size() != key.columns.size())
      stop("42P16", "FROM and TO must specify exactly one value per partitioning column");
    for (size_t i = 0; i < values->size(); ++i) {
      Value& value = (*values)[i];
      if (value.kind != Value::Kind::given && key.list)
        stop("0A000", "cannot use column reference in partition bound expression");
      if (!key.list && i > 0 && (*values)[i - 1].kind != Value::Kind::given && (*values)[i - 1].kind != value.kind)
        stop("42804", "every bound following MINVALUE or MAXVALUE must be the same");
      if (value.kind != Value::Kind::given) continue;
      evaluate(value, all.table(), key.columns[key.list ? 0 : i]);
      if (value.kind == Value::Kind::null && !key.list) stop("42P17", "cannot specify NULL in range bound");
    }
  }
  return bound;
}

/// A foreign key that every partition brings with it is one of the parent, which checks it once. `name`: the new one; it may be a table yet.
void PartitionDefiner::share_foreign_keys(const sql::Schema& schema, const Partitioning& all, const std::string& name) {
  std::vector<ConstraintView> parents, own;
  for (ConstraintView& one : constraints_of(schema)) {
    if (one.is_check() || one.name.ends_with(sql::partial_key_suffix)) continue;
    if (one.table == &all.table()) parents.push_back(std::move(one));
    else if (one.table == schema.find_table(name)) own.push_back(std::move(one));
  }
  const std::string alter = "ALTER TABLE " + shown_place(all.table().identity.place(), true);
  std::vector<std::string> changes;
  for (const ConstraintView& one : parents)
    if (one.name.ends_with(shared_key_suffix) && std::ranges::count(own, one.text, &ConstraintView::text) == 0)
      changes.push_back(alter + " DROP CONSTRAINT " + sql::quote_name(one.name));
  for (const ConstraintView& one : own)
    if (std::ranges::count(parents, one.text, &ConstraintView::text) == 0)
      changes.push_back(alter + " ADD CONSTRAINT " + sql::quote_name(one.name + std::string{shared_key_suffix}) + " " + one.text);
  if (!changes.empty() && all.partitions().size() > 1)
    not_for_partition("having other foreign keys than its siblings", all.partitions().back());
  perform_all(changes);
}

void PartitionDefiner::step(const std::string& parent, const AddPartition& added) {
  lock(parent);
  if (added.attaches) lock(added.name);
  const auto schema = this->schema();
  if (added.attaches && Partition::find(*schema, added.name)) stop("42809", "\"" + added.name + "\" is already a partition");
  if (added.attaches && schema->find_table(added.name) == nullptr) stop("42P01", is_missing("relation", added.name));
  Partitioning all = must(Partitioning::of(*schema, parent));
  const PartitionBound bound = evaluated(all, added.bound);
  const Partition partition = must(all.add(added.name, bound));
  const Partition* const rest = bound.is_default() ? nullptr : all.default_partition();
  if (rest != nullptr && !first_row("SELECT 1 FROM " + sql::quote_name(parent) + " WHERE " + partition.condition).empty())
    stop("23514", "updated partition constraint for default partition \"" + rest->name + "\" would be violated by some row");
  execute(all.statements());
  share_foreign_keys(*schema, all, added.name);
  added.attaches ? attach(*schema, partition) : execute({partition.create_text()});
}

/// A transaction that has changed the table could commit after its rows were copied. So triggers that refuse all changes are committed
/// first, which waits for such transactions.
std::string PartitionDefiner::attach_shared(const std::string& table, bool alone, const std::function<std::string()>& steps) {
  if (!is_own(alone))
    stop("25001", "ATTACH PARTITION cannot run inside a transaction block, unless that has created the table",
         "send it by itself");
  const std::string message = sql::quote_text(
      "table " + table + " is being attached as a partition: try again, or repeat ATTACH PARTITION if it was interrupted");
  std::vector<std::string> close, open;
  for (const char* const event : {"INSERT", "UPDATE", "DELETE"}) {
    const std::string name = sql::quote_name(fmt::format("attaching {}, {}", table, event));
    close.push_back(fmt::format("CREATE TRIGGER IF NOT EXISTS {} BEFORE {} ON {} BEGIN SELECT raise_error({}, '40001'); END",
                                name, event, sql::quote_name(table), message));
    open.push_back("DROP TRIGGER IF EXISTS " + name);
  }
  run_together(close, true);
  const auto tag = define::caught([&] { return atomically(true, [&] { return execute(open), steps(); }); });
  if (tag) return *tag;
  transaction().fail();
  (void)define::caught([&] { run_together(open, true); });  // else its own error tells what to do
  stop(tag.error());
}

/// Its rows move to the parent. `schema`: before the statement.
void PartitionDefiner::attach(const sql::Schema& schema, const Partition& partition) {
  const sql::Table &table = *schema.find_table(partition.name), &parent = *schema.find_table(partition.parent);
  if (PartitionKey::of(table)) not_for_partition("having partitions", partition);
  if (!schema.triggers_of(table.name).empty()) not_for_partition("a trigger or a policy", partition);
  if (is_referenced(schema, table)) not_for_partition("being referenced by a foreign key", partition);
  fits_parent(*this->schema(), table, parent, partition);
  const std::string name = sql::quote_name(table.name);
  if (!first_row("SELECT 1 FROM " + name + " WHERE " + partition.condition + " IS NOT TRUE").empty())
    stop("23514", "partition constraint of relation \"" + table.name + "\" is violated by some row");
  move_rows(copy_rows_text(parent, table.name, parent.name));
  std::vector<std::string> statements;
  for (const sql::Column& column : table.columns)  // else DROP TABLE would take the sequence with it
    if (!sql::drawn_by(column).empty())
      statements.push_back("ALTER TABLE " + name + " ALTER " + sql::quote_name(column.name) + " DROP DEFAULT");
  statements.push_back("DROP TABLE " + name);
  statements.push_back(partition.create_text());
  execute(statements);
  for (const std::string& own : own_definitions(table, parent)) alter_one(partition, {.sql = own, .column = {}});
}

void PartitionDefiner::delete_rows(const Partition& partition) {
  const auto schema = this->schema();
  const std::string rows = " FROM " + sql::quote_name(partition.parent) + " WHERE " + partition.condition;
  if (!is_referenced(*schema, *schema->find_table(partition.parent))) return move_rows("DELETE" + rows);
  if (first_row("SELECT 1" + rows).empty()) return;
  stop("0A000", "removing the rows of partition \"" + partition.name + "\" is not supported: a foreign key refers to its table",
       "DELETE them first");
}

/// Transactions that began before a partition was removed may still have put rows there. The commit has waited for them, so after it these
/// rows can follow the others into `table`; empty: they are deleted. Failures are warnings.
void PartitionDefiner::remove_late_rows(const std::string& parent, const std::string& condition, const std::string& table) {
  const auto schema = this->schema();
  const auto all = Partitioning::of(*schema, parent);
  if (!all || all->default_partition() != nullptr) return;
  const std::string where = " WHERE " + condition + " AND " + all->default_condition();
  const auto done = define::caught([&] {
    if (first_row("SELECT 1 FROM " + sql::quote_name(parent) + where).empty()) return;
    Partitioning unchecked = *all;  // DELETE passes over a row that breaks a CHECK
    (void)unchecked.add({}, {});
    execute_own("BEGIN");
    for (const std::string& one : unchecked.statements()) execute_own(one);
    if (schema->find_table(table) != nullptr) execute_own(copy_rows_text(all->table(), parent, table) + where);
    move_rows("DELETE FROM " + sql::quote_name(parent) + where);
    for (const std::string& one : all->statements()) execute_own(one);
    execute_own("COMMIT");
  });
  if (done) return;
  session().rollback();
  notice(Severity::warning, "01000", "table " + parent + " may have rows that fit no partition: " + done.error().error.message);
}

/// After a partition's view has gone.
void PartitionDefiner::fit_parent(const std::string& parent) {
  const auto schema = this->schema();
  execute(must(Partitioning::of(*schema, parent)).statements());
}

void PartitionDefiner::step(const std::string& parent, const DetachPartition& detached) {
  lock(parent);
  const auto schema = this->schema();
  must(Partitioning::of(*schema, parent));
  const auto partition = Partition::find(*schema, detached.name);
  if (!partition || !sql::same_name(partition->parent, parent))
    stop("42P01", fmt::format("relation \"{}\" is not a partition of relation \"{}\"", detached.name, parent));
  session().lock_all_reads();  // the rows that are deleted have to be those that were copied
  after_commit([this, parent, gone = *partition] { remove_late_rows(parent, gone.condition, gone.name); });
  std::vector<std::string> statements = drops_for_partition(*schema, *partition);
  statements.push_back("DROP VIEW " + sql::quote_name(partition->name));
  std::ranges::move(partition_as_table(*schema, *partition), std::back_inserter(statements));
  statements.push_back(copy_rows_text(*schema->find_table(parent), parent, partition->name) + " WHERE " + partition->condition);
  execute(statements);
  delete_rows(*partition);
  fit_parent(parent);
}

/// The parent's index has the rows of all partitions, so the partition's own is no longer needed.
void PartitionDefiner::step(const std::string& parent_index, const AttachIndex& attached) {
  const auto schema = with_temporaries();
  const auto find = [&](const std::string& name) { return find_index(*schema, relation_number(*schema, name).value_or(0)); };
  const auto whole = find(parent_index), part = find(attached.index);
  if (!whole) stop("42P01", is_missing("relation", parent_index));
  if (!part) return;  // index_partition() has left it out
  const auto partition = Partition::find(*schema, part->table->name);
  if (!partition || !sql::same_name(partition->parent, whole->table->name) || index_shape(*whole) != index_shape(*part))
    stop("42P17", fmt::format("cannot attach index \"{}\" as a partition of index \"{}\"", attached.index, parent_index));
  execute({"DROP INDEX IF EXISTS " + sql::quote_name(attached.index)});
}

void PartitionDefiner::drop_partition(const std::string& name, bool cascades) {
  auto partition = Partition::find(*this->schema(), name);
  if (partition) lock(partition->parent);
  const auto schema = this->schema();
  if (partition = Partition::find(*schema, name); !partition) stop("42P01", is_missing("table", name));
  delete_rows(*partition);
  after_commit([this, gone = *partition] { remove_late_rows(gone.parent, gone.condition, {}); });
  execute(drops_for_partition(*schema, *partition));
  relations_.drop({.kind = "VIEW", .names = {name}, .cascades = cascades}, false);
  fit_parent(partition->parent);
}

std::string PartitionDefiner::drop(const DropCommand& command, bool alone) {
  const auto schema = with_temporaries();
  if (!schemas().has_partitions()) return relations_.drop(command, alone);
  std::vector<std::string> single;
  DropCommand views{.kind = "VIEW", .names = {}, .cascades = command.cascades}, others = command;
  for (const std::string& name : command.names) {
    for (const Partition& one : partitions_of(*schema, name)) views.names.push_back(one.name);
    const auto partition = Partition::find(*schema, name);
    if (!partition) continue;
    if (command.kind != "TABLE")
      stop("42809", "\"" + name + "\" is not a " + sql::to_lower(command.kind), "Use DROP TABLE to remove a table.");
    std::erase(others.names, name);
    if (std::ranges::count(command.names, partition->parent) == 0) single.push_back(name);
  }
  if (command.kind != "TABLE" || (single.empty() && views.names.empty())) return relations_.drop(command, alone);
  return atomically(alone, [&]() -> std::string {
    for (const std::string& name : single) drop_partition(name, command.cascades);
    for (const DropCommand& some : {views, others})
      if (!some.names.empty()) relations_.drop(some, false);
    return "DROP TABLE";
  });
}

std::string PartitionDefiner::truncate(const TruncateCommand& command, bool alone) {
  const auto schema = this->schema();
  TruncateCommand others = command;
  if (std::erase_if(others.tables, [&](const std::string& name) { return Partition::find(*schema, name).has_value(); }) == 0)
    return atomically(alone, [&] { return relations_.truncate(command); });
  std::vector<std::string> stored = others.tables;  // all of them before the first read
  for (const std::string& name : command.tables)
    if (const auto partition = Partition::find(*schema, name)) stored.push_back(partition->parent);
  return atomically(alone, [&]() -> std::string {
    relations_.await_writers(stored);
    for (const std::string& name : command.tables)
      if (const auto partition = Partition::find(*this->schema(), name)) delete_rows(*partition);
    return relations_.truncate(others);
  });
}

void PartitionDefiner::alter_one(const Partition& partition, const AlterCommand::Action& action) {
  using Change = sql::AlterTable::Change;
  if (action.trigger_switch) return switch_triggers(partition.name, *action.trigger_switch);
  if (action.sql.empty()) return;
  const auto schema = this->schema();
  const sql::Table& parent = *schema->find_table(partition.parent);
  std::string sql = action.index.empty() ? action.sql : "CREATE UNIQUE INDEX " + sql::quote_name(action.index) + action.sql;
  if (const auto key = sql::parse_add_primary_key(sql)) {
    const sql::ParsedStatement said = sql::parse_statement(key->constraint);
    sql = key_as_index(said.is(0, "CONSTRAINT") ? said.name(1) : partition.name + "_pkey", partition.name, key->columns);
  }
  if (relations_.index_partition(sql)) return;
  const sql::ParsedStatement s = sql::parse_statement(sql);
  const auto altered = sql::parse_alter_table(sql);
  if (altered && (altered->change == Change::add_check || altered->change == Change::add_foreign_key))
    return execute(must(constraint_on_parent(parent, partition, *altered)));
  if (altered && altered->change == Change::drop_constraint) {
    if (const auto drops = drops_of_constraint(parent, partition, altered->name); !drops.empty()) return execute(drops);
    const auto index = std::ranges::find(parent.indexes, altered->name, &sql::Index::name);
    if (index != parent.indexes.end() && partition.owns(*index)) return execute({"DROP INDEX " + sql::quote_name(index->name)});
    if (!action.column.empty()) return;  // IF EXISTS
  }
  const sql::Column* const column =
      altered && altered->change == Change::set_default ? parent.find_column(altered->name) : nullptr;
  if (column != nullptr && fits_default(*this->schema(), parent, *column, altered->text)) return;
  not_for_partition("ALTER TABLE ... " + std::string{s.cut({3, std::min<size_t>(5, s.tokens.size())})}, partition);
}

std::string PartitionDefiner::alter_partition(const AlterCommand& command, bool alone) {
  return atomically(alone, [&]() -> std::string {
    for (const AlterCommand::Action& action : command.actions) {
      const auto partition = Partition::find(*schema(), command.table);
      if (!partition) stop("42P01", is_missing("relation", command.table));
      alter_one(*partition, action);
    }
    return "ALTER TABLE";
  });
}

}  // namespace ddb::pg
