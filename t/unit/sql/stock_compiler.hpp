// Stock SQLite as the judge of trees: what it compiles a statement to, and the statements of sqllogictest to ask it about.
#pragma once

#include <sqlite3.h>

#include <filesystem>
#include <fstream>
#include <functional>
#include <optional>
#include <string>

#include "sql/parse/head.hpp"
#include "unit/support/skip.hpp"

namespace ddb::test {

class StockCompiler {
 public:
  StockCompiler() { sqlite3_open(":memory:", &db_); }
  ~StockCompiler() { sqlite3_close(db_); }
  StockCompiler(const StockCompiler&) = delete;
  StockCompiler& operator=(const StockCompiler&) = delete;

  sqlite3* db() const { return db_; }
  void run(const std::string& sql) { sqlite3_exec(db_, sql.c_str(), nullptr, nullptr, nullptr); }

  /// The opcodes and their first three operands. nullopt: SQLite refuses the statement.
  std::optional<std::string> program(const std::string& sql) {
    sqlite3_stmt* stmt = nullptr;
    if (sqlite3_prepare_v2(db_, ("EXPLAIN " + sql).c_str(), -1, &stmt, nullptr) != SQLITE_OK) return std::nullopt;
    std::string out;
    while (sqlite3_step(stmt) == SQLITE_ROW)
      for (int column = 1; column <= 4; ++column)
        out.append(static_cast<const char*>(sqlite3_column_blob(stmt, column)),
                   static_cast<size_t>(sqlite3_column_bytes(stmt, column))) += ' ';
    sqlite3_finalize(stmt);
    return out;
  }

 private:
  sqlite3* db_ = nullptr;
};

/// Runs the definitions of each file on a connection of its own, and passes one in `every` queries and changes to `check`.
/// Returns how often that said true.
inline size_t check_corpus(size_t every, const std::function<bool(StockCompiler&, const std::string&)>& check) {
  size_t count = 0, passed = 0;
  std::error_code absent;
  for (const auto& file : std::filesystem::recursive_directory_iterator{shared_path("slt"), absent}) {
    if (file.path().extension() != ".test") continue;
    StockCompiler stock;
    std::ifstream lines{file.path()};
    for (std::string line; std::getline(lines, line);) {
      if (!line.starts_with("query") && !line.starts_with("statement")) continue;
      std::string text;
      while (std::getline(lines, line) && line.size() > 1 && !line.starts_with("----")) text += line + "\n";
      const sql::StatementKind kind = sql::parse_statement(text).head.kind;
      if (kind < sql::StatementKind::select || kind > sql::StatementKind::erase) stock.run(text);
      else if (++count % every == 0 && check(stock, text)) ++passed;
    }
  }
  return passed;
}

}  // namespace ddb::test
