#include "sql/schema/foreign_key.hpp"

#include <algorithm>
#include <map>

#include "base/cause.hpp"
#include "sql/parse/head.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/row/sqlite_versions.hpp"

namespace ddb::sql {
namespace {

std::vector<size_t> positions_named(const Table& table, const std::vector<std::string>& names) {
  std::vector<size_t> out;
  for (const auto& name : names) {
    if (const Column* column = table.find_column(name)) out.push_back(table.position(column->id));
  }
  return out;
}

/// The primary key, and the unique indexes over whole columns, that have these columns in any order.
std::vector<const std::vector<KeyColumn>*> parent_keys(const Table& table, const std::vector<size_t>& columns, IndexState least) {
  const auto same = [&](const std::vector<KeyColumn>& key) {
    return key.size() == columns.size() && std::ranges::all_of(key, [&](const KeyColumn& part) {
             return std::ranges::find(columns, table.position(part.column)) != columns.end();
           });
  };
  std::vector<const std::vector<KeyColumn>*> keys;
  if (!table.primary_key.empty() && same(table.primary_key)) keys.push_back(&table.primary_key);
  for (const Index& index : table.indexes)
    if (index.unique && index.state >= least && !index.has_expressions() && same(index.columns)) keys.push_back(&index.columns);
  return keys;
}

/// An index that is still being built may yet find two parents that are equal in its order.
std::vector<std::string> type_orders_of(const Table& parent, const std::vector<size_t>& columns) {
  std::vector<std::string> orders;
  for (const auto* const key : parent_keys(parent, columns, IndexState::public_)) {
    if (std::ranges::count(*key, Collation::of_type, &KeyColumn::equality) == 0) continue;
    for (const size_t column : columns) {
      const auto part = std::ranges::find(*key, parent.columns[column].id, &KeyColumn::column);
      orders.push_back(part != key->end() && part->equality() == Collation::of_type ? part->type_order : "");
    }
    break;
  }
  return orders;
}

ForeignKey resolved_key(const Schema& schema, const Table& child, const TableDescriptor::ForeignKey& declared) {
  ForeignKey key{.child = &child,
                 .child_columns = positions_named(child, declared.columns),
                 .parent_name = declared.parent,
                 .parent = schema.find_table(declared.parent),
                 .parent_columns = {},
                 .on_delete = declared.on_delete,
                 .on_update = declared.on_update,
                 .deferred = declared.deferred,
                 .deferrable = declared.deferrable,
                 .name = declared.name,
                 .text = declared.tokens,
                 .full = declared.full,
                 .condition = declared.condition};
  for (const size_t place : declared.set_on_delete)
    if (place < key.child_columns.size()) key.set_on_delete.push_back(key.child_columns[place]);
  if (key.parent == nullptr) return key;
  if (declared.parent_columns.empty()) {
    for (const auto& column : key.parent->primary_key) key.parent_columns.push_back(key.parent->position(column.column));
  } else {
    key.parent_columns = positions_named(*key.parent, declared.parent_columns);
    key.mismatch = key.parent_columns.size() != declared.parent_columns.size() || parent_keys(*key.parent, key.parent_columns, IndexState::delete_only).empty();
  }
  key.mismatch |= key.parent_columns.size() != key.child_columns.size() || key.parent_columns.empty();
  key.type_orders = type_orders_of(*key.parent, key.parent_columns);
  return key;
}

}  // namespace

KeyColumn ForeignKey::parent_part(size_t place) const {
  const Column& column = parent->columns[parent_columns[place]];
  if (type_orders.empty() || type_orders[place].empty()) return {column.id, column.collation, false, {}};
  return {column.id, Collation::of_type, false, {}, type_orders[place]};
}

std::string ForeignKey::collate(size_t place) const { return type_orders.empty() ? "" : collate_clause(type_orders[place]); }

std::unexpected<Error> key_mismatch(const ForeignKey& key) {
  return std::unexpected(Error{SqlState::invalid_foreign_key, "foreign key mismatch - \"" + key.child->name + "\" referencing \"" + key.parent_name + "\"",
              "the columns that it refers to need a PRIMARY KEY or a UNIQUE index of their own"}.with(Cause::no_parent_key));
}

std::string and_condition(const ForeignKey& key) { return key.condition.empty() ? "" : " AND " + key.condition; }

std::string set_list(const ForeignKey& key, bool deleted) {
  const KeyAction action = deleted ? key.on_delete : key.on_update;
  std::string out;
  for (const size_t column : deleted && !key.set_on_delete.empty() ? key.set_on_delete : key.child_columns) {
    const Column& c = key.child->columns[column];
    const bool fallback = action == KeyAction::set_default && !c.default_sql.empty();
    out += (out.empty() ? "" : ", ") + quote_name(c.name) + " = " + (fallback ? runnable_default(*key.child, c) : "NULL");
  }
  return out;
}

std::vector<ForeignKey> foreign_keys(const Schema& schema, const Table& table) {
  std::vector<ForeignKey> keys;
  for (const auto& declared : descriptor_of(table).foreign_keys) keys.push_back(resolved_key(schema, table, declared));
  return keys;
}

std::vector<ForeignKey> foreign_keys(const Schema& schema) {
  std::vector<ForeignKey> keys;
  for (const auto& [id, table] : schema.tables)
    for (auto& key : foreign_keys(schema, table)) keys.push_back(std::move(key));
  return keys;
}

namespace {

/// By ids: names may differ between the sides.
std::vector<uint32_t> ids_of(const Table& table, const std::vector<size_t>& positions) {
  std::vector<uint32_t> ids;
  for (const size_t position : positions) ids.push_back(table.columns[position].id);
  return ids;
}

bool same_columns(const ForeignKey& a, const ForeignKey& b) {
  return a.condition == b.condition && a.child->id == b.child->id && a.parent->id == b.parent->id &&
         ids_of(*a.child, a.child_columns) == ids_of(*b.child, b.child_columns) &&
         ids_of(*a.parent, a.parent_columns) == ids_of(*b.parent, b.parent_columns);
}

/// Some of the columns have values of their own on the other side.
bool has_made(const Schema& own, const Table& table, const std::vector<size_t>& positions) {
  const auto at = own.tables.find(table.id);
  return at != own.tables.end() && std::ranges::any_of(positions, [&](size_t position) {
           return std::ranges::find(at->second.upkeep.made, table.columns[position].id, &MadeColumn::column) !=
                  at->second.upkeep.made.end();
         });
}

}  // namespace

std::vector<ForeignKey> keys_beyond(const Schema& own, const Schema& other) {
  auto known = foreign_keys(own);
  std::erase_if(known, [](const ForeignKey& key) { return key.parent == nullptr; });
  auto keys = foreign_keys(other);
  std::erase_if(keys, [&](const ForeignKey& key) {
    if (key.parent == nullptr || key.mismatch) return true;
    if (!own.tables.contains(key.child->id) && !own.tables.contains(key.parent->id)) return true;
    const bool same = std::ranges::any_of(known, [&](const ForeignKey& one) { return same_columns(one, key); });
    return same && !has_made(own, *key.child, key.child_columns) && !has_made(own, *key.parent, key.parent_columns);
  });
  for (ForeignKey& key : keys) {
    key.on_delete = key.on_update = KeyAction::no_action;
    key.deferred = key.beyond = true;
  }
  return keys;
}

namespace {

/// Child rows, as `c`, whose key is whole.
std::string whole(const ForeignKey& key) {
  std::string out;
  for (const size_t column : key.child_columns) {
    out += (out.empty() ? "c." : " AND c.") + quote_name(key.child->columns[column].name) + " IS NOT NULL";
  }
  return out;
}

/// Those that have some value there.
std::string begun(const ForeignKey& key) {
  std::string out;
  for (const size_t column : key.child_columns) out += (out.empty() ? "c." : " OR c.") + quote_name(key.child->columns[column].name) + " IS NOT NULL";
  return "(" + out + ")";
}

std::string placed_name(const Table& table) { return (table.id < temporary_ids ? "main." : "temp.") + quote_name(table.name); }

/// The + leaves the comparison to the parent's affinity, as when the child's row came.
std::string parent_of_child(const ForeignKey& key, std::string where = {}) {
  for (size_t i = 0; i < key.child_columns.size(); ++i) {
    where += (where.empty() ? "p." : " AND p.") + quote_name(key.parent->columns[key.parent_columns[i]].name) + key.collate(i) + " = +c." +
             quote_name(key.child->columns[key.child_columns[i]].name);
  }
  return "EXISTS (SELECT 1 FROM " + placed_name(*key.parent) + " AS p WHERE " + where + ")";
}

std::string has_key(const ForeignKey& key) { return (key.full ? begun(key) : whole(key)) + and_condition(key); }
std::string child_rows(const ForeignKey& key) { return placed_name(*key.child) + " AS c WHERE " + has_key(key); }

}  // namespace

std::string referring_rows(const ForeignKey& key, const std::string& condition) {
  return "SELECT 1 FROM " + child_rows(key) + " AND " + parent_of_child(key, condition);
}

Result<std::string> foreign_key_check_query(const Schema& schema, const Table* table) {
  std::string sql = "SELECT '' AS \"table\", 0 AS \"rowid\", '' AS \"parent\", 0 AS \"fkid\" WHERE 0";
  const auto keys = table == nullptr ? foreign_keys(schema) : foreign_keys(schema, *table);
  std::map<const Table*, size_t> left;  // the constraint declared last is number 0
  for (const ForeignKey& key : keys) ++left[key.child];
  for (const ForeignKey& key : keys) {
    const size_t id = --left[key.child];
    if (key.mismatch) return key_mismatch(key);
    const std::string rowid = rowid_name(*key.child);
    sql += " UNION ALL SELECT " + quote_text(key.child->name) + ", " + (rowid.empty() ? "NULL" : "c." + quote_name(rowid)) + ", " +
           quote_text(key.parent_name) + ", " + std::to_string(id) + " FROM " + child_rows(key);
    if (key.parent != nullptr) sql += " AND NOT " + parent_of_child(key);
  }
  return sql;
}

namespace {

Error refers_to(const ForeignKey& key, std::string_view would) {
  return {SqlState::foreign_key_violation, "FOREIGN KEY constraint failed",
          "rows of " + key.child->name + " refer to table " + key.parent->name + std::string{would} +
              ": PRAGMA foreign_keys=OFF before the transaction leaves them as they are"};
}

KeyDuties duties_of_drop(const Schema& schema, const Table& table, bool asked_for) {
  KeyDuties duties;
  for (const ForeignKey& key : foreign_keys(schema)) {
    if (key.parent != &table || key.child == &table || key.mismatch) continue;
    const std::string rows = child_rows(key) + " AND " + parent_of_child(key);
    const bool cascades = key.on_delete == KeyAction::cascade;
    const bool sets = key.on_delete == KeyAction::set_null || key.on_delete == KeyAction::set_default;
    const std::string_view would = cascades ? ", and would be deleted with it" : sets ? ", and would be changed" : "";
    if (asked_for && cascades) {
      duties.actions.push_back("DELETE FROM " + rows);
      continue;
    }
    if (asked_for && sets) {
      duties.actions.push_back("UPDATE main." + quote_name(key.child->name) + " AS c SET " + set_list(key, true) +
                               " WHERE " + has_key(key) + " AND " + parent_of_child(key));
    }
    duties.checks.push_back({"SELECT 1 FROM " + rows + " LIMIT 1", refers_to(key, asked_for ? "" : would)});
  }
  return duties;
}

/// The column that ALTER TABLE adds refers to another table, and is not NULL in the rows that are there.
bool adds_filled_reference(const ParsedStatement& s) {
  const TableDescriptor added = TableDescriptor::decode(s, s.head.added);
  if (added.columns.empty() || added.foreign_keys.empty()) return false;
  const TokenSpan value = added.columns.front().default_value;
  return !value.empty() && !s.is(value.first, "NULL");
}

}  // namespace

KeyDuties key_duties(const Schema& schema, const ParsedStatement& ddl, bool asked_for) {
  if (ddl.head.kind == StatementKind::drop && ddl.head.tag == "DROP TABLE" && !ddl.head.object.empty()) {
    const Table* table = schema.find_table(ddl.head.object.back());
    return table == nullptr ? KeyDuties{} : duties_of_drop(schema, *table, asked_for);
  }
  if (!adds_filled_reference(ddl)) return {};
  const Table* table = schema.find_table(ddl.own_name(ddl.head.name));
  if (table == nullptr) return {};
  Error error{SqlState::foreign_key_violation, "Cannot add a REFERENCES column with non-NULL default value", "add it without DEFAULT, then UPDATE the rows"};
  return {.actions = {}, .checks = {{"SELECT 1 FROM main." + quote_name(table->name) + " LIMIT 1", std::move(error)}}};
}

}  // namespace ddb::sql
