#include "shell/portable_table.hpp"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <memory>

#include "sql/parse/sqlite_error.hpp"
#include "sql/rewrite/rewriter.hpp"
#include "sql/schema_text/definition_text.hpp"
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

/// Cuts out of CREATE TABLE what stock SQLite lacks.
class TableCutter {
 public:
  TableCutter(const sql::Table& table, Defaults defaults, PortableTable& out)
      : table_{table}, defaults_{defaults}, text_{table}, out_{out} {
    for (const sql::Column& column : table.columns) columns_ += (columns_.empty() ? "" : ", ") + sql::quote_name(column.name);
  }

  std::string run() {
    for (const Clause& clause : text_.clauses())
      if (has_to_go(clause)) cut(clause);
    return text_.print();
  }

 private:
  using Clause = sql::TableText::Clause;

  bool has_to_go(const Clause& clause) {
    if (clause.kind == Clause::Kind::default_value)
      return defaults_ == Defaults::left_out && clause.value.starts_with('(') && lacks(clause.value);
    if (clause.kind != Clause::Kind::collation) return lacks(clause.value);
    const bool is_kept =  // for the application that will open the file
        clause.column != nullptr && defaults_ == Defaults::kept && column_of(clause).collation == sql::Collation::of_program;
    return !is_kept && lacks(fmt::format("'' = '' COLLATE {}", clause.value));
  }

  void cut(const Clause& clause) {
    const std::string column = clause.column != nullptr ? "." + column_of(clause).name : "";
    out_.lost.push_back(fmt::format("{}{} {}", table_.name, column, clause.sql));
    if (clause.kind == Clause::Kind::check)
      return text_.replace(clause, "CHECK (1)");  // it may have a name, or be all of its element
    if (clause.kind == Clause::Kind::default_value) return text_.replace(clause, "DEFAULT NULL");
    text_.omit(clause);
    if (clause.kind == Clause::Kind::generation) column_of(clause).generated = sql::Generated::no;
  }

  sql::Column& column_of(const Clause& clause) {
    return out_.table.columns.at(static_cast<size_t>(clause.column - text_.declared().columns.data()));
  }

  bool lacks(std::string_view expression) {
    return StockSqlite{}.lacks_something_for(
        fmt::format("CREATE TABLE {} ({}, CHECK ({}\n)); EXPLAIN INSERT INTO {} DEFAULT VALUES", sql::quote_name(table_.name),
                    columns_, expression, sql::quote_name(table_.name)));
  }

  const sql::Table& table_;
  const Defaults defaults_;
  sql::TableText text_;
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
  sql::TableText text{create};
  for (const sql::Column& column : table.columns) {
    if (column.generated != sql::Generated::stored) continue;
    if (const auto clause = text.generation_of(text.declared().column(column.name)); !clause.sql.empty()) text.omit(clause);
  }
  return text.print();
}

sql::Table with_stored_values(sql::Table table) {
  table.sql = without_stored_expressions(table, table.sql);
  for (sql::Column& column : table.columns)
    if (column.generated == sql::Generated::stored) column.generated = sql::Generated::no;
  return table;
}

}  // namespace ddb::shell
