#include "sql/schema/alter_table.hpp"

#include <algorithm>
#include <set>

#include "base/assert.hpp"
#include "sql/bind/comparison_traits.hpp"
#include "sql/parse/sql_error.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/sqlite_values.hpp"
#include "sql/row/sqlite_versions.hpp"
#include "sql/schema/foreign_key.hpp"
#include "sql/schema/redefinition.hpp"
#include "sql/schema/shadow_catalog.hpp"
#include "sql/schema/shadow_reader.hpp"
#include "sql/schema_text/comments.hpp"
#include "sql/schema_text/index_descriptor.hpp"
#include "sql/schema_text/sequence_text.hpp"
#include "sql/schema_text/table_descriptor.hpp"

namespace ddb::sql {

namespace {

using Change = AlterTable::Change;

/// `numbered`: it is the rowid, of which NOT NULL says nothing, and a DEFAULT only that it is an identity, that a client has dropped it, or
/// which sequence is about to take over (sequence.hpp).
void alter_column(TableText& text, const AlterTable& wanted, bool numbered) {
  const ParsedStatement given = parse_statement(wanted.text);
  const bool is_about_numbers = wanted.change == Change::set_default && given.tree().root() != nullptr &&
                                given.is_any(given.tree().root()->unwrapped().token, {"NULL", "nextval"});
  const bool counts = wanted.change == Change::type || wanted.change == Change::drop_default || is_about_numbers;
  if (numbered && !counts) return;
  const TableDescriptor::Column& column = text.declared().column(wanted.name);
  switch (wanted.change) {
    case Change::type:
      replace_type(text, wanted.name, wanted.text, false);
      if (numbered) text.drop_not_null(column);
      break;
    case Change::set_default: text.set_default(column, wanted.text); break;
    case Change::drop_default: text.drop_default(column); break;
    case Change::set_not_null:
      if (!wanted.text.empty() || column.not_nulls.empty()) text.set_not_null(column, wanted.text);
      break;
    case Change::drop_not_null: text.drop_not_null(column); break;
    default: break;
  }
}

/// A CHECK or a foreign key; nullptr: there is none of that name and kind.
const TableDescriptor::Constraint* named_constraint(const Table& table, const Schema& schema, std::string_view name) {
  for (const NamedConstraint& one : named_constraints(table, foreign_keys(schema, table)))
    if (same_name(one.name, name)) return one.declared;
  return nullptr;
}

/// RENAME CONSTRAINT, of any kind.
Result<std::string> with_constraint_renamed(const AlterTable& wanted, const Table& table, const Schema& schema) {
  const auto find = [&](std::string_view name) {
    const TableDescriptor::Constraint* const found = named_constraint(table, schema, name);
    return found != nullptr ? found : key_constraint(table, name);
  };
  const TableDescriptor::Constraint* const there = find(wanted.name);
  if (there == nullptr) return std::unexpected(no_such_object(SqlState::undefined_object, "constraint", wanted.name));
  if (wanted.text != wanted.name && find(wanted.text) != nullptr)
    return fail(SqlState::duplicate_object, "such a constraint already exists: " + wanted.text);
  TableText text{table};
  text.rename_constraint(*there, wanted.text);
  return text.print();
}

Result<std::string> altered_text(const AlterTable& wanted, const Table& table, const Schema& schema) {
  if (wanted.change == Change::expire) return with_expiry_rule(table.sql, *table.find_column(wanted.name), wanted.text);
  if (wanted.change == Change::comment) return with_comment(parse_statement(table.sql), wanted.name, wanted.text);
  if (wanted.change == Change::rename_constraint) return with_constraint_renamed(wanted, table, schema);
  TableText text{table};
  if (wanted.change < Change::add_check) {
    const Column* const column = table.find_column(wanted.name);
    alter_column(text, wanted, column != nullptr && column->id == table.rowid_alias);
    for (const ExpiryRule& rule : expiry_rules(table))  // it may have gone with the clause behind it
      if (same_name(rule.column, wanted.name)) return with_expiry_rule(text.print(), *column, rule.stored_text());
    return text.print();
  }
  const TableDescriptor::Constraint* const there = named_constraint(table, schema, wanted.name);
  if (wanted.change == Change::drop_constraint) {
    if (there != nullptr) text.drop_constraint(*there);
    if (there != nullptr || text.drop_named_not_null(wanted.name)) return text.print();
    Error error = no_such_object(SqlState::undefined_object, "constraint", wanted.name);
    error.hint = "an index is dropped by DROP INDEX";
    return std::unexpected(std::move(error));
  }
  if (there != nullptr) return fail(SqlState::duplicate_object, "such a constraint already exists: " + wanted.name);
  std::string added = (wanted.change == Change::add_check ? "CHECK " : "FOREIGN KEY ") + wanted.text;
  if (!wanted.comment.empty()) added = with_comment_behind(parse_statement(added), 0, wanted.comment);
  text.add_constraint("CONSTRAINT " + quote_name(wanted.name) + " " + added);
  return text.print();
}

Result<Table> with_index_comment(Table table, const AlterTable& wanted) {
  const auto index = std::ranges::find_if(table.indexes, [&](const Index& one) { return same_name(one.name, wanted.name); });
  if (index == table.indexes.end() || index->sql.empty()) return std::unexpected(no_such_index(wanted.name));
  index->sql = with_comment(parse_statement(index->sql), "", wanted.text);
  return table;
}

/// Integers and other numbers are kept alike.
Affinity kept_as(const Column& column) { return column.affinity == Affinity::integer ? Affinity::numeric : column.affinity; }

/// Whether what is stored would have been stored the same.
Result<void> fits_rows(const Table& before, const Table& after, const Column& column) {
  const Column& now = *after.find_column(column.name);
  const bool same = kept_as(now) == kept_as(column) && now.collation == column.collation && now.generated == column.generated &&
                    after.clustering == before.clustering && after.rowid_alias == before.rowid_alias;
  const bool strict = before.strict && affinity_of_type(now.type) != affinity_of_type(column.type);
  if (same && !strict) return {};
  return fail(Code::refused,
              "column " + column.name + " of table " + before.name + " holds values that " +
                  (now.type.empty() ? "no type" : now.type) + " would keep otherwise",
              "say what they become: ALTER TABLE ... TYPE ... USING value");
}

}  // namespace

std::vector<const Column*> checked_columns(const TableDescriptor::Check& check, const Table& table) {
  std::vector<const Column*> out;
  for (const std::string& name : check.names)
    if (const Column* const column = table.find_column(name); column != nullptr && std::ranges::count(out, column) == 0)
      out.push_back(column);
  return out;
}

std::vector<NamedConstraint> named_constraints(const Table& table, const std::vector<ForeignKey>& keys) {
  std::vector<NamedConstraint> out;
  std::set<std::string> taken;
  const auto add = [&](std::string name, const std::string& otherwise, const TableDescriptor::Constraint& declared) {
    if (name.empty()) name = otherwise;
    const std::string base = name;
    for (int i = 1; !taken.insert(to_lower(name)).second; ++i) name = base + std::to_string(i);  // t_a_check, t_a_check1
    out.push_back({std::move(name), &declared});
  };
  for (const TableDescriptor::Check& check : descriptor_of(table).checks) {
    std::string column = check.columns.empty() ? "" : check.columns.front() + "_";
    if (const auto named = checked_columns(check, table); column.empty() && named.size() == 1) column = named.front()->name + "_";
    add(check.name, table.name + "_" + column + "check", check);
  }
  for (const ForeignKey& key : keys) {
    if (key.child != &table) continue;
    std::string name = table.name;
    for (const size_t column : key.child_columns) name += "_" + table.columns[column].name;
    add(key.name, name + "_fkey", descriptor_of(key));
  }
  return out;
}

const TableDescriptor::ForeignKey& descriptor_of(const ForeignKey& key) {
  const auto& all = descriptor_of(*key.child).foreign_keys;
  const auto found = std::ranges::lower_bound(all, key.text.first, {}, [](const auto& one) { return one.tokens.first; });
  DDB_ASSERT(found != all.end() && found->tokens.first == key.text.first);
  return *found;
}

std::string key_order_of_type(const std::string& type) {
  const ParsedStatement words = parse_statement(type);
  const size_t count = words.tokens.size();
  const bool orders_keys = count > 2 && words.is(count - 2, "COLLATE") && find_type_order(words.name(count - 1)) != nullptr;
  return orders_keys ? words.name(count - 1) : "";
}

void replace_type(TableText& text, std::string_view column, const std::string& type, bool copies_rows) {
  const ParsedStatement words = parse_statement(type);
  const std::string order = key_order_of_type(type);
  if (copies_rows) text.set_key_order(column, order);
  text.set_type(text.declared().column(column), order.empty() ? words.text : words.cut({0, words.tokens.size() - 2}));
}

const TableDescriptor::Key* key_constraint(const Table& table, std::string_view name) {
  for (const TableDescriptor::Key& key : descriptor_of(table).keys) {
    std::string usual = table.name;
    for (const std::string& column : key.columns) usual += "_" + column;
    if (same_name(!key.name.empty() ? key.name : key.primary ? table.name + "_pkey" : usual + "_key", name)) return &key;
  }
  return nullptr;
}

namespace {

/// Returns a row if two rows of the table conflict. Its time grows with the square of those that have the same keys with =.
std::string conflicts_query(const Exclusion& exclusion, std::string_view table) {
  std::string values, conditions;
  for (const Exclusion::Key& key : exclusion.keys) {
    const std::string name = "k" + std::to_string(key.place);
    values += ", " + key.expression + " AS " + name;
    conditions += " AND " + key.relating("a." + name, "b." + name);
  }
  return "WITH excluding AS MATERIALIZED (SELECT row_number() OVER () AS n" + values + " FROM main." + quote_name(table) +
         (exclusion.where.empty() ? "" : " WHERE " + exclusion.where) +
         ") SELECT 1 FROM excluding AS a, excluding AS b WHERE a.n < b.n" + conditions + " LIMIT 1";
}

}  // namespace

Result<Table> altered(const AlterTable& wanted, const Schema& schema) {
  const Table* table = schema.find_table(wanted.table);
  if (table == nullptr) return std::unexpected(no_such_table(wanted.table));
  if (table->text) return fail(SqlState::feature_not_supported, "virtual tables may not be altered");
  if (wanted.change == Change::index_comment) return with_index_comment(*table, wanted);
  const bool of_column = wanted.change < Change::add_check || wanted.change == Change::expire ||
                         (wanted.change == Change::comment && !wanted.name.empty());
  const Column* column = of_column ? table->find_column(wanted.name) : nullptr;
  if (of_column && column == nullptr) return std::unexpected(no_such_column(wanted.name));
  if (wanted.change == Change::definition) return redefined(*table, wanted.text, schema);
  if (!wanted.value.empty()) {
    return fail(Code::refused,
                "ALTER TABLE ... TYPE ... USING writes all rows of " + table->name + " anew, which cannot be done here",
                "add a column of that type, and UPDATE it from this one");
  }
  auto text = altered_text(wanted, *table, schema);
  if (!text) return std::unexpected(text.error());
  // Its text tells all about it: there may be thousands of others.
  const Schema before{
      .version = schema.version, .next_id = schema.next_id, .tables = {{table->id, *table}}, .views = {}, .triggers = {}};
  Schema changed = before;
  changed.tables.edit(table->id).sql = *std::move(text);
  if (auto can = can_declare(changed.tables.at(table->id)); !can) return std::unexpected(can.error());
  const auto shadow = ShadowCatalog::open(changed);
  if (!shadow) return std::unexpected(shadow.error());
  auto read = read_schema((*shadow)->connection(), before);
  if (!read) return std::unexpected(read.error());
  Table after = std::move(read->tables.edit(table->id));
  const bool same_columns = std::ranges::equal(after.columns, table->columns, {}, &Column::name, &Column::name) &&
                            after.indexes.size() == table->indexes.size();
  if (!same_columns) return fail(SqlState::syntax_error, "this is more than one change: " + wanted.text);
  if (column == nullptr) return after;
  if (auto fits = fits_rows(*table, after, *column); !fits) return std::unexpected(fits.error());
  return after;
}

AddedConstraint::AddedConstraint(const AlterTable& the_added, const Schema& schema) : added{the_added} {
  const Table* const on = schema.find_table(added.table);
  const Column* const of = on == nullptr ? nullptr : on->find_column(added.name);
  table = on == nullptr ? 0 : on->id;
  column = of == nullptr ? 0 : of->id;
}

std::optional<AlterTable> AddedConstraint::present(const Schema& schema) const {
  const auto on = schema.tables.find(table);
  if (on == schema.tables.end()) return std::nullopt;
  AlterTable now = added;
  now.table = on->second.name;
  if (added.change == Change::set_not_null) {
    const Column* const of = on->second.column(column);
    if (of == nullptr || !of->not_null) return std::nullopt;
    now.name = of->name;
    return now;
  }
  if (added.is_index()) {
    const auto index =
        std::ranges::find_if(on->second.indexes, [&](const Index& one) { return same_name(one.name, added.name); });
    return index == on->second.indexes.end() ? std::nullopt : parse_deferred_unique(parse_statement(index->sql));
  }
  const TableDescriptor::Constraint* const there = named_constraint(on->second, schema, added.name);
  if (there == nullptr) return std::nullopt;
  if (added.change == Change::add_check) now.text = parse_statement(on->second.sql).cut({there->body + 1, there->tokens.last});
  return now;
}

std::string unfit_rows(const AlterTable& added) {
  if (added.change == Change::add_foreign_key && !decode_foreign_key(added.text).valid) return {};
  const std::string rows = "SELECT 1 FROM main." + quote_name(added.table) + " WHERE ";
  if (added.change == Change::set_not_null) return rows + quote_name(added.name) + " IS NULL LIMIT 1";
  if (added.change == Change::add_check) {
    const auto checks = TableDescriptor::decode("(CHECK " + added.text + ")").checks;
    return !checks.empty() && checks.front().has_exceptions ? "" : rows + "NOT " + added.text + " LIMIT 1";
  }
  if (added.change == Change::add_unique) {
    std::string filled = added.value.empty() ? "" : "(" + added.value + ")";
    const ParsedStatement columns = parse_statement(added.text);
    for (const TokenSpan term : split_row(columns, columns.all()))
      filled += (filled.empty() ? "" : " AND ") + std::string{columns.at(term.first)} + " IS NOT NULL";
    return rows + filled + " GROUP BY " + added.text + " HAVING count(*) > 1 LIMIT 1";
  }
  if (added.change == Change::add_exclusion)
    return conflicts_query(IndexDescriptor::decode(added.text).exclusion.value(), added.table);
  return added.change == Change::add_foreign_key ? "PRAGMA foreign_key_check(" + quote_name(added.table) + ")" : "";
}

std::string undo(const AlterTable& added) {
  if (added.is_index()) return "DROP INDEX main." + quote_name(added.name);
  const std::string table = "ALTER TABLE main." + quote_name(added.table);
  return table + (added.change == Change::set_not_null ? " ALTER " + quote_name(added.name) + " DROP NOT NULL"
                                                       : " DROP CONSTRAINT " + quote_name(added.name));
}

}  // namespace ddb::sql
