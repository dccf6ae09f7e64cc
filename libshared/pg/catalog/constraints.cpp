#include "pg/catalog/constraints.hpp"

#include <algorithm>

#include "pg/catalog/catalog.hpp"
#include "pg/define/names.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/schema/alter_table.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema/schema_part.hpp"

namespace ddb::pg {

namespace {

/// Constraints that are no indexes have their table's number, this, and their place there.
constexpr int64_t constraint_oids = int64_t{1} << 31;
constexpr int64_t constraints_max = 128;  // of a table, for the eye

using sql::KeyAction;

std::string_view words_of(KeyAction action) {
  switch (action) {
    case KeyAction::no_action: return "";
    case KeyAction::restrict_: return "RESTRICT";
    case KeyAction::set_null: return "SET NULL";
    case KeyAction::set_default: return "SET DEFAULT";
    case KeyAction::cascade: return "CASCADE";
  }
  return "";
}

char letter_of(KeyAction action) {
  const std::string_view words = words_of(action);
  return words.empty() ? 'a' : words == "SET NULL" ? 'n' : words == "SET DEFAULT" ? 'd' : sql::lower(words.front());
}

std::string column_names(const sql::Table& table, const std::vector<size_t>& columns) {
  std::string out;
  for (const size_t column : columns) out += (out.empty() ? "" : ", ") + shown_identifier(table.columns[column].name);
  return out;
}

std::vector<size_t> from_one(std::vector<size_t> positions) {
  for (size_t& position : positions) ++position;
  return positions;
}

ConstraintView view_of(const sql::ForeignKey& key, bool says_full, const sql::Schema& schema) {
  const Place parent = place_of(schema, key.parent_name);
  std::string text = "FOREIGN KEY (" + column_names(*key.child, key.child_columns) + ") REFERENCES " +
                     shown_place(parent, parent.schema != "public");
  if (key.parent != nullptr && !key.mismatch) text += "(" + column_names(*key.parent, key.parent_columns) + ")";
  // Of one column it means the same as without.
  const bool full = key.full || (key.child_columns.size() == 1 && says_full);
  if (full) text += " MATCH FULL";
  if (key.on_update != KeyAction::no_action) text += " ON UPDATE " + std::string{words_of(key.on_update)};
  if (key.on_delete != KeyAction::no_action) text += " ON DELETE " + std::string{words_of(key.on_delete)};
  if (!key.set_on_delete.empty()) text += " (" + column_names(*key.child, key.set_on_delete) + ")";
  if (key.deferred) text += " DEFERRABLE INITIALLY DEFERRED";
  else if (key.deferrable) text += " DEFERRABLE";
  return {.table = key.child,
          .name = {},
          .text = std::move(text),
          .columns = from_one(key.child_columns),
          .parent = key.parent,
          .parent_columns = from_one(key.parent_columns),
          .on_update = letter_of(key.on_update),
          .on_delete = letter_of(key.on_delete),
          .deferred = key.deferred,
          .deferrable = key.deferrable,
          .full = full};
}

ConstraintView view_of(const sql::TableDescriptor::Check& check, const sql::Table& table, const sql::Schema& schema,
                       Parentheses parentheses) {
  std::vector<size_t> columns;
  for (const sql::Column* const column : sql::checked_columns(check, table)) columns.push_back(table.position(column->id) + 1);
  const std::string expression = shown_expression(check.expression, table, parentheses, &schema);
  return {.table = &table,
          .name = {},
          .text = "CHECK (" + expression + ")",
          .columns = std::move(columns),
          .parent_columns = {},
          .expression = expression};
}

int64_t first_constraint_oid(const sql::Table& table) {
  return constraint_oids + static_cast<int64_t>(table.id) * constraints_max;
}

}  // namespace

std::vector<ConstraintView> constraints_where(const sql::Schema& schema, Parentheses parentheses,
                                              const std::function<bool(const sql::Table&)>& is_wanted) {
  std::vector<ConstraintView> out;
  for (const auto& [id, table] : schema.tables) {
    if (!is_wanted(table)) continue;
    const auto keys = sql::foreign_keys(schema, table);
    const sql::TableDescriptor& declared = descriptor_of(table);
    const auto named = sql::named_constraints(table, keys);
    std::vector<ConstraintView> own;
    const auto add = [&](ConstraintView one, size_t place, bool valid) {
      one.name = named[place].name;
      one.valid = valid;
      if (!valid) one.text += " NOT VALID";
      own.push_back(std::move(one));
    };
    for (size_t i = 0; i < declared.checks.size(); ++i)
      if (const auto& check = declared.checks[i]; !check.serves_partitions)
        add(view_of(check, table, schema, parentheses), i, check.valid);
    for (size_t i = 0; i < keys.size(); ++i) {
      const auto& key = declared.foreign_keys[i];
      add(view_of(keys[i], key.says_full, schema), declared.checks.size() + i, key.valid);
    }
    if (own.size() > constraints_max) own.resize(constraints_max);
    for (size_t i = 0; i < own.size(); ++i) own[i].oid = first_constraint_oid(table) + static_cast<int64_t>(i);
    std::ranges::move(own, std::back_inserter(out));
  }
  return out;
}

std::map<int64_t, std::string> constraint_comments(const sql::Schema& schema, const sql::Table& table) {
  std::map<int64_t, std::string> out;
  if (schema.views.contains(table.id)) return out;  // a partition has its parent's text
  const sql::TableDescriptor& declared = descriptor_of(table);
  int64_t oid = first_constraint_oid(table);
  for (const auto& check : declared.checks)
    if (!check.serves_partitions) out[oid++] = check.comment;
  for (const auto& key : declared.foreign_keys) out[oid++] = key.comment;
  if (!declared.primary_key().comment.empty()) out[indexes_of(table).front().oid] = declared.primary_key().comment;
  std::erase_if(out, [](const auto& entry) { return entry.second.empty(); });
  return out;
}

std::vector<ConstraintView> constraints_beside(const sql::Schema& schema, Parentheses parentheses, int64_t oid) {
  return constraints_where(schema, parentheses, [oid](const sql::Table& table) {
    return first_constraint_oid(table) <= oid && oid < first_constraint_oid(table) + constraints_max;
  });
}

std::vector<ConstraintView> constraints_of(const sql::Schema& schema, Parentheses parentheses) {
  return constraints_where(schema, parentheses, [](const sql::Table&) { return true; });
}

std::vector<ConstraintView> constraints_around(const sql::Schema& schema, const std::vector<std::string>& tables) {
  return constraints_where(schema, Parentheses::all, [&](const sql::Table& table) {
    const auto refers_to_one = [&](const auto& key) { return is_named(tables, key.parent); };
    return is_named(tables, table.name) || std::ranges::any_of(descriptor_of(table).foreign_keys, refers_to_one);
  });
}

}  // namespace ddb::pg
