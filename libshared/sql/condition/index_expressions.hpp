// Indexes on expressions, for queries. SQLite tells a virtual table of comparisons with columns alone; so a read table has a hidden
// column for each such expression, and a query that has the expression gets a condition on that column beside its own:
//
//   WHERE lower(name) = 'x'    WHERE (lower(name) = 'x' AND "$x7_0" = 'x')
//
// The new one says the same again. It is there to be seen by xBestIndex, and hardly ever computed. optimize/rule_expressions.cpp adds it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "sql/parse/head.hpp"
#include "sql/parse/schema.hpp"
#include "sql/rewrite/rewriter.hpp"

namespace ddb::sql {

struct IndexExpression {
  uint64_t index = 0;
  size_t part = 0;     // of the index's columns
  std::string column;  // hidden: $x7_0
  std::string text;    // SQL
  const ParsedStatement* parsed = nullptr;  // that text, while the table lasts; nullptr for a token index and a condition

  /// As `part`, of a column that is always 1. A query compares it to say that the hidden_conditions() of a partial index hold.
  static constexpr size_t condition = SIZE_MAX;
};

/// Of all indexes that queries may read, in the order of the hidden columns. That of a token index is always NULL.
std::vector<IndexExpression> index_expressions(const Table& table);
/// What stands for the column of the n-th among ids of columns.
constexpr uint32_t expression_id(size_t n) { return UINT32_MAX - 2 - static_cast<uint32_t>(n); }
/// Above all ids that columns have.
constexpr bool is_expression_id(uint32_t id) { return id > UINT32_MAX / 2 && id <= expression_id(0); }

/// If the span is the expression word by word, but for the table's name before its columns, returns that qualifier: "t". or nothing.
std::optional<std::string> match_expression(const ParsedStatement& s, TokenSpan span, const ParsedStatement& expression, const Table& table);
/// Tables with such hidden columns that the query names, and that always give a row.
std::vector<const Table*> tables_with_expressions(const ParsedStatement& s, const Schema& schema);

}  // namespace ddb::sql
