#include "pg/catalog/constraints.hpp"

#include <algorithm>

#include "pg/catalog/catalog.hpp"
#include "pg/define/partition.hpp"
#include "pg/type/identifier.hpp"
#include "pg/type/namespaces.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/marks.hpp"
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

ConstraintView view_of(const sql::ForeignKey& key, const sql::Schema& schema) {
  const Place parent = place_of(schema, key.parent_name);
  std::string text = "FOREIGN KEY (" + column_names(*key.child, key.child_columns) + ") REFERENCES " +
                     shown_place(parent, parent.schema != "public");
  if (key.parent != nullptr && !key.mismatch) text += "(" + column_names(*key.parent, key.parent_columns) + ")";
  // Of one column it means the same as without.
  const sql::ParsedStatement s =
      sql::parse_statement(key.child->sql.contains(" MATCH FULL") ? std::string_view{key.child->sql} : "");
  const bool full =
      key.full || (key.child_columns.size() == 1 && !s.tokens.empty() && s.is(sql::find_word(s, key.text, "MATCH") + 1, "FULL"));
  if (full) text += " MATCH FULL";
  if (key.on_update != KeyAction::no_action) text += " ON UPDATE " + std::string{words_of(key.on_update)};
  if (key.on_delete != KeyAction::no_action) text += " ON DELETE " + std::string{words_of(key.on_delete)};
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

/// Those that an expression names, in the order in which it does.
std::vector<size_t> columns_in(const sql::ParsedStatement& s, sql::TokenSpan expression, const sql::Table& table) {
  std::vector<size_t> out;
  for (size_t i = expression.first; i < expression.last; ++i) {
    const sql::Column* const column = s.is_identifier(i) && !s.symbol(i + 1, "(") ? table.find_column(s.name(i)) : nullptr;
    const size_t position = column == nullptr ? 0 : table.position(column->id) + 1;
    if (position > 0 && std::ranges::find(out, position) == out.end()) out.push_back(position);
  }
  return out;
}

std::vector<ConstraintView> constraints_where(const sql::Schema& schema, Parentheses parentheses, const auto& is_wanted) {
  std::vector<ConstraintView> out;
  for (const auto& [id, table] : schema.tables) {
    if (!is_wanted(table)) continue;
    const auto keys = sql::foreign_keys(schema, table);
    const sql::ParsedStatement s = sql::parse_statement(table.sql);
    const auto named = sql::named_constraints(s, table, keys);
    std::vector<ConstraintView> own;
    for (const auto& key : keys)
      if (key.child == &table) own.push_back(view_of(key, schema));
    const size_t checks = named.size() - own.size();  // which SQLite keeps as text only
    for (size_t i = 0; i < checks; ++i) {
      size_t open = named[i].text.first + (s.is(named[i].text.first, "CONSTRAINT") ? 3 : 1);
      size_t end = named[i].text.last;
      for (; s.symbol(open + 1, "(") && sql::skip_parentheses(s, open + 1, end) == end - 1; ++open) --end;  // said twice
      own.insert(own.begin() + static_cast<ptrdiff_t>(i),
                 {.table = &table,
                  .name = {},
                  .text = "CHECK (" + shown_expression(s.cut({open, end}), table, parentheses) + ")",
                  .columns = columns_in(s, {open, end}, table),
                  .parent_columns = {}});
    }
    for (size_t i = 0; i < own.size(); ++i) {
      own[i].name = named[i].name;
      own[i].valid = !s.cut(named[i].text).contains(sql::not_valid_mark);
      if (!own[i].valid) own[i].text += " NOT VALID";
    }
    for (size_t i = checks; i-- > 0;)
      if (serves_partitions(s.cut(named[i].text))) own.erase(own.begin() + static_cast<ptrdiff_t>(i));
    if (own.size() > constraints_max) own.resize(constraints_max);
    for (size_t i = 0; i < own.size(); ++i)
      own[i].oid = constraint_oids + static_cast<int64_t>(id) * constraints_max + static_cast<int64_t>(i);
    std::ranges::move(own, std::back_inserter(out));
  }
  return out;
}

}  // namespace

std::vector<ConstraintView> constraints_of(const sql::Schema& schema, Parentheses parentheses) {
  return constraints_where(schema, parentheses, [](const sql::Table&) { return true; });
}

std::vector<ConstraintView> constraints_around(const sql::Schema& schema, const std::vector<std::string>& tables) {
  return constraints_where(schema, Parentheses::all, [&](const sql::Table& table) {
    return std::ranges::any_of(tables, [&](const std::string& name) { return sql::may_name(table.sql, name); });
  });
}

}  // namespace ddb::pg
