// Follows a resolved expression through subqueries to the stored column, or the expression of an index, that it stands for.
#pragma once

#include <optional>

#include "sql/optimize/query_facts.hpp"

namespace ddb::sql::optimize {

struct StoredColumn {
  const Source* source = nullptr;              // a table, in the block itself or in a subquery that it reads
  uint32_t id = 0;                             // of the column, or an expression_id()
  bool optional = false;                       // an outer join on the way may put NULL in its place
  const codec::TextOrder* language = nullptr;  // its COLLATE names this order, which a key has; nullptr: the column's own

  const Table& table() const { return *source->table; }
  /// nullptr: it is an expression, or the rowid.
  const Column* declared() const { return table().column(id); }
  bool operator==(const StoredColumn&) const = default;
};

/// True if both are declared with the same affinity and collation. Then = and IN agree, whichever column is on the left.
bool compare_alike(const std::optional<StoredColumn>& one, const std::optional<StoredColumn>& other);

/// Its answers are certain. An expression may be nullptr, and then has none. Borrows its arguments.
class StoredColumns {
 public:
  StoredColumns(Resolver& names, const QueryFacts& facts) : s_{names.statement()}, names_{names}, facts_{facts} {}

  /// Among the block's own sources, under the column's own collation.
  std::optional<StoredColumn> column(const Block& block, const SyntaxNode* expression) const;
  /// The same, or under the order of a language that one of its keys has.
  std::optional<StoredColumn> ordered_column(const Block& block, const SyntaxNode* expression) const;
  /// The same of a term of ORDER BY or GROUP BY, which may name a result.
  std::optional<StoredColumn> sorted_column(const Block& block, const SyntaxNode* term) const;
  /// The only table whose columns the expression uses; nullptr: there is no such one.
  const Source* only_table(const Block& block, const SyntaxNode* expression) const;
  /// Behind a column of any block.
  std::optional<StoredColumn> behind(const SourceColumn& column) const;

 private:
  std::optional<StoredColumn> of_output(const Block& block, const Meaning& output) const;
  std::optional<StoredColumn> indexed_expression(const Block& block, const SyntaxNode& expression) const;

  const ParsedStatement& s_;
  Resolver& names_;
  const QueryFacts& facts_;
};

}  // namespace ddb::sql::optimize
