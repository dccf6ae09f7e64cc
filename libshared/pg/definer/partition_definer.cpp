#include "pg/definer/partition_definer.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/rule.hpp"
#include "pg/define/names.hpp"
#include "pg/define/partition_table.hpp"
#include "pg/define/sequence.hpp"
#include "pg/define/stored_expression.hpp"
#include "pg/definer/attached_table.hpp"
#include "pg/type/composite.hpp"
#include "pg/type/namespaces.hpp"
#include "pg/type/values.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema_text/stored_names.hpp"

namespace ddb::pg {

namespace {

std::string rows_where(const std::string& table, const std::string& condition) {
  return fmt::format(" FROM {} WHERE {}", sql::quote_name(table), condition);
}

/// Up to FROM.
std::string copy_into(const sql::Table& table) {
  std::vector<std::string> names;
  for (const sql::Column& column : table.columns)
    if (column.generated == sql::Generated::no) names.push_back(sql::quote_name(column.name));
  return fmt::format("INSERT INTO {0} ({1}) SELECT {1}", sql::quote_name(table.name), fmt::join(names, ", "));
}

/// A table as the top of its partitions.
Partition as_root(const std::string& table) { return {{table, "", ""}, 0, table}; }

}  // namespace

void PartitionDefiner::step(const std::string&, const PartitionBy& partitioning) {
  const auto schema = with_temporaries();
  const Partition table = Partition::find(*schema, partitioning.table).value_or(as_root(partitioning.table));
  OwnConstraints own = store_.constraints(table.root);
  const sql::Table& rows = *schema->find_table(table.name);
  const Reading reading{.text = "", .schema = *schema, .zone = state().settings.zone()};
  std::vector<std::string> parts;
  for (const std::string& words : partitioning.parts) {
    const define::Parsed query{"SELECT " + words, define::Text{reading}};
    parts.push_back(settled_words(sole_expression(query), rows, nullptr));
  }
  const auto key = PartitionKey::translated(*schema, rows, partitioning.strategy, parts);
  own.set_key(table.condition, key, key.encode("0"));
  store_.put(table.root, std::move(own));
}

void PartitionDefiner::evaluate(PartitionBound::Value& value, const Kind& kind) {
  const auto made = made_type(*schema(), kind.type);
  const bool is_cut = kind.type == oid::varchar || (kind.type == oid::bpchar && kind.modifier < 0);
  const std::string cast = made     ? sql::quote_name(made->name) + (made->array ? "[]" : "")
                           : is_cut ? "text"
                                    : type_words(kind.type, kind.modifier);
  const auto query =
      must(unplaced(planner().read("SELECT (" + value.text + ")::" + cast + (kind.type == oid::numeric ? "::text" : ""))));
  if (!query->is_sql()) stop("0A000", "functions that run statements are not supported in a partition bound");
  const auto row = first_row(query->sql());
  if (row.empty()) stop("0A000", "set-returning functions are not allowed in partition bound");
  const codec::ValueView result = codec::to_view(row.front());
  value.text.clear();
  if (codec::is_null(result)) value.kind = PartitionBound::Value::Kind::null;
  else put_text(value.text, type_of_value(result), result);
  if (kind.type == oid::bpchar) value.text.erase(value.text.find_last_not_of(' ') + 1);
}

PartitionBound PartitionDefiner::evaluated(const Partitioning& bounds, PartitionBound bound) {
  using Value = PartitionBound::Value;
  using enum PartitionKey::Strategy;
  const PartitionKey& key = bounds.key();
  if (bound.is_default() && key.strategy == hash) stop("42P16", "a hash-partitioned table may not have a default partition");
  if (!bound.is_default() && key.strategy != (bound.modulus != 0 ? hash : bound.from.empty() ? list : range))
    stop("42P16", fmt::format("invalid bound specification for a {} partition", key.strategy_name()));
  for (Value& value : std::exchange(bound.listed, {})) {
    if (value.kind != Value::Kind::given) stop("0A000", "cannot use column reference in partition bound expression");
    evaluate(value, bounds.kinds().front());
    if (std::ranges::count(bound.listed, value) == 0) bound.listed.push_back(std::move(value));
  }
  for (std::vector<Value>* const values : {&bound.from, &bound.to}) {
    if (!values->empty() && values->size() != key.parts.size())
      stop("42P16", "FROM and TO must specify exactly one value per partitioning column");
    for (size_t i = 0; i < values->size(); ++i) {
      Value& value = (*values)[i];
      if (i > 0 && (*values)[i - 1].kind != Value::Kind::given && (*values)[i - 1].kind != value.kind)
        stop("42804", "every bound following MINVALUE or MAXVALUE must be the same");
      if (value.kind == Value::Kind::given) evaluate(value, bounds.kinds()[i]);
      if (value.kind == Value::Kind::null) stop("42P17", "cannot specify NULL in range bound");
    }
  }
  return bound;
}

void PartitionDefiner::step(const std::string& parent, const AddPartition& added) {
  store_.lock_root(parent);
  if (added.attaches) store_.lock_root(added.name), relations_.await_writers({added.name});
  const auto before = with_temporaries();
  Partitioning bounds{*before, parent};
  const auto attached = added.attaches ? std::optional{AttachedTable{*before, added.name, parent}} : std::nullopt;
  if (added.name.starts_with(temporary_prefix) != parent.starts_with(temporary_prefix))
    stop("42809", "a partition and its parent must both be temporary, or both be permanent");
  // The counter of a serial key would end with the table, so it becomes a sequence first, unless the root's numbers that column.
  const auto counted_key = [](const sql::Table& table) {
    return sql::has_key_sequence(table) ? table.column(table.rowid_alias)->name : std::string{};
  };
  const auto above = Partition::find(*before, parent);
  if (attached && sql::has_key_sequence(attached->table()) && attached->table().id < temporary_ids &&
      counted_key(attached->table()) != counted_key(*before->find_table(above ? above->root : parent)))
    return execute(define::with_own_sequence(*before, attached->table())), step(parent, added);
  const PartitionBound bound = evaluated(bounds, added.bound);
  const Partition partition = bounds.add(added.name, bound);
  const Partition* const rest = bound.is_default() ? nullptr : bounds.default_partition();
  if (rest != nullptr && !first_row("SELECT 1" + rows_where(partition.root, partition.condition)).empty())
    stop("23514", "updated partition constraint for default partition \"" + rest->name + "\" would be violated by some row");

  OwnConstraints own = store_.constraints(partition.root);
  if (bounds.parent().condition.empty()) own.children.push_back(partition.condition);
  if (attached) {
    OwnConstraints brought = store_.constraints(added.name);
    brought.rebase("", partition.condition);
    for (OwnConstraint& one : brought.all) own.all.emplace_back(std::move(one)).stored.clear();
    std::ranges::move(attached->constraints(partition.condition), std::back_inserter(own.all));
  }
  store_.put(bounds, std::move(own));
  attached ? attach(*before, *attached, partition) : store_.put(partition);
  std::vector names{added.name};
  for (const Partition& below : partitions_of(*before, added.name)) names.push_back(below.name);
  store_.pass_trigger_states(parent, names);
}

/// Its rows move to the root. The table is scanned and dropped, so the commit fails if another transaction has changed it (SC15).
void PartitionDefiner::attach(const sql::Schema& before, const AttachedTable& attached, Partition partition) {
  const sql::Table &table = attached.table(), &root = *before.find_table(partition.root);
  const std::string name = sql::quote_name(table.name);
  if (!first_row("SELECT 1" + rows_where(table.name, partition.condition + " IS NOT TRUE")).empty())
    stop("23514", "partition constraint of relation \"" + table.name + "\" is violated by some row");
  take_columns(partition, table, before);
  check_default_actions(partition, attached.constraints(partition.condition));
  copy_rows(root.name, " FROM " + name, true);
  const PartitionStore::Attached triggers = store_.take_triggers(table.name);
  std::vector<std::string> indexes = move_below(before, as_root(table.name), partition);
  for (const std::string& create : attached.indexes()) indexes.push_back(index_on_root(create, partition));
  for (const sql::Column& column : table.columns)  // else DROP TABLE would take the sequence with it
    if (!sql::drawn_by(column).empty())
      execute({fmt::format("ALTER TABLE {} ALTER {} DROP DEFAULT", name, sql::quote_name(column.name))});
  execute({"DROP TABLE " + name});
  store_.put(partition);
  execute(indexes);
  store_.give_triggers(triggers);
  pass_rights(table.id, table.name);
}

/// The rows are not new, so constraints that are NOT VALID do not apply to them.
void PartitionDefiner::copy_rows(const std::string& target, const std::string& from, bool checks_keys) {
  const auto schema = store_.stored();
  const sql::Table& table = *schema->find_table(target);
  const std::string relaxed = without_unvalidated(table);
  if (relaxed != table.sql) restate({{table.id, relaxed}});
  move_rows(copy_into(table) + from, checks_keys);
  if (relaxed != table.sql) restate({{table.id, table.sql}});
}

/// Has the partitions below a table follow it into another root. Returns the statements that create their indexes there.
std::vector<std::string> PartitionDefiner::move_below(const sql::Schema& before, const Partition& from, const Partition& to) {
  std::vector<std::string> indexes;
  for (const Partition& below : partitions_of(before, from.name)) {
    Partition moved = below;
    moved.root = to.root, moved.condition = sql::rebased_condition(below.condition, from.condition, to.condition);
    take_columns(moved, *before.find_table(below.name), *store_.stored());
    std::ranges::move(store_.move(below, moved), std::back_inserter(indexes));
  }
  return indexes;
}

void PartitionDefiner::pass_rights(uint64_t former, const std::string& relation) {
  if (DDB_KEEPS("SE9.attach") && former < temporary_ids)
    must(session().inherit_rights(former, with_temporaries()->find_table(relation)->id));
}

void PartitionDefiner::step(const std::string& parent, const DetachPartition& detached) {
  store_.lock_root(parent);
  const auto before = with_temporaries(), stored = store_.stored();
  Partitioning bounds{*before, parent};
  const auto partition = Partition::find(*before, detached.name);
  if (!partition || !sql::same_name(parent_of(*before, *partition), parent))
    stop("42P01", fmt::format("relation \"{}\" is not a partition of relation \"{}\"", detached.name, parent));
  const std::string& name = partition->name;
  session().lock_all_reads();  // the rows that are deleted have to be those that were copied
  check_unreferenced(*partition, SqlState::foreign_key_violation);
  OwnConstraints taken = store_.constraints(partition->root);
  std::erase_if(taken.all, [&](const OwnConstraint& one) {
    return one.condition == partition->condition ? !one.is_partition_key() : !sql::is_within(one.condition, partition->condition);
  });
  taken.rebase(partition->condition, "");
  const PartitionStore::Attached triggers = store_.take_triggers(name);
  for (const sql::Index& index : own_indexes(*stored->find_table(partition->root), *partition))
    execute({"DROP INDEX " + sql::quote_name(index.name)});
  execute({"DROP VIEW " + sql::quote_name(name)});
  execute(partition_as_table(*stored, *partition));
  if (!taken.all.empty()) store_.put(name, std::move(taken));
  execute(move_below(*before, *partition, as_root(name)));
  copy_rows(name, rows_where(partition->root, partition->condition), false);
  remove(*partition, std::move(bounds), name);
  store_.give_triggers(triggers);
  pass_rights(partition->id, name);
}

/// Their actions must not run when its rows leave the root.
void PartitionDefiner::check_unreferenced(const Partition& partition, SqlState violation) {
  const auto schema = store_.stored();
  for (const sql::ForeignKey& key : sql::foreign_keys(*schema))
    if (sql::same_name(key.parent_name, partition.root) && !key.mismatch &&
        !first_row(referring_rows(key, partition.condition)).empty())
      stop(violation,
           fmt::format(R"(removing partition "{}" violates a foreign key of table "{}")", partition.name, key.child->name),
           "delete the rows that refer to it first");
}

/// Removes the rows and the bound of a partition whose view is gone. `heir`: the table that has its rows now; empty: none.
void PartitionDefiner::remove(const Partition& partition, Partitioning bounds, const std::string& heir) {
  move_rows("DELETE" + rows_where(partition.root, partition.condition));
  OwnConstraints own = store_.constraints(partition.root);
  own.remove(partition.condition);
  bounds.remove(partition.name);
  store_.put(bounds, std::move(own));
  const std::string& parent = bounds.parent().name;
  store_.pass_trigger_states(parent, {});
  if (partition.id < temporary_ids)
    after_commit([this, parent, partition, heir] { with_all_rows([&] { remove_late_rows(parent, partition, heir); }); });
}

/// Transactions that began before a partition was removed may still have put rows there. The commit has waited for them, so after it these
/// rows can follow the others. Failures are warnings.
void PartitionDefiner::remove_late_rows(const std::string& parent, const Partition& partition, const std::string& heir) {
  const auto bounds = define::caught([&] { return Partitioning{*with_temporaries(), parent}; });
  if (!bounds || bounds->default_partition() != nullptr) return;
  const std::string& root = bounds->parent().root;
  const std::string rows = rows_where(root, partition.condition + " AND " + bounds->default_condition());
  const auto done = define::caught([&] {
    if (first_row("SELECT 1" + rows).empty()) return;
    execute_own("BEGIN");
    const auto schema = this->schema();
    OwnConstraints unchecked = store_.constraints(root);  // DELETE passes over a row that breaks a CHECK
    unchecked.set_key(bounds->parent().condition, bounds->key(), bounds->key().encode("1"));
    const sql::Table& table = *schema->find_table(root);
    must(session().restate(std::vector<sql::Restatement>{{table.id, std::move(unchecked).create_text(table)}}));
    if (const sql::Table* const copy = schema->find_table(heir)) move_rows(copy_into(*copy) + rows);
    move_rows("DELETE" + rows);
    must(session().restate(std::vector<sql::Restatement>{{table.id, table.sql}}));
    execute_own("COMMIT");
  });
  if (done) return;
  session().rollback();
  notice(Severity::warning, "01000", "table " + parent + " may have rows that fit no partition: " + done.error().error.message);
}

/// An inherited index has the rows of all partitions, so the partition's own is no longer needed. For the same reason either may be gone.
void PartitionDefiner::step(const std::string& parent_index, const AttachIndex& attached) {
  const auto schema = with_temporaries();
  auto part = find_index(*schema, relation_number(*schema, attached.index).value_or(0));
  for (const auto& [id, table] : schema->tables)  // a constraint's index is stored without its schema
    for (const sql::Index& one : table.indexes)
      if (!part && define::beside(*schema, table.name, sql::name_within(table, one.name)) == attached.index)
        part = find_index(*schema, oid_of(one.id));
  if (!part) return;
  // The name may have led to the inherited one.
  const sql::Table& table = *part->table;
  const auto own = std::ranges::find_if(table.indexes, [&](const sql::Index& one) {
    return !is_inherited(one.id) && sql::name_within(table, one.name) == sql::name_within(table, part->name);
  });
  if (own != table.indexes.end()) part = find_index(*schema, oid_of(own->id)).value_or(*part);
  const auto partition = Partition::find(*schema, table.name);
  if (!partition || !has_index_like(with_ancestors(*schema, parent_of(*schema, *partition)), *part))
    stop("42P17", fmt::format("cannot attach index \"{}\" as a partition of index \"{}\"", attached.index, parent_index));
  execute({"DROP INDEX IF EXISTS " + sql::quote_name(own != table.indexes.end() ? own->name : attached.index)});
}

void PartitionDefiner::drop_partition(const std::string& name, bool cascades) {
  store_.lock_root(name);
  const auto before = with_temporaries(), stored = store_.stored();
  const auto partition = Partition::find(*before, name);
  if (!partition) stop("42P01", is_missing("table", name));
  check_unreferenced(*partition, cascades ? SqlState::feature_not_supported : SqlState::dependent_objects_still_exist);
  store_.take_triggers(name);
  std::vector<Partition> gone = partitions_of(*before, name);
  gone.push_back(*partition);
  DropCommand views{.kind = "VIEW", .names = {}, .cascades = cascades};
  for (const Partition& one : gone) {
    views.names.push_back(one.name);
    for (const sql::Index& index : own_indexes(*stored->find_table(one.root), one))
      execute({"DROP INDEX " + sql::quote_name(index.name)});
  }
  relations_.drop(views, false);
  remove(*partition, Partitioning{*before, parent_of(*before, *partition)}, {});
}

std::string PartitionDefiner::drop(const DropCommand& command, bool alone) {
  const auto schema = with_temporaries();
  if (!schemas().has_partitions()) return relations_.drop(command, alone);
  std::vector<std::string> single, below;
  DropCommand views{.kind = "VIEW", .names = {}, .cascades = command.cascades}, others = command;
  for (const std::string& name : command.names) {
    const bool is_partition = Partition::find(*schema, name).has_value();
    for (const Partition& one : partitions_of(*schema, name)) (is_partition ? below : views.names).push_back(one.name);
    if (!is_partition) continue;
    if (command.kind != "TABLE")
      stop("42809", fmt::format("\"{}\" is not a {}", name, sql::to_lower(command.kind)), "Use DROP TABLE to remove a table.");
    std::erase(others.names, name);
    single.push_back(name);
  }
  if (command.kind != "TABLE" || (single.empty() && views.names.empty())) return relations_.drop(command, alone);
  return atomically(alone, [&]() -> std::string {
    for (const std::string& name : single)
      if (!is_named(below, name) && !is_named(views.names, name)) with_all_rows([&] { drop_partition(name, command.cascades); });
    for (const DropCommand& some : {views, others})
      if (!some.names.empty()) relations_.drop(some, false);
    for (const std::string& name : command.names) store_.drop_unused(partition_sequences(*schema, name));
    return "DROP TABLE";
  });
}

}  // namespace ddb::pg
