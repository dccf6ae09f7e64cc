// Finds the stored column, or the expression of an index, that an expression of a query stands for.
#pragma once

#include <optional>

#include "sql/optimize/function_traits.hpp"
#include "sql/optimize/query_blocks.hpp"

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

/// Answers are exact: where a name may mean something else, there is none. Borrows its arguments.
class Resolver {
 public:
  Resolver(const Syntax& s, const QueryBlocks& blocks, FunctionTraits& functions)
      : s_{s}, blocks_{blocks}, functions_{functions} {}

  /// Among the block's own sources, under the column's own collation.
  std::optional<StoredColumn> column(const Block& block, TokenSpan expression) const;
  /// The same, or under the order of a language that one of its keys has.
  std::optional<StoredColumn> ordered_column(const Block& block, TokenSpan expression) const;
  /// The same of a term of ORDER BY or GROUP BY, which may name a result column.
  std::optional<StoredColumn> sorted_column(const Block& block, TokenSpan term) const;
  /// The only table whose columns the expression uses; nullptr: there is no such one.
  const Source* only_table(const Block& block, TokenSpan expression) const;
  /// The reference belongs to a block around this one.
  bool is_outer(const Block& block, TokenSpan reference) const;
  /// FROM or WHERE may use the alias of a result column.
  bool uses_aliases(const Block& block) const;

  /// It has groups, aggregates or window functions.
  bool aggregates(const Block& block) const;
  /// It only joins and filters, so SQLite merges it into the block that reads it.
  bool is_mergeable(const Block& block) const;
  /// It has no columns and no subqueries, and calls nothing worse than `worst`.
  bool is_constant(TokenSpan span, FunctionKind worst = FunctionKind::stable) const;
  /// A second evaluation has no effects, and the same result.
  bool is_repeatable(TokenSpan span) const;

 private:
  std::optional<StoredColumn> named(const Block& block, std::string_view label, std::string_view name) const;
  std::optional<StoredColumn> named_in(const Source& source, std::string_view name) const;
  std::optional<StoredColumn> indexed_expression(const Block& block, TokenSpan expression) const;
  const ResultColumn* aliased(const Block& block, TokenSpan reference) const;

  const Syntax& s_;
  const QueryBlocks& blocks_;
  FunctionTraits& functions_;
};

}  // namespace ddb::sql::optimize
