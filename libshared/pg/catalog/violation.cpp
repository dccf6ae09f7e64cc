#include "pg/catalog/violation.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <span>
#include <vector>

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/constraints.hpp"
#include "pg/define/partition_parts.hpp"
#include "pg/define/stored_expression.hpp"
#include "pg/translate/expression_words.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema/twin_names.hpp"

namespace ddb::pg {

namespace {

std::string list_of(const std::vector<std::string>& names) { return fmt::format("{}", fmt::join(names, ", ")); }

/// "(a, b)=(1, x)" for the literals 1 and 'x'.
std::string key_with_values(const std::vector<std::string>& columns, std::vector<std::string> values) {
  for (std::string& value : values) value = sql::shown_without_quotes(value);
  return "(" + list_of(columns) + ")=(" + list_of(values) + ")";
}

/// `positions`: from 1.
bool are_columns(const sql::Table& table, const std::vector<size_t>& positions, const std::vector<std::string>& names) {
  return std::ranges::equal(positions, names,
                            [&](size_t at, const std::string& name) { return table.columns[at - 1].name == name; });
}

/// Without its schema, and in double quotes.
std::string relation_in_quotes(const sql::Schema& schema, const std::string& stored) {
  return fmt::format("\"{}\"", place_of(schema, stored).name);
}

/// The message is `words`, and the name of the constraint.
Violation of_constraint(const std::string& words, const sql::Table& table, const std::string& constraint) {
  const std::string name{sql::name_within(table, constraint)};
  return {words + " constraint \"" + name + "\"", table.name, name};
}

/// Returns the partition that the statement has named if the table stores its rows, and otherwise the table; nullptr: there is none.
const sql::Table* table_as_named(const sql::Schema& schema, const std::string& table, std::string_view changed) {
  return schema.find_table(sql::same_name(root_of(schema, changed), table) ? changed : table);
}

constexpr const char* duplicate_words = "duplicate key value violates unique";

/// nullopt: the table has no unique key of these columns.
std::optional<Violation> duplicate_in(const sql::Table* table, const ErrorFacts& key) {
  if (table == nullptr) return std::nullopt;
  const auto same = [&](const sql::KeyColumn& part, const std::string& name) {
    const sql::Column* column = table->column(part.column);
    return column != nullptr && sql::same_name(column->name, name);
  };
  for (const IndexView& one : indexes_of(*table)) {
    if (!one.unique || !std::ranges::equal(std::span{one.columns}.first(one.keys), key.columns, same)) continue;
    Violation out = of_constraint(duplicate_words, *table, one.name);
    if (!key.values.empty()) out.detail = "Key " + key_with_values(key.columns, key.values) + " already exists.";
    return out;
  }
  return std::nullopt;
}

std::optional<Violation> unique(const ErrorFacts& key, const sql::Schema& schema, std::string_view changed) {
  const sql::Table* const indexed = schema.find_table_of_index(key.name);
  if (key.columns.empty())
    return indexed == nullptr ? std::nullopt : std::optional{of_constraint(duplicate_words, *indexed, key.name)};
  const sql::Table* const named = table_as_named(schema, key.table, changed);
  for (const sql::Table* const table : {named, indexed, schema.find_table(key.table)})
    if (auto found = duplicate_in(table, key)) return found;
  // SQLite reports only the columns, so they have to tell the partition.
  std::vector<Violation> possible;
  for (const Partition& one : partitions_of(schema, key.table))
    if (auto found = duplicate_in(schema.find_table(one.name), key)) possible.push_back(*std::move(found));
  return possible.size() == 1 ? std::optional{possible.front()} : std::nullopt;
}

/// Returns the name of the CHECK that SQLite has reported by its name or else by its expression; empty: the table has none such.
std::string failed_check_of(const sql::Table& table, std::string_view what) {
  const auto& checks = descriptor_of(table).checks;
  if (checks.empty()) return {};
  const auto named = sql::named_constraints(table, {});
  const auto source = kept_words(what, table);  // the SQL that runs may differ from the stored one
  for (size_t i = 0; i < checks.size(); ++i) {
    const std::string& stored = checks[i].expression;
    const bool is_it = sql::same_name(named[i].name, sql::own_constraint_name(what)) ||
                       (source ? source == kept_words(stored, table) : define::is_same_sql(stored, what));
    if (is_it && !checks[i].serves_partitions) return named[i].name;
  }
  return {};
}

/// nullopt: the CHECK is not one that the changed table stores for a partition.
std::optional<Violation> partition_violation(std::string_view what, const sql::Schema& schema, std::string_view changed) {
  const sql::Table* const root = schema.find_table(root_of(schema, changed));
  if (root == nullptr || !PartitionKey::of(*root)) return std::nullopt;
  const std::vector<OwnConstraint> all = OwnConstraints{schema, *root}.all;
  const auto own = std::ranges::find(all, what, &OwnConstraint::stored);
  for (const Partition& one : partitions_of(schema, root->name)) {
    if (own == all.end() || own->condition != one.condition || schema.find_table(one.name) == nullptr) continue;
    const std::string quoted = relation_in_quotes(schema, one.name);
    if (own->is_partition_key()) return Violation{fmt::format("no partition of relation {} found for row", quoted), one.name};
    if (own->column.empty())
      return of_constraint(fmt::format("new row for relation {} violates check", quoted), *schema.find_table(one.name),
                           own->name);
    return Violation{
        .message = fmt::format(R"(null value in column "{}" of relation {} violates not-null constraint)", own->column, quoted),
        .table = one.name,
        .column = own->column};
  }
  return std::nullopt;
}

std::optional<Violation> check(std::string_view what, const sql::Schema& schema, std::string_view changed) {
  if (auto own = partition_violation(what, schema, changed)) return own;
  if (PartitionKey::strategy_of(what)) {
    const sql::Table* const table = schema.find_table(changed);
    const std::string name{changed}, quoted = relation_in_quotes(schema, name);
    if (Partition::find(schema, changed))
      return Violation{"new row for relation " + quoted + " violates partition constraint", name};
    const std::string relation = table != nullptr && PartitionKey::of(*table) ? " of relation " + quoted : "";
    return Violation{"no partition" + relation + " found for row", name};
  }
  std::optional<Violation> out;
  for (const auto& [id, table] : schema.tables) {
    const bool here = sql::same_name(table.name, changed);  // a trigger's table is another
    if (const std::string name = here || !out ? failed_check_of(table, what) : ""; !name.empty())
      out = of_constraint("new row for relation " + relation_in_quotes(schema, table.name) + " violates check", table, name);
  }
  return out;
}

std::optional<Violation> exclusion_violation(const ErrorFacts& facts, const sql::Schema& schema) {
  const sql::Table* const table = schema.find_table_of_index(facts.name);
  for (const IndexView& index : table == nullptr ? std::vector<IndexView>{} : indexes_of(*table)) {
    if (index.name != facts.name) continue;
    std::vector<std::string> keys;
    for (size_t i = 1; i <= index.keys; ++i) keys.push_back(index_column(index, i));
    Violation out = of_constraint("conflicting key value violates exclusion", *table, index.name);
    if (!facts.values.empty())
      out.detail = fmt::format("Key {} conflicts with existing key {}.", key_with_values(keys, facts.values),
                               key_with_values(keys, facts.other_values));
    return out;
  }
  return std::nullopt;
}

std::optional<Violation> foreign(Cause cause, const ErrorFacts& facts, const sql::Schema& schema, std::string_view changed) {
  const auto is_child = [&](const sql::Table& table) { return sql::same_name(root_of(schema, table.name), facts.table); };
  for (const ConstraintView& key : constraints_where(schema, Parentheses::all, is_child)) {
    if (key.parent == nullptr || !sql::same_name(key.parent->name, facts.parent) ||
        !are_columns(*key.table, key.columns, facts.columns) ||
        !are_columns(*key.parent, key.parent_columns, facts.parent_columns) || (cause == Cause::partly_null_key && !key.full))
      continue;
    const std::string child = relation_in_quotes(schema, key.table->name), parent = relation_in_quotes(schema, key.parent->name);
    const bool is_parent_changed =
        cause == Cause::restricted_parent ||
        (cause == Cause::no_parent_row && sql::same_name(changed, key.parent->name) && key.parent != key.table);
    const std::string change = is_parent_changed ? "update or delete on table " + parent : "insert or update on table " + child;
    Violation out = of_constraint(change + " violates foreign key", *key.table, key.name);
    if (is_parent_changed) out.message += " on table " + child;
    if (cause == Cause::partly_null_key) out.detail = "MATCH FULL does not allow mixing of null and nonnull key values.";
    if (facts.values.empty()) return out;
    out.detail =
        is_parent_changed
            ? fmt::format("Key {} is still referenced from table {}.", key_with_values(facts.parent_columns, facts.values), child)
            : fmt::format("Key {} is not present in table {}.", key_with_values(facts.columns, facts.values), parent);
    return out;
  }
  return std::nullopt;
}

std::optional<Violation> null_violation(const ErrorFacts& facts, const sql::Schema& schema, std::string_view changed) {
  const sql::Table* const table = table_as_named(schema, facts.table, changed);
  if (table == nullptr || facts.columns.size() != 1) return std::nullopt;
  const std::string message = fmt::format(R"(null value in column "{}" of relation {} violates not-null constraint)",
                                          facts.columns.front(), relation_in_quotes(schema, table->name));
  return Violation{.message = message, .table = table->name, .column = facts.columns.front()};
}

std::optional<Violation> of_stored_constraint(const SqlError& error, const sql::Schema& schema, std::string_view changed) {
  const ErrorFacts& facts = error.error.about();
  switch (error.error.cause) {
    case Cause::duplicate_key: return unique(facts, schema, changed);
    case Cause::excluded_key: return exclusion_violation(facts, schema);
    case Cause::failed_check: return check(facts.name, schema, changed);
    case Cause::null_value: return null_violation(facts, schema, changed);
    case Cause::no_parent_row:
    case Cause::restricted_parent:
    case Cause::partly_null_key: return foreign(error.error.cause, facts, schema, changed);
    default: return std::nullopt;
  }
}

}  // namespace

std::optional<Violation> violation_of(const SqlError& error, const sql::Schema& schema, std::string_view changed) {
  if (auto stored = of_stored_constraint(error, schema, changed)) return stored;
  // A constraint that could not be added is not in the schema.
  const ErrorFacts& facts = error.error.about();
  const sql::Table* const table = facts.name.empty() ? nullptr : schema.find_table(facts.table);
  if (table == nullptr) return std::nullopt;
  return Violation{error.error.message, table->name, std::string{sql::name_within(*table, facts.name)}};
}

}  // namespace ddb::pg
