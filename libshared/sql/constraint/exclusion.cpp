#include "sql/constraint/exclusion.hpp"

#include <algorithm>

#include "sql/parse/head.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/row/query.hpp"

namespace ddb::sql {

namespace {

/// The row with this identity, whose values are ?1 and so on.
std::string identified_by(const Table& table, std::span<const Value> identity) {
  const std::vector<KeyColumn>& key = table.declared_key();
  std::string out;
  for (size_t i = 0; i < identity.size(); ++i) {
    const Column* const column = i < key.size() ? table.column(key[i].column) : nullptr;
    out += (i == 0 ? "" : " AND ") + quote_name(column == nullptr ? rowid_name(table) : column->name);
    out += (identity[i].index() == 0 ? " IS ?" : " = ?") + std::to_string(i + 1);
    if (column != nullptr) out += collate_clause(key[i]);
  }
  return out;
}

/// Appends the first `columns` of the query's first row to `values`, which are its parameters. False: there is none.
Result<bool> append_first(sqlite3* db, const std::string& sql, size_t columns, std::vector<Value>& values) {
  const auto query = Query::prepare(db, sql);
  if (!query) return std::unexpected(query.error());
  for (size_t i = 0; i < values.size(); ++i) query->bind(static_cast<int>(i) + 1, codec::to_view(values[i]));
  auto found = query->next();
  std::vector<Value> row;
  for (size_t i = 0; found && *found && i < columns; ++i) row.push_back(codec::to_owned(query->column(static_cast<int>(i))));
  query->reset();
  values.insert(values.end(), row.begin(), row.end());
  return found;
}

}  // namespace

std::vector<uint32_t> columns_read_by(const Exclusion& exclusion, const Table& table) {
  std::string all = "SELECT " + (exclusion.where.empty() ? "1" : exclusion.where);
  for (const Exclusion::Key& key : exclusion.keys) all += ", " + key.expression;
  const ParsedStatement s = parse_statement(all);
  std::vector<uint32_t> out;
  if (table.has_rowid()) out.push_back(rowid_column);
  for (const KeyColumn& part : table.key_columns()) out.push_back(part.column);
  for (const Column& column : table.columns) {
    const auto is_it = [&](const SyntaxNode& node) {
      return node.is(NodeKind::column) && same_name(s.name(node.token), column.name);
    };
    if (s.tree().may_have(s.all(), is_it)) out.push_back(column.id);
  }
  return out;
}

std::vector<ValueView> row_identity(const Table& table, const RowView& row) {
  std::vector<ValueView> out;
  for (const KeyColumn& part : table.declared_key()) out.push_back(column_value(table, row, part.column));
  if (std::ranges::any_of(out, [](const ValueView& value) { return codec::is_null(value); })) out.emplace_back(row.rowid);
  return out;
}

Result<std::vector<Value>> find_conflict(const Exclusion& exclusion, sqlite3* db, const Table& table,
                                         std::span<const Value> identity) {
  const std::vector<Exclusion::Key>& keys = exclusion.keys;
  const std::string& where = exclusion.where;
  const std::string itself = identified_by(table, identity);
  const std::string rows = " FROM main." + quote_name(table.name) + " WHERE " + (where.empty() ? "" : "(" + where + ") AND ");
  std::string select, ranges, conditions;
  for (size_t i = 0; i < keys.size(); ++i) {
    const Exclusion::Key& key = keys[i];
    select += (i == 0 ? "SELECT " : ", ") + key.expression;
    // What is no range fails now, and not when another row comes.
    if (!key.range.empty()) ranges += ", " + key.relating(key.expression, key.expression);
    conditions += key.relating(key.expression, "?" + std::to_string(identity.size() + i + 1)) + " AND ";
  }
  std::vector<Value> values{identity.begin(), identity.end()};
  auto found = append_first(db, select + ranges + rows + itself, keys.size(), values);
  if (found && *found)
    found = append_first(db, select + rows + conditions + "NOT coalesce(" + itself + ", 0)", keys.size(), values);
  if (!found) return std::unexpected(found.error());
  values.erase(values.begin(), *found ? values.begin() + static_cast<ptrdiff_t>(identity.size()) : values.end());
  return values;
}

}  // namespace ddb::sql
