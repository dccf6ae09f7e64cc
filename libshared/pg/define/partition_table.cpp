#include "pg/define/partition_table.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "pg/define/domain_rules.hpp"
#include "pg/define/names.hpp"
#include "pg/define/partition_parts.hpp"
#include "pg/define/stored_expression.hpp"
#include "pg/define/table_elements.hpp"
#include "pg/translate/routine.hpp"
#include "pg/type/defaults.hpp"
#include "pg/type/types.hpp"
#include "sql/numbering/sequence.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/default_text.hpp"
#include "sql/schema_text/definition_text.hpp"
#include "sql/schema_text/identities.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/trigger_descriptor.hpp"
#include "sql/schema_text/typed_table.hpp"

namespace ddb::pg {

namespace {

/// As PostgreSQL names a partition's part of an inherited index.
std::string inherited_name(const sql::Table& root, const sql::Index& index, const Partition& partition) {
  if (descriptor_of(index).uniqueness.primary) return partition.name + "_pkey";
  std::string name = partition.name;
  for (const sql::KeyColumn& key : sql::declared_keys(root, index))
    name += "_" + (root.column(key.column) == nullptr ? "expr" : root.column(key.column)->name);
  return name + (descriptor_of(index).is_constraint() ? "_key" : "_idx");
}

/// Makes tables of the partitions of one root. It refers to the schema.
class PartitionTables {
 public:
  PartitionTables(const sql::Schema& schema, const sql::Table& root)
      : schema_{schema}, root_{root}, bare_{root}, constraints_{plain_constraints(schema, root)} {
    std::ranges::copy(OwnConstraints{schema, root}.all, std::back_inserter(constraints_));
    read_elements();
    bare_.sql.clear(), bare_.stage_sql.clear(), bare_.columns.clear(), bare_.rowid_alias = 0;
    if (root.rowid_alias != 0) bare_.clustering = sql::Clustering::primary_key;
    std::erase_if(bare_.indexes,
                  [](const sql::Index& one) { return one.sql.empty() || sql::has_partition_condition(one.where); });
  }

  /// Inherited indexes have no id yet. `is_detached`: it gets all of them, and inherited foreign keys; else only those of constraints.
  sql::Table table_of(const Partition& partition, bool is_detached) const {
    sql::Table table = bare_;
    table.id = partition.id, table.name = partition.name, table.identity = schema_.views.at(partition.id).identity;
    add_indexes(table, partition, is_detached);
    std::string constraints = keys_ + (is_detached ? take_primary_key(table) : ""), columns;
    std::vector<std::string> filled, elements;  // an own constraint may equal an inherited one
    for (const OwnConstraint& one : constraints_) {
      const bool is_passed_on = !one.is_partition_key() && (is_detached || !one.is_foreign_key);
      if (is_passed_on ? !sql::is_within(partition.condition, one.condition) : one.condition != partition.condition) continue;
      if (!one.column.empty()) filled.push_back(one.column);
      else if (std::ranges::count(elements, one.element()) == 0) constraints += ", " + elements.emplace_back(one.element());
    }
    for (const size_t position : partition.positions_in(root_))
      append(columns, add_column(table, position, partition, filled, is_detached));
    table.sql = fmt::format("CREATE TABLE {} ({}{})", sql::quote_name(table.name), columns, constraints);
    if (!root_.primary_key.empty() && partition.id < sql::temporary_ids) name_primary_key(table);
    if (is_detached && partition.id >= sql::temporary_ids) table.sql.insert(table.sql.find(' '), " TEMP");
    if (descriptor_of(root_).is_typed) table.sql = sql::with_typed_mark(std::move(table.sql));
    return table;
  }

 private:
  void read_elements() {
    sql::TableText text{root_};
    const sql::TableDescriptor& declared = text.declared();
    for (const auto& check : declared.checks) text.omit_constraint(check);
    for (const auto& key : declared.foreign_keys) text.omit_constraint(key);
    for (const auto& key : declared.keys) {
      if (!key.terms.empty()) keys_ += ", " + key.sql;
      else text.omit_name(key);
    }
    for (const auto& column : declared.columns) {
      const sql::TableText::Clause clause = text.default_of(column);
      if (!clause.sql.empty()) text.omit(clause);
      texts_.emplace_back(text.print(column), clause.value);
    }
  }

