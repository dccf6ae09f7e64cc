#include "sql/row/key_literal.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <memory>
#include <span>
#include <vector>

#include "codec/group_key.hpp"
#include "env/kv.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/syntax_tree.hpp"
#include "sql/row/rows.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::sql {

namespace {

std::unexpected<Error> no_literals(std::string_view text) {
  return fail(Code::usage, fmt::format("{} is no key", text), "give an SQL literal, as 17, 'text' or x'00ff', or several, as (17, 'text')");
}

/// Splits "(1, 'a')" or "1" into literals; nothing else may be in it.
Result<std::vector<std::string_view>> split_literals(std::string_view text) {
  const ParsedStatement s = parse_statement(text);
  const SyntaxNode* const root = s.tree().root();
  if (root == nullptr || root->span.first > 0 || text.substr(s.tokens.back().end()).contains(';')) return no_literals(text);
  std::vector<std::string_view> literals;
  for (const SyntaxNode* const item : root->is(NodeKind::row) ? root->children : std::vector{&root->unwrapped()}) {
    const SyntaxNode& value = item->is(NodeKind::unary) && s.is_any(item->token, {"-", "+"}) ? (*item)[0] : *item;
    if (!value.is(NodeKind::literal)) return no_literals(text);
    const TokenKind kind = s.tokens[value.token].kind;
    if ((kind < TokenKind::string || kind > TokenKind::real) && !s.is(value.token, "NULL")) return no_literals(text);
    literals.push_back(s.cut(item->span));
  }
  if (literals.empty()) return no_literals(text);
  return literals;
}

/// A table of the first key columns alone.
std::string declare(const Table& table, std::span<const KeyColumn> columns) {
  Column rowid;
  rowid.name = "rowid";
  rowid.type = "INTEGER";
  Table keys;
  for (const KeyColumn& key : columns) {
    const Column* column = table.column(key.column);
    keys.columns.push_back(column != nullptr ? *column : rowid);
    keys.columns.back().name = "c" + std::to_string(keys.columns.size());  // a tenant may be there twice
  }
  return "CREATE TABLE k(" + declared_columns(keys) + ")";
}

struct Finalize {
  void operator()(sqlite3_stmt* statement) const { sqlite3_finalize(statement); }
};

/// SQLite itself reads the literals, and gives them their columns' affinities.
Result<std::vector<Value>> evaluate(const Table& table, std::span<const KeyColumn> columns,
                                    const std::vector<std::string_view>& literals) {
  PrivateDb db;
  if (auto made = db.run(declare(table, columns)); !made) return std::unexpected(made.error());
  if (auto put = db.run(fmt::format("INSERT INTO k VALUES({})", fmt::join(literals, ", "))); !put) return std::unexpected(put.error());
  sqlite3_stmt* raw = nullptr;
  if (sqlite3_prepare_v2(db.get(), "SELECT * FROM k", -1, &raw, nullptr) != SQLITE_OK) return std::unexpected(sqlite_error(db.get()));
  const std::unique_ptr<sqlite3_stmt, Finalize> statement{raw};
  if (sqlite3_step(statement.get()) != SQLITE_ROW) return std::unexpected(sqlite_error(db.get()));
  std::vector<Value> values;
  for (size_t i = 0; i < columns.size(); ++i) values.push_back(codec::to_owned(column_of(statement.get(), static_cast<int>(i))));
  return values;
}

struct Literal {
  std::string operator()(std::monostate) const { return "NULL"; }
  std::string operator()(int64_t integer) const { return std::to_string(integer); }
  std::string operator()(double real) const {
    const std::string text = fmt::format("{:#}", real);
    return text.ends_with('.') ? text + '0' : text;  // fmt 10 writes 2. where fmt 9 writes 2.0
  }
  std::string operator()(const std::string& text) const { return quote_text(text); }
  std::string operator()(const codec::Blob& blob) const { return fmt::format("x'{}'", to_hex(blob.bytes)); }
};

/// A bound that is within a group, and within none of its tables. `rest`: what follows the group's prefix.
KeyName name_in_group(const Schema& schema, uint64_t group, BytesView rest, const KeyName& unknown) {
  for (const auto& [id, table] : schema.tables) {
    if (!table.group || table.group->id != group) continue;
    const bool is_spread = table.group->tenant == 0;
    const std::string& name = is_spread ? table.name : table.group->name;
    if (rest.empty()) return {name, {}};
    const auto tenant = codec::take_key_part(rest);
    return {name, tenant && rest.empty() ? (is_spread ? "bucket " : "") + std::visit(Literal{}, *tenant) : unknown.literals};
  }
  return unknown;
}

}  // namespace

Result<Bytes> key_of_literals(const Table& table, std::string_view text) {
  const auto literals = split_literals(text);
  if (!literals) return std::unexpected(literals.error());
  const std::span<const KeyColumn> columns = table.key_columns();
  if (literals->size() > columns.size())
    return fail(Code::usage, fmt::format("the key of table {} has {} columns, not {}", table.name, columns.size(), literals->size()));
  const auto first = columns.first(literals->size());
  const auto values = evaluate(table, first, *literals);
  if (!values) return std::unexpected(values.error());
  if (table.clustering == Clustering::rowid && first.size() == columns.size() && !std::holds_alternative<int64_t>(values->back()))
    return fail(SqlState::invalid_parameter_value, fmt::format("{} is no key of table {}: it has integers", text, table.name));
  std::vector<ValueView> borrowed;
  for (const Value& value : *values) borrowed.push_back(codec::to_view(value));
  Bytes key = row_prefix(table);
  append_parts(key, first, borrowed);
  return codec::stored_bound(key);
}

KeyName name_of_key(const Schema& schema, BytesView key) {
  const KeyName unknown{{}, fmt::format("x'{}'", to_hex(key))};
  const Bytes logical = codec::logical_key(key);
  BytesView rest = logical;
  if (const uint64_t group = codec::take_group_prefix(rest)) return name_in_group(schema, group, rest, unknown);
  uint64_t table_id = 0, index_id = 0;
  if (!codec::take_key_prefix(rest, table_id, index_id)) return unknown;
  const auto found = schema.tables.find(table_id);
  if (found == schema.tables.end()) return unknown;
  const Table* table = found->second.holding(index_id);
  if (table == nullptr) return {found->second.name, unknown.literals};
  const Index* index = table->index(index_id);
  KeyName name{index != nullptr ? table->name + "." + index->name : table->name, {}};
  std::vector<std::string> literals;
  for (const KeyColumn& column : index != nullptr ? index->columns : table->key_columns()) {
    if (rest.empty()) break;
    const auto value = take_key_value(rest, column, affinity_of(*table, column));
    if (!value) return {name.table, unknown.literals};
    literals.push_back(std::visit(Literal{}, *value));
  }
  if (literals.size() == 1) name.literals = literals.front();
  if (literals.size() > 1) name.literals = fmt::format("({})", fmt::join(literals, ", "));
  return name;
}

}  // namespace ddb::sql
