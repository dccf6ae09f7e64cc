#include "pg/definer/partition_definer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/constraints.hpp"
#include "pg/define/partition_table.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/values.hpp"
#include "sql/catalog/add_primary_key.hpp"
#include "sql/catalog/alter_table.hpp"
#include "sql/catalog/foreign_key.hpp"
#include "sql/catalog/sequence.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/sql_error.hpp"

namespace ddb::pg {

namespace {

/// Ends the name of a foreign key that every partition has brought with it, and that the parent keeps for them.
constexpr std::string_view shared_key_suffix = "$partitions";

std::unexpected<SqlError> not_for_partition(const std::string& what, const Partition& partition) {
  return refuse("0A000", fmt::format("{} is not supported for partition \"{}\"", what, partition.name),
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
bool fits_default(const sql::Table& parent, const sql::Column& column, const std::string& value) {
  return value.empty() || value.contains("nextval(") || value == default_text(parent, column) || value == column.default_sql ||
         value == "(" + column.default_sql + ")";
}

SqlResult<void> fits_parent(const sql::Table& table, const sql::Table& parent, const Partition& partition) {
  for (const sql::Column& own : table.columns)
    if (parent.find_column(own.name) == nullptr)
      return refuse("42804", fmt::format("table \"{}\" contains column \"{}\" not found in parent \"{}\"", table.name, own.name,
                                         parent.name));
  for (const sql::Column& wanted : parent.columns) {
    const sql::Column* const own = table.find_column(wanted.name);
    if (own == nullptr) return refuse("42804", "child table is missing column \"" + wanted.name + "\"");
    const DeclaredType a = declared_type(declaration_of(table, *own)), b = declared_type(declaration_of(parent, wanted));
    if (a.oid != b.oid || a.modifier != b.modifier)
      return refuse("42804", fmt::format("child table \"{}\" has different type for column \"{}\"", table.name, wanted.name));
    if (wanted.not_null && !own->not_null && own->id != table.rowid_alias)
      return refuse("42804", "column \"" + wanted.name + "\" in child table must be marked NOT NULL");
    if (!fits_default(parent, wanted, default_text(table, *own)) ||
        generation_text(table, *own) != generation_text(parent, wanted))
      return not_for_partition("another DEFAULT or generated value of column \"" + wanted.name + "\"", partition);
  }
  return {};
}

/// "(a, b DESC) WHERE c", and whether it is unique.
std::string index_shape(const IndexView& index) {
  const std::string text = index_text(index);
  return (index.unique ? "UNIQUE" : "") + text.substr(text.find(" USING "));
}

bool has_index_like(const sql::Table& table, const IndexView& index) {
  return std::ranges::any_of(indexes_of(table), [&](const IndexView& one) { return index_shape(one) == index_shape(index); });
}

std::string key_as_index(const std::string& name, const std::string& table, const std::vector<std::string>& columns) {
  std::vector<std::string> quoted;
  std::ranges::transform(columns, std::back_inserter(quoted), sql::quote_name);
  return fmt::format("CREATE UNIQUE INDEX {} ON {} ({}{})", sql::quote_name(name), sql::quote_name(table),
                     fmt::join(quoted, ", "), constraint_mark);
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
  const sql::ParsedStatement create = sql::parse_statement(table.sql);
  const auto inherited = sql::named_constraints(sql::parse_statement(parent.sql), parent, {});
  for (const auto& [name, text] : sql::named_constraints(create, table, {}))
    if (std::ranges::count(inherited, name, &sql::NamedConstraint::name) == 0)
      out.push_back(add + sql::quote_name(name) + " " +
                    std::string{create.cut({sql::find_word(create, text, "CHECK"), text.last})});
  return out;
}

}  // namespace

SqlResult<void> PartitionDefiner::step(const std::string& table, const PartitionBy& partitioning) {
  const auto schema = this->schema();
  const sql::Table* const found = schema->find_table(table);
  if (found == nullptr) return refuse("0A000", "partitioning a temporary table is not supported");
  const auto all = Partitioning::by(*found, partitioning.key);
  return all ? execute(all->statements()) : std::unexpected(all.error());
}

SqlResult<void> PartitionDefiner::evaluate(PartitionBound::Value& value, const sql::Table& table, const std::string& column) {
  const DeclaredType type = declared_type(declaration_of(table, *table.find_column(column)));
  const auto made = made_type(*schema(), type.oid);
  const std::string cast = made                       ? sql::quote_name(made->name)
                           : type.oid == oid::varchar ? "text"
                                                      : type_words(type.oid, type.modifier);
  auto query = planner().read("SELECT (" + value.text + ")::" + cast + (type.oid == oid::numeric ? "::text" : ""));
  if (!query) return query.error().position.reset(), std::unexpected(query.error());
  if (!(*query)->is_sql()) return refuse("0A000", "functions that run statements are not supported in a partition bound");
  const auto row = first_row((*query)->sql());
  if (!row) return std::unexpected(row.error());
  const codec::ValueView result = codec::to_view(row->at(0));
  value.text.clear();
  if (codec::is_null(result)) value.kind = PartitionBound::Value::Kind::null;
  else put_text(value.text, type_of_value(result), result);
  return {};
}

SqlResult<PartitionBound> PartitionDefiner::evaluated(const Partitioning& all, PartitionBound bound) {
  using Value = PartitionBound::Value;
  const PartitionKey& key = all.key();
  if (!bound.is_default() && key.list == bound.listed.empty())
    return refuse("42P16", std::string{"invalid bound specification for a "} + (key.list ? "list" : "range") + " partition");
  for (std::vector<Value>* const values : {&bound.listed, &bound.from, &bound.to}) {
    if (!key.list && !values->empty() && values->size() != key.columns.size())
      return refuse("42P16", "FROM and TO must specify exactly one value per partitioning column");
    for (size_t i = 0; i < values->size(); ++i) {
      Value& value = (*values)[i];
      if (value.kind != Value::Kind::given && key.list)
        return refuse("0A000", "cannot use column reference in partition bound expression");
      if (!key.list && i > 0 && (*values)[i - 1].kind != Value::Kind::given && (*values)[i - 1].kind != value.kind)
        return refuse("42804", "every bound following MINVALUE or MAXVALUE must be the same");
      if (value.kind != Value::Kind::given) continue;
      if (auto done = evaluate(value, all.table(), key.columns[key.list ? 0 : i]); !done) return std::unexpected(done.error());
      if (value.kind == Value::Kind::null && !key.list) return refuse("42P17", "cannot specify NULL in range bound");
    }
  }
  return bound;
}

/// A foreign key that every partition brings with it is one of the parent, which checks it once. `name`: the new one; it may be a table yet.
SqlResult<void> PartitionDefiner::share_foreign_keys(const sql::Schema& schema, const Partitioning& all,
                                                     const std::string& name) {
  std::vector<ConstraintView> parents, own;
  for (ConstraintView& one : constraints_of(schema)) {
    if (one.is_check() || one.name.ends_with(sql::partial_key_suffix)) continue;
    if (one.table == &all.table()) parents.push_back(std::move(one));
    else if (one.table == schema.find_table(name)) own.push_back(std::move(one));
  }
  const std::string alter = "ALTER TABLE " + sql::quote_name(all.table().name);
  std::vector<std::string> changes;
  for (const ConstraintView& one : parents)
    if (one.name.ends_with(shared_key_suffix) && std::ranges::count(own, one.text, &ConstraintView::text) == 0)
      changes.push_back(alter + " DROP CONSTRAINT " + sql::quote_name(one.name));
  for (const ConstraintView& one : own)
    if (std::ranges::count(parents, one.text, &ConstraintView::text) == 0)
      changes.push_back(alter + " ADD CONSTRAINT " + sql::quote_name(one.name + std::string{shared_key_suffix}) + " " + one.text);
  if (!changes.empty() && all.partitions().size() > 1)
    return not_for_partition("having other foreign keys than its siblings", all.partitions().back());
  for (const std::string& change : changes) {
    const auto statement = planner().read(change);
    if (auto done = statement ? perform(**statement) : std::unexpected(statement.error()); !done) return done;
  }
  return {};
}

SqlResult<void> PartitionDefiner::step(const std::string& parent, const AddPartition& added) {
  if (auto locked = lock(parent); !locked) return locked;
  if (auto locked = added.attaches ? lock(added.name) : SqlResult<void>{}; !locked) return locked;
  const auto schema = this->schema();
  if (added.attaches && Partition::find(*schema, added.name))
    return refuse("42809", "\"" + added.name + "\" is already a partition");
  if (added.attaches && schema->find_table(added.name) == nullptr)
    return refuse("42P01", "relation \"" + added.name + "\" does not exist");
  auto all = Partitioning::of(*schema, parent);
  const auto bound = all ? evaluated(*all, added.bound) : std::unexpected(all.error());
  const auto partition = bound ? all->add(added.name, *bound) : std::unexpected(bound.error());
  if (!partition) return std::unexpected(partition.error());
  if (const Partition* const rest = all->default_partition(); rest != nullptr && !bound->is_default()) {
    const auto found = first_row("SELECT 1 FROM " + sql::quote_name(parent) + " WHERE " + partition->condition);
    if (!found) return std::unexpected(found.error());
    if (!found->empty())
      return refuse("23514",
                    "updated partition constraint for default partition \"" + rest->name + "\" would be violated by some row");
  }
  if (auto done = execute(all->statements()); !done) return done;
  if (auto shared = share_foreign_keys(*schema, *all, added.name); !shared) return shared;
  return added.attaches ? attach(*schema, *partition) : execute({partition->create_text()});
}

/// A transaction that has changed the table could commit after its rows were copied. So triggers that refuse all changes are committed
/// first, which waits for such transactions.
Tag PartitionDefiner::attach_shared(const std::string& table, bool alone, const std::function<Tag()>& steps) {
  if (!is_own(alone))
    return refuse("25001", "ATTACH PARTITION cannot run inside a transaction block, unless that has created the table",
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
  if (auto closed = run_together(close, true); !closed) return std::unexpected(closed.error());
  auto done = executor().atomically(true, [&]() -> Tag {
    const auto opened = execute(open);
    return opened ? steps() : std::unexpected(opened.error());
  });
  if (done) return done;
  transaction().fail();
  (void)run_together(open, true);  // else its own error tells what to do
  return done;
}

/// Its rows move to the parent. `schema`: before the statement.
SqlResult<void> PartitionDefiner::attach(const sql::Schema& schema, const Partition& partition) {
  const sql::Table &table = *schema.find_table(partition.name), &parent = *schema.find_table(partition.parent);
  if (PartitionKey::of(table)) return not_for_partition("having partitions", partition);
  if (!schema.triggers_of(table.name).empty()) return not_for_partition("a trigger or a policy", partition);
  if (is_referenced(schema, table)) return not_for_partition("being referenced by a foreign key", partition);
  if (auto fits = fits_parent(table, parent, partition); !fits) return fits;
  const std::string name = sql::quote_name(table.name);
  const auto unfit = first_row("SELECT 1 FROM " + name + " WHERE " + partition.condition + " IS NOT TRUE");
  if (!unfit) return std::unexpected(unfit.error());
  if (!unfit->empty()) return refuse("23514", "partition constraint of relation \"" + table.name + "\" is violated by some row");
  if (auto moved = move_rows(copy_rows_text(parent, table.name, parent.name)); !moved) return moved;
  std::vector<std::string> statements;
  for (const sql::Column& column : table.columns)  // else DROP TABLE would take the sequence with it
    if (!sql::drawn_by(column).empty())
      statements.push_back("ALTER TABLE " + name + " ALTER " + sql::quote_name(column.name) + " DROP DEFAULT");
  statements.push_back("DROP TABLE " + name);
  statements.push_back(partition.create_text());
  if (auto done = execute(statements); !done) return done;
  for (const std::string& own : own_definitions(table, parent))
    if (auto done = alter_one(partition, {.sql = own, .column = {}}); !done) return done;
  return {};
}

SqlResult<void> PartitionDefiner::delete_rows(const Partition& partition) {
  const auto schema = this->schema();
  const std::string rows = " FROM " + sql::quote_name(partition.parent) + " WHERE " + partition.condition;
  if (!is_referenced(*schema, *schema->find_table(partition.parent))) return move_rows("DELETE" + rows);
  const auto found = first_row("SELECT 1" + rows);
  if (!found) return std::unexpected(found.error());
  if (found->empty()) return {};
  return refuse("0A000",
                "removing the rows of partition \"" + partition.name + "\" is not supported: a foreign key refers to its table",
                "DELETE them first");
}

/// Transactions that began before a partition was removed may still have put rows there. The commit has waited for them, so after it these
/// rows can follow the others into `table`; empty: they are deleted. Failures are warnings.
void PartitionDefiner::remove_late_rows(const std::string& parent, const std::string& condition, const std::string& table) {
  const auto schema = this->schema();
  const auto all = Partitioning::of(*schema, parent);
  if (!all || all->default_partition() != nullptr) return;
  const std::string where = " WHERE " + condition + " AND " + all->default_condition();
  if (const auto late = first_row("SELECT 1 FROM " + sql::quote_name(parent) + where); late && late->empty()) return;
  Partitioning unchecked = *all;  // DELETE passes over a row that breaks a CHECK
  (void)unchecked.add({}, {});
  auto done = execute_own("BEGIN");
  const auto run_all = [&](const std::vector<std::string>& statements) {
    for (const std::string& one : statements)
      if (done) done = execute_own(one);
  };
  run_all(unchecked.statements());
  if (schema->find_table(table) != nullptr) run_all({copy_rows_text(all->table(), parent, table) + where});
  if (done) done = move_rows("DELETE FROM " + sql::quote_name(parent) + where);
  run_all(all->statements());
  run_all({"COMMIT"});
  if (done) return;
  session().rollback();
  notice(Severity::warning, "01000", "table " + parent + " may have rows that fit no partition: " + done.error().error.message);
}

/// After a partition's view has gone.
SqlResult<void> PartitionDefiner::fit_parent(const std::string& parent) {
  const auto schema = this->schema();
  const auto all = Partitioning::of(*schema, parent);
  return all ? execute(all->statements()) : std::unexpected(all.error());
}

SqlResult<void> PartitionDefiner::step(const std::string& parent, const DetachPartition& detached) {
  if (auto locked = lock(parent); !locked) return locked;
  const auto schema = this->schema();
  if (const auto all = Partitioning::of(*schema, parent); !all) return std::unexpected(all.error());
  const auto partition = Partition::find(*schema, detached.name);
  if (!partition || !sql::same_name(partition->parent, parent))
    return refuse("42P01", fmt::format("relation \"{}\" is not a partition of relation \"{}\"", detached.name, parent));
  session().lock_all_reads();  // the rows that are deleted have to be those that were copied
  after_commit([this, parent, gone = *partition] { remove_late_rows(parent, gone.condition, gone.name); });
  std::vector<std::string> statements = drops_for_partition(*schema, *partition);
  statements.push_back("DROP VIEW " + sql::quote_name(partition->name));
  std::ranges::move(partition_as_table(*schema, *partition), std::back_inserter(statements));
  statements.push_back(copy_rows_text(*schema->find_table(parent), parent, partition->name) + " WHERE " + partition->condition);
  if (auto done = execute(statements); !done) return done;
  if (auto deleted = delete_rows(*partition); !deleted) return deleted;
  return fit_parent(parent);
}

/// The parent's index has the rows of all partitions, so the partition's own is no longer needed.
SqlResult<void> PartitionDefiner::step(const std::string& parent_index, const AttachIndex& attached) {
  const auto schema = with_temporaries();
  const auto find = [&](const std::string& name) { return find_index(*schema, relation_number(*schema, name).value_or(0)); };
  const auto whole = find(parent_index), part = find(attached.index);
  if (!whole) return refuse("42P01", "relation \"" + parent_index + "\" does not exist");
  if (!part) return {};  // index_partition() has left it out
  const auto partition = Partition::find(*schema, part->table->name);
  if (!partition || !sql::same_name(partition->parent, whole->table->name) || index_shape(*whole) != index_shape(*part))
    return refuse("42P17",
                  fmt::format("cannot attach index \"{}\" as a partition of index \"{}\"", attached.index, parent_index));
  return execute({"DROP INDEX IF EXISTS " + sql::quote_name(attached.index)});
}

SqlResult<void> PartitionDefiner::drop_partition(const std::string& name, bool cascades) {
  auto partition = Partition::find(*this->schema(), name);
  if (auto locked = partition ? lock(partition->parent) : SqlResult<void>{}; !locked) return locked;
  const auto schema = this->schema();
  if (partition = Partition::find(*schema, name); !partition) return refuse("42P01", "table \"" + name + "\" does not exist");
  if (auto deleted = delete_rows(*partition); !deleted) return deleted;
  after_commit([this, gone = *partition] { remove_late_rows(gone.parent, gone.condition, {}); });
  if (auto done = execute(drops_for_partition(*schema, *partition)); !done) return done;
  if (auto dropped = relations_.drop({.kind = "VIEW", .names = {name}, .cascades = cascades}, false); !dropped)
    return std::unexpected(dropped.error());
  return fit_parent(partition->parent);
}

Tag PartitionDefiner::drop(const DropCommand& command, bool alone) {
  const auto schema = with_temporaries();
  if (!schemas().has_partitions()) return relations_.drop(command, alone);
  std::vector<std::string> single;
  DropCommand views{.kind = "VIEW", .names = {}, .cascades = command.cascades}, others = command;
  for (const std::string& name : command.names) {
    for (const Partition& one : partitions_of(*schema, name)) views.names.push_back(one.name);
    const auto partition = Partition::find(*schema, name);
    if (!partition || schema->find_table(name)->id != partition->id) continue;  // a temporary table hides it
    if (command.kind != "TABLE")
      return refuse("42809", "\"" + name + "\" is not a " + sql::to_lower(command.kind), "Use DROP TABLE to remove a table.");
    std::erase(others.names, name);
    if (std::ranges::count(command.names, partition->parent) == 0) single.push_back(name);
  }
  if (command.kind != "TABLE" || (single.empty() && views.names.empty())) return relations_.drop(command, alone);
  return executor().atomically(alone, [&]() -> Tag {
    for (const std::string& name : single)
      if (auto done = drop_partition(name, command.cascades); !done) return std::unexpected(done.error());
    for (const DropCommand& some : {views, others})
      if (auto done = some.names.empty() ? Tag{} : relations_.drop(some, false); !done) return done;
    return "DROP TABLE";
  });
}

Tag PartitionDefiner::truncate(const TruncateCommand& command, bool alone) {
  const auto schema = this->schema();
  TruncateCommand others = command;
  if (std::erase_if(others.tables, [&](const std::string& name) { return Partition::find(*schema, name).has_value(); }) == 0)
    return relations_.truncate(command, alone);
  std::vector<std::string> stored = others.tables;  // all of them before the first read
  for (const std::string& name : command.tables)
    if (const auto partition = Partition::find(*schema, name)) stored.push_back(partition->parent);
  if (auto waited = relations_.await_writers(stored); !waited) return std::unexpected(waited.error());
  return executor().atomically(alone, [&]() -> Tag {
    for (const std::string& name : command.tables)
      if (const auto partition = Partition::find(*this->schema(), name))
        if (auto deleted = delete_rows(*partition); !deleted) return std::unexpected(deleted.error());
    return relations_.truncate(others, false);
  });
}

SqlResult<void> PartitionDefiner::alter_one(const Partition& partition, const AlterCommand::Action& action) {
  using Change = sql::AlterTable::Change;
  if (action.relief) return switch_triggers(partition.name, *action.relief);
  if (action.sql.empty()) return {};
  const auto schema = this->schema();
  const sql::Table& parent = *schema->find_table(partition.parent);
  std::string sql = action.index.empty() ? action.sql : "CREATE UNIQUE INDEX " + sql::quote_name(action.index) + action.sql;
  if (const auto key = sql::parse_add_primary_key(sql)) {
    const sql::ParsedStatement said = sql::parse_statement(key->constraint);
    sql = key_as_index(said.is(0, "CONSTRAINT") ? said.name(1) : partition.name + "_pkey", partition.name, key->columns);
  }
  if (const auto indexed = relations_.index_partition(sql); !indexed || *indexed)
    return indexed ? SqlResult<void>{} : std::unexpected(indexed.error());
  const sql::ParsedStatement s = sql::parse_statement(sql);
  if (s.is(3, "RENAME") && s.is(4, "TO") && relations_.views_of({partition.name}).empty()) {
    Partition renamed = partition;
    renamed.name = s.name(5);
    return execute({"DROP VIEW " + sql::quote_name(partition.name), renamed.create_text()});
  }
  const auto altered = sql::parse_alter_table(sql);
  if (altered && (altered->change == Change::add_check || altered->change == Change::add_foreign_key)) {
    const auto added = constraint_on_parent(parent, partition, *altered);
    return added ? execute(*added) : std::unexpected(added.error());
  }
  if (altered && altered->change == Change::drop_constraint) {
    if (const auto drops = drops_of_constraint(parent, partition, altered->name); !drops.empty()) return execute(drops);
    const auto index = std::ranges::find(parent.indexes, altered->name, &sql::Index::name);
    if (index != parent.indexes.end() && partition.owns(*index)) return execute({"DROP INDEX " + sql::quote_name(index->name)});
    if (!action.column.empty()) return {};  // IF EXISTS
  }
  const sql::Column* const column =
      altered && altered->change == Change::set_default ? parent.find_column(altered->name) : nullptr;
  if (column != nullptr && fits_default(parent, *column, altered->text)) return {};
  return not_for_partition("ALTER TABLE ... " + std::string{s.cut({3, std::min<size_t>(5, s.tokens.size())})}, partition);
}

Tag PartitionDefiner::alter_partition(const AlterCommand& command, bool alone) {
  return executor().atomically(alone, [&]() -> Tag {
    for (const AlterCommand::Action& action : command.actions) {
      const auto partition = Partition::find(*schema(), command.table);
      if (!partition) return refuse("42P01", "relation \"" + command.table + "\" does not exist");
      if (auto done = alter_one(*partition, action); !done) return std::unexpected(done.error());
    }
    return "ALTER TABLE";
  });
}

}  // namespace ddb::pg
