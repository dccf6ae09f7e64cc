// What the SELECTs and expressions of a statement compute: groups, windows, constants, effects.
#pragma once

#include <initializer_list>
#include <string_view>
#include <vector>

#include "sql/bind/resolver.hpp"
#include "sql/optimize/function_kinds.hpp"

namespace ddb::sql::optimize {

/// Borrows its arguments.
class QueryFacts {
 public:
  QueryFacts(Resolver& names, FunctionKinds& functions) : s_{names.statement()}, names_{names}, functions_{functions} {}

  /// True for a call of an aggregate that has no window.
  bool is_aggregate(const SyntaxNode& node) const;
  /// True if the SELECT has an aggregate with one of these names; without names, any aggregate.
  bool has_aggregate(const SyntaxNode& select, std::initializer_list<std::string_view> functions = {}) const;
  bool has_groups(const SyntaxNode& select) const { return select.child(NodeKind::group_by) != nullptr || has_aggregate(select); }
  bool has_windows(const SyntaxNode& select) const;
  /// It has groups, aggregates or window functions.
  bool aggregates(const Block& block) const;
  /// It only joins and filters, so SQLite merges it into the block that reads it.
  bool is_mergeable(const Block& block) const;
  /// FROM or WHERE may use the alias of a result.
  bool uses_aliases(const Block& block) const;

  /// It has no columns and no subqueries, and calls nothing worse than `worst`. False for nullptr.
  bool is_constant(const SyntaxNode* expression, FunctionKind worst = FunctionKind::stable) const;
  /// A second evaluation of the nodes in the span has no effects, and the same result.
  bool is_repeatable(TokenSpan span) const;

 private:
  const ParsedStatement& s_;
  Resolver& names_;
  FunctionKinds& functions_;
};

}  // namespace ddb::sql::optimize
