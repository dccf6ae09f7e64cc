#include "pg/catalog/violation.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <span>
#include <vector>

#include "pg/catalog/catalog.hpp"
#include "pg/catalog/constraints.hpp"
#include "pg/define/partition.hpp"
#include "pg/define/partition_table.hpp"
#include "sql/parse/lexer.hpp"

namespace ddb::pg {

namespace {

/// What stands between two texts; empty: they are not there.
std::string between(std::string_view text, std::string_view open, std::string_view close) {
  const size_t begin = text.find(open);
  const size_t end = begin == text.npos ? begin : text.find(close, begin + open.size());
  return end == text.npos ? std::string{} : std::string{text.substr(begin + open.size(), end - begin - open.size())};
}

/// 1, 'a' without its quotes: 1, a
std::string without_quotes(std::string_view values) {
  std::string out;
  for (sql::Lexer lexer{values};;) {
    const sql::Token token = lexer.next();
    const std::string_view text = values.substr(token.offset, token.size);
    if (token.kind == sql::TokenKind::end) return out;
    out += token.kind == sql::TokenKind::string ? sql::unquote(text) : std::string{text};
    if (text == ",") out += ' ';
  }
}

/// "t.a, t.b" behind the colon: the table, and its columns.
const sql::Table* named(std::string_view list, const sql::Schema& schema, std::vector<std::string>& columns) {
  const sql::Table* table = nullptr;
  while (!list.empty()) {
    const size_t end = std::min(list.find(", "), list.size());
    const std::string_view one = list.substr(0, end);
    const size_t point = one.rfind('.');
    if (point == one.npos) return nullptr;
    table = schema.find_table(one.substr(0, point));
    columns.emplace_back(one.substr(point + 1));
    list.remove_prefix(std::min(end + 2, list.size()));
  }
  return table;
}

std::string list_of(const std::vector<std::string>& names) { return fmt::format("{}", fmt::join(names, ", ")); }

/// `positions`: from 1.
std::vector<std::string> names_at(const sql::Table& table, const std::vector<size_t>& positions) {
  std::vector<std::string> names;
  for (const size_t position : positions) names.push_back(table.columns[position - 1].name);
  return names;
}

std::optional<Violation> unique(std::string_view what, std::string_view hint, const sql::Schema& schema) {
  std::vector<std::string> columns;
  const std::string index = between(what, "index '", "'");
  const sql::Table* table = index.empty() ? named(what, schema, columns) : schema.find_table_of_index(index);
  if (table == nullptr) return std::nullopt;
  Violation out{.message = {}, .table = table->name, .constraint = index};
  for (const IndexView& one : indexes_of(*table)) {
    const auto same = [&](const sql::KeyColumn& key, const std::string& name) {
      const sql::Column* column = table->column(key.column);
      return column != nullptr && sql::same_name(column->name, name);
    };
    if (out.constraint.empty() && one.unique && std::ranges::equal(std::span{one.columns}.first(one.keys), columns, same))
      out.constraint = one.name;
  }
  if (out.constraint.empty()) return std::nullopt;
  out.message = "duplicate key value violates unique constraint \"" + out.constraint + "\"";
  const std::string values = between(hint, "a row with (", ") is already there");
  if (!columns.empty() && !values.empty())
    out.detail = "Key (" + list_of(columns) + ")=(" + without_quotes(values) + ") already exists.";
  return out;
}

std::optional<Violation> check(std::string_view what, const sql::Schema& schema, std::string_view changed) {
  if (what == PartitionKey{}.constraint() || what == PartitionKey{{.list = true}}.constraint()) {
    const auto partition = Partition::find(schema, changed);
    const sql::Table* const table = schema.find_table(changed);
    const std::string name{changed},
        relation = table != nullptr && PartitionKey::of(*table) ? " of relation \"" + name + "\"" : "";
    return Violation{partition ? "new row for relation \"" + name + "\" violates partition constraint"
                               : "no partition" + relation + " found for row",
                     name};
  }
  std::optional<Violation> out;
  for (const ConstraintView& one : constraints_of(schema)) {
    if (!one.is_check()) continue;
    if (!sql::same_name(one.name, partition_check_name(what)) && one.text != "CHECK (" + shown_expression(what, *one.table) + ")")
      continue;
    const bool here = sql::same_name(one.table->name, changed);
    if (out && !here) continue;  // a trigger's table is another
    out = {"new row for relation \"" + one.table->name + "\" violates check constraint \"" + one.name + "\"", one.table->name,
           one.name};
    if (here) break;
  }
  return out;
}

std::optional<Violation> exclusion_violation(std::string_view name, std::string_view hint, const sql::Schema& schema) {
  const sql::Table* const table = schema.find_table_of_index(name);
  const std::string own = between(hint, "a row with (", ") conflicts with one with (");
  for (const IndexView& index : table == nullptr ? std::vector<IndexView>{} : indexes_of(*table)) {
    if (index.name != name) continue;
    std::vector<std::string> keys;
    for (size_t i = 1; i <= index.keys; ++i) keys.push_back(index_column(index, i));
    Violation out{"conflicting key value violates exclusion constraint \"" + index.name + "\"", table->name, index.name};
    if (own.empty()) return out;
    const std::string_view other = hint.substr(std::string_view{"a row with () conflicts with one with ("}.size() + own.size());
    out.detail = fmt::format("Key ({0})=({1}) conflicts with existing key ({0})=({2}).", list_of(keys), without_quotes(own),
                             without_quotes(other.substr(0, other.size() - 1)));
    return out;
  }
  return std::nullopt;
}

/// `of_parent`: a change of the referenced table has caused it.
Violation of_key(const ConstraintView& key, bool of_parent, std::string detail = {}) {
  const std::string &child = key.table->name, violates = "\" violates foreign key constraint \"" + key.name + "\"";
  return {of_parent ? "update or delete on table \"" + key.parent->name + violates + " on table \"" + child + "\""
                    : "insert or update on table \"" + child + violates,
          child, key.name, std::move(detail)};
}

/// The hint is one of these, and the detail names the child's columns:
///   table b has a key that is partly NULL
///   table b refers to a row of a, which it keeps as it is       behind a DELETE from a
///   table a has no row with id 5, which b refers to             behind an INSERT into b, or a DELETE from a
std::optional<Violation> foreign(const Error& error, const sql::Schema& schema, std::string_view changed) {
  const auto names = [&](const sql::Table& table, std::string_view before, std::string_view behind) {
    return sql::same_name(table.name, between(error.hint, before, behind));
  };
  const std::string hint = sql::to_lower(error.hint);
  const auto is_hinted = [&](const sql::Table& table) { return hint.contains(sql::to_lower(table.name)); };
  for (const ConstraintView& one : constraints_where(schema, Parentheses::all, is_hinted)) {
    if (one.is_check()) continue;
    const std::string columns = list_of(names_at(*one.table, one.columns));
    const auto says = [&](const char* what) { return error.detail == "Key (" + columns + ") " + what; };
    if (one.full && says("is partly NULL.") && names(*one.table, "table ", " has a key that is partly NULL"))
      return of_key(one, false, "MATCH FULL does not allow mixing of null and nonnull key values.");
    if (one.parent == nullptr) continue;
    if (says("refers to the row.") && names(*one.table, "table ", " refers to a row of ")) return of_key(one, true);
    if (!says("refers to no row.") || !names(*one.table, ", which ", " refers to") ||
        !names(*one.parent, "table ", " has no row with "))
      continue;
    const std::string wanted = between(error.hint, " has no row with ", ", which ");
    const std::vector<std::string> keys = names_at(*one.parent, one.parent_columns);
    if (keys.empty() || !(wanted + " ").contains(keys.front() + " ")) continue;  // of two keys to one table
    const bool gone = sql::same_name(changed, one.parent->name) && one.parent != one.table;
    if (keys.size() > 1 || wanted.size() <= keys.front().size())
      return of_key(one, gone);  // only roles that may read it are told the value
    const std::string value = without_quotes(std::string_view{wanted}.substr(keys.front().size() + 1));
    return of_key(one, gone,
                  gone ? fmt::format("Key ({})=({}) is still referenced from table \"{}\".", keys.front(), value, one.table->name)
                       : fmt::format("Key ({})=({}) is not present in table \"{}\".", columns, value, one.parent->name));
  }
  return std::nullopt;
}

}  // namespace

std::optional<Violation> violation_of(const SqlError& error, const sql::Schema& schema, std::string_view changed) {
  const std::string_view said = error.error.message;
  const size_t colon = said.find(": ");
  const std::string_view what = colon == said.npos ? std::string_view{} : said.substr(colon + 2);
  if (said.starts_with("UNIQUE constraint failed")) return unique(what, error.error.hint, schema);
  if (said.starts_with("EXCLUDE constraint failed")) return exclusion_violation(what, error.error.hint, schema);
  if (said.starts_with("CHECK constraint failed")) return check(what, schema, changed);
  if (said.starts_with("FOREIGN KEY constraint failed")) return foreign(error.error, schema, changed);
  std::vector<std::string> columns;
  const sql::Table* table = said.starts_with("NOT NULL constraint failed") ? named(what, schema, columns) : nullptr;
  if (table == nullptr || columns.size() != 1) return std::nullopt;
  const std::string message =
      fmt::format(R"(null value in column "{}" of relation "{}" violates not-null constraint)", columns.front(), table->name);
  return Violation{.message = message, .table = table->name, .column = columns.front()};
}

}  // namespace ddb::pg