  /// A partition that was detached and renamed keeps the name of its key, so its successor needs another.
  void name_primary_key(sql::Table& table) const {
    std::string name = key_names_.numbered(table.name);
    const auto is_own = [&](const std::string& one) {
      return std::ranges::any_of(table.indexes,
                                 [&](const sql::Index& index) { return index.id != 0 && placed_name(table, index) == one; });
    };
    if (name.empty() && is_own(table.name + "_pkey")) name = free_name(table.name + "_pkey", is_own);
    if (name.empty()) return;
    sql::TableText text{table.sql};
    const sql::TableDescriptor::Key& key = text.declared().primary_key();
    if (!key.primary || !key.name.empty()) return;
    text.rename_constraint(key, name);
    table.sql = text.print();
  }

  /// A column's own NOT NULL stands behind that of its domain.
  bool is_filled_by_domain(const sql::Column& column) const {
    return define::DomainRules::of(schema_, root_, column).not_null &&
           descriptor_of(root_).column(column.name).not_nulls.size() < 2;
  }

  /// Returns the column's text.
  std::string add_column(sql::Table& table, size_t position, const Partition& partition, const std::vector<std::string>& filled,
                         bool is_detached) const {
    sql::Column& column = table.columns.emplace_back(root_.columns[position]);
    auto [text, value] = texts_.at(position);
    if (is_detached && identity_of(column) != sql::Identity::none) value.clear();  // the identity stays with the root
    if (column.id == root_.rowid_alias) {                                          // numbered by the root's sequence
      column.type = declaration_of(root_, root_.columns[position]), column.not_null = true;
      column.default_sql = nextval_text(sql::key_sequence_name(schema_, root_));
    }
    if (const auto own = partition.defaults.find(column.name); own != partition.defaults.end())
      column.default_sql = own->second, value = own->second.empty() ? "" : sql::default_expression(own->second);
    if (is_named(filled, column.name) && (!std::exchange(column.not_null, true) || is_filled_by_domain(root_.columns[position])))
      text += " NOT NULL";
    return value.empty() ? text : text + " DEFAULT " + value;
  }

  void add_indexes(sql::Table& table, const Partition& partition, bool is_detached) const {
    for (const Partition& above : ancestors_of(schema_, partition))
      std::ranges::move(own_indexes(root_, above), std::back_inserter(table.indexes));
    std::erase_if(table.indexes, [&](const sql::Index& one) {
      return !is_detached && (!descriptor_of(one).is_constraint() || !one.where.empty());
    });
    std::vector<std::string> names;
    std::vector<sql::Index> own = own_indexes(root_, partition);
    for (const sql::Index& index : own) names.push_back(placed_name(table, index));
    const auto is_taken = [&](const std::string& one) { return is_named(names, one) || schema_.find_index(one) != nullptr; };
    for (sql::Index& index : table.indexes) {
      index.name = free_name(inherited_name(root_, index, partition), is_taken);
      index.sql = moved_index(index.sql, names.emplace_back(index.name), table.name, index.where);
      index.id = 0, index.identity = {};
    }
    std::ranges::move(own, std::back_inserter(table.indexes));
  }

  /// A constraint's index is stored without its schema.
  std::string placed_name(const sql::Table& table, const sql::Index& index) const {
    return define::beside(schema_, table.name, index.identity.name.empty() ? index.name : index.identity.name);
  }

  /// Removes the index that stands for a partition's own primary key, and returns that as one more element.
  static std::string take_primary_key(sql::Table& table) {
    const auto index =
        std::ranges::find_if(table.indexes, [](const sql::Index& one) { return descriptor_of(one).uniqueness.primary; });
    if (index == table.indexes.end() || !table.primary_key.empty()) return {};
    std::string element = fmt::format(", CONSTRAINT {} PRIMARY KEY ({})", sql::quote_name(index->name),
                                      fmt::join(descriptor_of(*index).columns, ", "));
    table.indexes.erase(index);
    return element;
  }

