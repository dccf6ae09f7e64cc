#include "shell/portable_table.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <memory>

#include "sql/parse/edits.hpp"
#include "sql/parse/head.hpp"
#include "sql/parse/sqlite_error.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/key_order_text.hpp"
#include "sql/schema_text/sqlite_features.hpp"

namespace ddb::shell {

namespace {

/// Not a PrivateDb, which has ddb's functions.
class StockSqlite {
 public:
  StockSqlite() { sqlite3_open(":memory:", &db_); }
  ~StockSqlite() { sqlite3_close(db_); }
  StockSqlite(const StockSqlite&) = delete;
  StockSqlite& operator=(const StockSqlite&) = delete;

  /// Runs the statement; true: it fails for want of a function or collation.
  bool lacks_something_for(const std::string& statement) {
    if (sqlite3_exec(db_, sql::with_postgres_calls_qualified(statement).c_str(), nullptr, nullptr, nullptr) == SQLITE_OK)
      return false;
    const Cause cause = sql::sqlite_error(db_).cause;
    return cause == Cause::no_such_function || cause == Cause::no_such_collation || cause == Cause::wrong_argument_count;
  }

 private:
  sqlite3* db_ = nullptr;
};

/// Of CREATE TABLE: its columns, then its constraints.
std::vector<sql::TokenSpan> table_elements(const sql::ParsedStatement& s) {
  size_t open = 0;
  while (open < s.tokens.size() && !s.symbol(open, "(")) ++open;
  return sql::split_row(s, {open + 1, sql::skip_parentheses(s, open, s.tokens.size()) - 1});
}

/// "AS (...)" with the words around it.
sql::TokenSpan generated_clause(const sql::ParsedStatement& s, sql::TokenSpan as) {
  if (s.is(as.first - 1, "ALWAYS")) as.first -= 2;
  if (s.is(as.last, "STORED") || s.is(as.last, "VIRTUAL")) ++as.last;
  return as;
}

/// Cuts out of CREATE TABLE what stock SQLite lacks.
class TableCutter {
 public:
  TableCutter(const sql::Table& table, Defaults defaults, PortableTable& out)
      : table_{table}, defaults_{defaults}, s_{sql::parse_statement(table.sql)}, edits_{table.sql}, out_{out} {
    for (const sql::Column& column : table.columns) columns_ += (columns_.empty() ? "" : ", ") + sql::quote_name(column.name);
  }

  std::string run() {
    const auto elements = table_elements(s_);
    for (size_t i = 0; i < elements.size(); ++i) cut_element(elements[i], i);
    return edits_.apply();
  }

 private:
  /// A column's definition, if `position` is below their number, or else a constraint of the table.
  void cut_element(sql::TokenSpan element, size_t position) {
    const bool is_column = position < table_.columns.size();
    const bool keeps_collation =  // for the application that will open the file
        is_column && defaults_ == Defaults::kept && table_.columns[position].collation == sql::Collation::of_program;
    for (size_t i = element.first + (is_column ? 1 : 0); i < element.last;) {
      const bool has_expression = (s_.is(i, "CHECK") || s_.is(i, "AS")) && s_.symbol(i + 1, "(");
      if (s_.is(i, "COLLATE") && !keeps_collation && lacks(fmt::format("'' = '' COLLATE {}", s_.at(i + 1)))) {
        cut({i, i + 2}, position, "");
      } else if (has_expression || (s_.is(i, "DEFAULT") && s_.symbol(i + 1, "("))) {
        const size_t end = sql::skip_parentheses(s_, i + 1, element.last);
        if ((has_expression || defaults_ == Defaults::left_out) && lacks(s_.cut({i + 1, end})))
          cut_expression({i, end}, position);
        i = end;
        continue;
      }
      ++i;
    }
  }

  void cut_expression(sql::TokenSpan span, size_t position) {
    if (s_.is(span.first, "CHECK")) return cut(span, position, "CHECK (1)");  // it may have a name, or be all of its element
    if (s_.is(span.first, "DEFAULT")) return cut(span, position, "DEFAULT NULL");
    cut(generated_clause(s_, span), position, "");
    out_.table.columns[position].generated = sql::Generated::no;
  }

  void cut(sql::TokenSpan span, size_t position, std::string_view instead) {
    const std::string column = position < table_.columns.size() ? "." + table_.columns[position].name : "";
    out_.lost.push_back(fmt::format("{}{} {}", table_.name, column, s_.cut(span)));
    edits_.replace(s_.tokens[span.first].offset, s_.tokens[span.last - 1].end(), std::string{instead});
  }

  bool lacks(std::string_view expression) {
    return StockSqlite{}.lacks_something_for(
        fmt::format("CREATE TABLE {} ({}, CHECK ({}\n)); EXPLAIN INSERT INTO {} DEFAULT VALUES", sql::quote_name(table_.name),
                    columns_, expression, sql::quote_name(table_.name)));
  }

  const sql::Table& table_;
  const Defaults defaults_;
  const sql::ParsedStatement s_;
  sql::Edits edits_;
  PortableTable& out_;
  std::string columns_;
};

sql::Table without_key_orders(sql::Table table) {
  table.sql = sql::with_key_orders_hidden(table.sql);
  for (sql::Index& index : table.indexes) index.sql = sql::with_key_orders_hidden(index.sql);
  return table;
}

}  // namespace

PortableTable portable_table(const sql::Table& table, Defaults defaults) {
  if (table.text) return {table, {}};
  const sql::Table plain = without_key_orders(table);
  PortableTable portable{plain, {}};
  portable.table.sql = TableCutter{plain, defaults, portable}.run();
  StockSqlite stock;
  (void)stock.lacks_something_for(portable.table.sql);
  std::erase_if(portable.table.indexes, [&](const sql::Index& index) {
    const bool goes = !index.sql.empty() && stock.lacks_something_for(index.sql);
    if (goes && index.state == sql::IndexState::public_) portable.lost.push_back(index.sql);
    return goes;
  });
  return portable;
}

std::string without_stored_expressions(const sql::Table& table, std::string_view create) {
  const sql::ParsedStatement s = sql::parse_statement(create);
  sql::Edits edits{create};
  const auto elements = s.is(1, "TABLE") ? table_elements(s) : std::vector<sql::TokenSpan>{};
  for (size_t i = 0; i < std::min(elements.size(), table.columns.size()); ++i) {
    if (table.columns[i].generated != sql::Generated::stored) continue;
    const size_t as = sql::find_word(s, elements[i], "AS");
    const sql::TokenSpan clause = generated_clause(s, {as, sql::skip_parentheses(s, as + 1, elements[i].last)});
    edits.replace(s.tokens[clause.first].offset, s.tokens[clause.last - 1].end(), "");
  }
  return edits.apply();
}

sql::Table with_stored_values(sql::Table table) {
  table.sql = without_stored_expressions(table, table.sql);
  for (sql::Column& column : table.columns)
    if (column.generated == sql::Generated::stored) column.generated = sql::Generated::no;
  return table;
}

}  // namespace ddb::shell
