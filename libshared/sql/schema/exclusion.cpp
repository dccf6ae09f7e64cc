#include "sql/schema/exclusion.hpp"

#include <algorithm>
#include <charconv>

#include "sql/parse/head.hpp"
#include "sql/parse/marks.hpp"
#include "sql/parse/rewriter.hpp"
#include "sql/row/query.hpp"
#include "sql/schema/stage_ddl.hpp"

namespace ddb::sql {

namespace {

/// What stands in the mark; empty: there is none before the keys' closing parenthesis.
std::string_view exclusion_words(std::string_view create) {
  if (!create.contains(exclusion_begin)) return {};
  const ParsedStatement s = parse_statement(create);
  size_t open = 0;
  while (open < s.tokens.size() && !s.symbol(open, "(")) ++open;
  if (!s.is(1, "INDEX") || open == s.tokens.size()) return {};
  const size_t close = skip_parentheses(s, open, s.tokens.size()) - 1, from = s.tokens[close - 1].end();
  std::string_view gap = create.substr(from, s.tokens[close].offset - from);
  if (!gap.starts_with(exclusion_begin)) return {};
  gap.remove_prefix(exclusion_begin.size());
  return gap.substr(0, gap.find("*/"));
}

std::string related(const Exclusion::Key& key, const std::string& a, const std::string& b) {
  if (key.range.empty()) return "(" + a + ") " + (key.symbol == "=" ? "= " : "<> ") + b;
  return "ranges_relate(" + quote_text(key.range) + ", " + a + ", " + quote_text(key.symbol) + ", " + b + ")";
}

/// The row with this identity, whose values are ?1 and so on.
std::string identified_by(const Table& table, std::span<const Value> identity) {
  const std::vector<KeyColumn>& key = table.declared_key();
  std::string out;
  for (size_t i = 0; i < identity.size(); ++i) {
    const Column* const column = i < key.size() ? table.column(key[i].column) : nullptr;
    out += (i == 0 ? "" : " AND ") + quote_name(column == nullptr ? rowid_name(table) : column->name);
    out += (identity[i].index() == 0 ? " IS ?" : " = ?") + std::to_string(i + 1);
    if (column != nullptr) out += " COLLATE " + std::string{collation_name(key[i].collation)};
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

std::optional<Exclusion> Exclusion::of(std::string_view create) {
  const std::string_view words = exclusion_words(create);
  if (words.empty()) return std::nullopt;
  const ParsedStatement s = parse_statement(words);
  IndexText text = parse_index(create);
  Exclusion out{.deferrable = s.is(0, "DEFERRABLE") || s.is(0, "DEFERRED"), .deferred = s.is(0, "DEFERRED"), .where = text.where};
  size_t at = out.deferrable ? 1 : 0;
  for (std::string& expression : text.columns) {
    Key key{.symbol = s.name(at + 1), .range = s.is_name(at + 2) ? s.name(at + 2) : "", .expression = std::move(expression)};
    const std::string_view place = s.at(at);
    const bool fits = std::from_chars(place.data(), place.data() + place.size(), key.place).ec == std::errc{};
    if (!fits || key.place >= text.columns.size() || std::ranges::count(out.keys, key.place, &Key::place) > 0)
      return std::nullopt;
    at += key.range.empty() ? 3 : 4;
    out.keys.push_back(std::move(key));
  }
  return out;
}

std::string Exclusion::mark() const {
  std::string out = std::string{exclusion_begin} + (deferred ? "DEFERRED " : deferrable ? "DEFERRABLE " : "");
  for (const Key& key : keys) {
    out += (&key == keys.data() ? "" : ", ") + std::to_string(key.place) + " " + quote_text(key.symbol);
    if (!key.range.empty()) out += " " + key.range;
  }
  return out + " */";
}

std::string Exclusion::conflicts_query(std::string_view table) const {
  std::string values, conditions;
  for (const Key& key : keys) {
    const std::string name = "k" + std::to_string(key.place);
    values += ", " + key.expression + " AS " + name;
    conditions += " AND " + related(key, "a." + name, "b." + name);
  }
  return "WITH excluding AS MATERIALIZED (SELECT row_number() OVER () AS n" + values + " FROM main." + quote_name(table) +
         (where.empty() ? "" : " WHERE " + where) + ") SELECT 1 FROM excluding AS a, excluding AS b WHERE a.n < b.n" +
         conditions + " LIMIT 1";
}

std::vector<uint32_t> Exclusion::columns(const Table& table) const {
  std::string all = where;
  for (const Key& key : keys) all += " " + key.expression;
  const ParsedStatement s = parse_statement(all);
  std::vector<uint32_t> out;
  if (table.has_rowid()) out.push_back(rowid_column);
  for (const KeyColumn& part : table.key_columns()) out.push_back(part.column);
  for (size_t i = 0; i < s.tokens.size(); ++i)
    if (const Column* const column = s.is_identifier(i) ? table.find_column(s.name(i)) : nullptr) out.push_back(column->id);
  return out;
}

std::vector<ValueView> Exclusion::identity(const Table& table, const RowView& row) {
  std::vector<ValueView> out;
  for (const KeyColumn& part : table.declared_key()) out.push_back(column_value(table, row, part.column));
  if (std::ranges::any_of(out, [](const ValueView& value) { return codec::is_null(value); })) out.emplace_back(row.rowid);
  return out;
}

Result<std::vector<Value>> Exclusion::conflict(sqlite3* db, const Table& table, std::span<const Value> identity) const {
  const std::string itself = identified_by(table, identity);
  const std::string rows = " FROM main." + quote_name(table.name) + " WHERE " + (where.empty() ? "" : "(" + where + ") AND ");
  std::string select, ranges, conditions;
  for (size_t i = 0; i < keys.size(); ++i) {
    const Key& key = keys[i];
    select += (i == 0 ? "SELECT " : ", ") + key.expression;
    // What is no range fails now, and not when another row comes.
    if (!key.range.empty()) ranges += ", " + related(key, key.expression, key.expression);
    conditions += related(key, key.expression, "?" + std::to_string(identity.size() + i + 1)) + " AND ";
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