  const sql::Schema& schema_;
  const sql::Table& root_;
  const define::KeyNames key_names_{schema_};
  sql::Table bare_;  // what all partitions share
  std::vector<OwnConstraint> constraints_;
  std::vector<std::pair<std::string, std::string>>
      texts_;         // of each column: without CHECKs, references and DEFAULT; and its DEFAULT
  std::string keys_;  // each with a comma before it
};

/// Puts each trigger on the partition that it was created on. Those below get a copy of a trigger for rows.
void add_partition_triggers(sql::Schema& schema, uint64_t next_id) {
  std::vector<sql::Trigger> copies;
  for (auto& [id, trigger] : schema.triggers) {
    if (const std::string& partition = descriptor_of(trigger).marks.partition; !partition.empty()) trigger.table = partition;
    const sql::Table* const table = schema.find_table(trigger.table);
    const auto command = table != nullptr && descriptor_of(*table).partition_key ? trigger_command(trigger) : std::nullopt;
    if (!command || !command->each_row) continue;
    for (const Partition& below : partitions_of(schema, trigger.table)) copies.emplace_back(trigger).table = below.name;
  }
  for (sql::Trigger& copy : copies) copy.id = next_id, schema.triggers.emplace(next_id++, std::move(copy));
}

}  // namespace

void add_partition_tables(sql::Schema& schema) {
  std::vector<sql::Table> made;
  for (const auto& [id, root] : schema.tables) {
    if (!PartitionKey::of(root)) continue;
    const PartitionTables tables{schema, root};
    for (const Partition& partition : partitions_of(schema, root.name)) made.push_back(tables.table_of(partition, false));
    OwnConstraints own{schema, root};
    sql::Table& trimmed = made.emplace_back(root);
    if (std::erase_if(own.all, [](const OwnConstraint& one) { return one.is_foreign_key; }) > 0)
      trimmed.sql = std::move(own).create_text(root);
    std::erase_if(trimmed.indexes, [](const sql::Index& one) { return sql::has_partition_condition(one.where); });
  }
  uint64_t next_id = first_inherited_id;
  for (sql::Table& table : made) {
    for (sql::Index& index : table.indexes)
      if (index.id == 0) index.id = next_id++;
    const uint64_t id = table.id;
    schema.tables.insert_or_assign(id, std::move(table));
  }
  add_partition_triggers(schema, next_id);
  sql::identify_objects(schema);
}

std::vector<std::string> partition_as_table(const sql::Schema& schema, const Partition& partition) {
  const sql::Table table = PartitionTables{schema, *schema.find_table(partition.root)}.table_of(partition, true);
  std::vector out{table.sql};
  for (const sql::Index& index : table.indexes) out.push_back(index.sql);
  return out;
}

void take_columns(Partition& partition, const sql::Table& table, const sql::Schema& schema) {
  const sql::Table& root = *schema.find_table(partition.root);
  const bool was_partition = table.identity.kind == sql::ObjectKind::partition;
  const auto former = std::exchange(partition.defaults, {});
  partition.columns.clear();
  for (const sql::Column& own : table.columns) {
    const sql::Column* const stored = root.find_column(own.name);
    if (stored == nullptr) continue;
    partition.columns.push_back(stored->name);
    // The root's identity or serial key also numbers a partition without a DEFAULT, and one that another root has numbered.
    const bool is_key = stored->id == root.rowid_alias;
    const auto drawn = is_key ? sql::find_sequence(schema, sql::drawn_by(own)) : std::nullopt;
    const bool was_numbered =
        was_partition && !former.contains(own.name) && (identity_of(own) != sql::Identity::none || (drawn && drawn->of_key()));
    const bool is_numbered = own.id == table.rowid_alias || was_numbered || (drawn && drawn->table->id == root.id) ||
                             (own.default_sql.empty() && (is_key || identity_of(*stored) != sql::Identity::none));
    if (!is_numbered && own.default_sql != stored->default_sql && !define::is_same_sql(own.default_sql, stored->default_sql))
      partition.defaults[stored->name] = own.default_sql;
  }
  if (std::ranges::is_sorted(partition.positions_in(root))) partition.columns.clear();
}

}  // namespace ddb::pg
