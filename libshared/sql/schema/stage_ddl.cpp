#include "sql/schema/stage_ddl.hpp"

#include <algorithm>
#include <utility>

#include "sql/parse/decimal_results.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/lexer.hpp"
#include "sql/parse/rewriter.hpp"
#include "sql/row/query.hpp"
#include "sql/row/sqlite_values.hpp"

namespace ddb::sql {

namespace {

class Text {
 public:
  explicit Text(std::string_view text) : text_{text}, tokens_{tokenize(text)} {}

  bool end(size_t i) const { return i >= tokens_.size() || tokens_[i].kind == TokenKind::end; }
  std::string_view at(size_t i) const { return end(i) ? std::string_view{} : text_.substr(tokens_[i].offset, tokens_[i].size); }
  bool word(size_t i, std::string_view keyword) const {
    return !end(i) && tokens_[i].kind == TokenKind::word && equal_nocase(at(i), keyword);
  }
  bool symbol(size_t i, std::string_view symbol) const {
    return !end(i) && tokens_[i].kind == TokenKind::symbol && at(i) == symbol;
  }
  size_t end_offset(size_t i) const { return tokens_[i].end(); }
  /// Of the parenthesis that closes the one at `open`.
  size_t closing(size_t open) const {
    size_t depth = 0;
    for (size_t i = open; !end(i); ++i) {
      if (symbol(i, "(")) ++depth;
      if (symbol(i, ")") && --depth == 0) return i;
    }
    return tokens_.size() - 1;
  }

 private:
  std::string_view text_;
  std::vector<Token> tokens_;
};

Result<std::string> schema_sql(sqlite3* db, std::string_view type, std::string_view name) {
  auto select = Query::prepare(db, "SELECT sql FROM main.sqlite_schema WHERE type = ?1 AND name = ?2");
  if (!select) return std::unexpected(select.error());
  select->bind(1, type);
  select->bind(2, name);
  const auto found = select->next();
  if (!found) return std::unexpected(found.error());
  return select->text(0);
}

Result<void> run(sqlite3* db, std::string_view sql) {
  auto statement = Query::prepare(db, sql);
  if (!statement) return std::unexpected(statement.error());
  const auto stepped = statement->next();
  if (!stepped) return std::unexpected(stepped.error());
  return {};
}

/// What SQLite 3.40's preupdate hook shows of a row WITHOUT ROWID may not be what was there: it asks the column at a value's
/// place in the record, where the key comes first, whether it is REAL, and turns an INTEGER into that. 2^53 + 1 is lost.
bool hook_errs(const Table& table) {
  if (table.has_rowid()) return false;
  std::vector<size_t> record;
  for (const auto& part : table.primary_key) record.push_back(table.position(part.column));
  for (size_t i = 0; i < table.columns.size(); ++i)
    if (std::ranges::find(record, i) == record.end()) record.push_back(i);
  for (size_t i = 0; i < table.columns.size(); ++i)
    if (record[i] != i && table.columns[i].affinity == Affinity::real) return true;
  return false;
}

/// The same table with rowids: its key is UNIQUE and NOT NULL.
std::string with_rowid(std::string_view create_table, const Table& table) {
  const ParsedStatement s = parse_statement(create_table);
  const size_t last = s.tokens.size();
  size_t open = 0;
  while (open < last && !s.symbol(open, "(")) ++open;
  const size_t close = skip_parentheses(s, open, last) - 1;
  Edits edits{create_table};
  edits.replace(s.tokens[close].end(), create_table.size(), table.strict ? " STRICT" : "");
  size_t columns = 0;
  for (size_t first = open + 1, i = first; i <= close; ++i) {
    if (s.is(i, "PRIMARY") && s.is(i + 1, "KEY")) {
      const bool directed = s.is(i + 2, "ASC") || s.is(i + 2, "DESC");
      edits.replace(s.tokens[i].offset, s.tokens[directed ? i + 2 : i + 1].end(), "UNIQUE");
    }
    if (i < close && s.symbol(i, "(")) i = skip_parentheses(s, i, close) - 1;
    if (i < close && !s.symbol(i, ",")) continue;
    const bool in_key = columns < table.columns.size() && std::ranges::find(table.primary_key, table.columns[columns].id, &KeyColumn::column) != table.primary_key.end();
    const size_t no = find_word(s, {first, i}, "NOT");  // NULL ON CONFLICT ... is to stay
    if (in_key && (no == i || !s.is(no + 1, "NULL"))) edits.insert(s.tokens[i - 1].end(), " NOT NULL");
    ++columns;
    first = i + 1;
  }
  return edits.apply();
}

/// What CHECKs and generated columns make of decimals.
std::string with_numbers_compared(std::string_view create_table, const Table& table) {
  Edits edits{create_table};
  const auto is_decimal = [&](std::string_view name) {
    const Column* const column = table.find_column(name);
    return column != nullptr && is_decimal_column(*column);
  };
  compare_as_numbers(parse_statement(create_table), is_decimal, edits);
  return edits.apply();
}

Result<std::vector<std::string>> renamed_ddl(sqlite3* db, const Table& table) {
  const std::string stage = table.name + "$w";
  if (auto done = run(db, "ALTER TABLE main." + quote_name(table.name) + " RENAME TO " + quote_name(stage)); !done)
    return std::unexpected(done.error());
  auto create = schema_sql(db, "table", stage);
  if (!create) return std::unexpected(create.error());
  if (std::ranges::any_of(table.columns, is_decimal_column)) *create = with_numbers_compared(*create, table);
  std::vector<std::string> ddl{store_generated(hook_errs(table) ? with_rowid(*create, table) : *create)};
  for (const auto& index : table.indexes) {
    if (!index.unique || index.sql.empty()) continue;
    auto sql = schema_sql(db, "index", index.name);
    if (!sql) return std::unexpected(sql.error());
    ddl.push_back(std::move(*sql));
  }
  return ddl;
}

}  // namespace

std::string store_generated(std::string_view create_table) {
  const Text text{create_table};
  std::string stored;
  size_t copied = 0;  // bytes of the original
  for (size_t i = 0; !text.end(i); ++i) {
    // Within a column definition AS ( can only begin what the column is generated from.
    if (!text.word(i, "AS") || !text.symbol(i + 1, "(")) continue;
    const size_t close = text.closing(i + 1);
    stored += create_table.substr(copied, text.end_offset(close) - copied);
    copied = text.end_offset(close);
    if (!text.word(close + 1, "STORED")) stored += " STORED";
    if (text.word(close + 1, "VIRTUAL")) copied = text.end_offset(close + 1);
    i = close;
  }
  stored += create_table.substr(copied);
  return stored;
}

/// In a database that holds nothing else: a rename has SQLite read every object there is once more.
Result<std::vector<std::string>> stage_ddl(const Table& table) {
  PrivateDb db;
  if (auto done = db.run(table.sql); !done) return std::unexpected(done.error());
  for (const auto& index : table.indexes) {
    if (!index.unique || index.sql.empty()) continue;
    if (auto done = db.run(index.sql); !done) return std::unexpected(done.error());
  }
  return renamed_ddl(db.get(), table);
}

}  // namespace ddb::sql
