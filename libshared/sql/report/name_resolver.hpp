// Finds what the names of a statement mean, across all its SELECTs.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sql/optimize/column_binder.hpp"
#include "sql/optimize/rewrite.hpp"

namespace ddb::sql::report {

/// What a name, or the position of a result, stands for. If neither `column` nor `expression` is set, that is not known.
struct Meaning {
  const SyntaxNode* select = nullptr;  // to which it belongs; nullptr: not known
  std::optional<optimize::SourceColumn> column{};
  const SyntaxNode* expression = nullptr;  // of a result
};

/// Borrows the rewrite.
class NameResolver : public optimize::ColumnBinder {
 public:
  explicit NameResolver(optimize::Rewrite& rewrite) : ColumnBinder{rewrite.s, rewrite.blocks}, rewrite_{rewrite} {}

  Meaning resolve_name(const SyntaxNode& column);
  /// nullopt: the node is neither a column, nor a position in GROUP BY or ORDER BY.
  std::optional<Meaning> resolve(const SyntaxNode& node);
  /// The results of a SELECT, with stars expanded. Empty: they are not known.
  std::vector<Meaning> outputs_of(const SyntaxNode& select);
  /// True if the node certainly needs no row from outside, nor do the parts of WITH that it reads (RP2).
  bool is_closed(const SyntaxNode& node);

  /// The clauses of a SELECT that come after FROM and WHERE have chosen its rows, without LIMIT.
  std::vector<const SyntaxNode*> later_clauses(const SyntaxNode& select) const;
  bool is_aggregate(const SyntaxNode& node) const;
  /// True if the SELECT has an aggregate with one of these names; without names, any aggregate.
  bool has_aggregate(const SyntaxNode& select, std::initializer_list<std::string_view> functions = {}) const;
  bool has_groups(const SyntaxNode& select) const { return select.child(NodeKind::group_by) != nullptr || has_aggregate(select); }
  bool has_windows(const SyntaxNode& select) const;

 private:
  std::optional<Meaning> resolve_in(const SyntaxNode& select, const SyntaxNode& column);
  std::optional<Meaning> named_result(const SyntaxNode& select, const std::string& name);
  std::optional<Meaning> resolve_position(const SyntaxNode& literal);

  optimize::Rewrite& rewrite_;
  std::map<const SyntaxNode*, bool> closed_;  // never iterated
};

/// Returns the nodes of a kind at or below `node`. `enters_subqueries`: also those within subqueries.
std::vector<const SyntaxNode*> find_nodes(const SyntaxNode& node, NodeKind kind, bool enters_subqueries = true);
/// Returns the SELECT in one of whose clauses the node is; nullptr: there is none.
const SyntaxNode* select_around(const SyntaxNode& node);

}  // namespace ddb::sql::report
