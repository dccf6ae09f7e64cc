// Turns FROM and WHERE of one SELECT into a join graph, and compiles expressions over its rows.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "sql/report/join_graph.hpp"
#include "sql/report/planning.hpp"

namespace ddb::sql::report {

/// Borrows its arguments.
class Scope {
 public:
  /// Is asked first at each node. nullopt: the node has its usual meaning.
  using Override = std::function<std::optional<Compiled>(const SyntaxNode&)>;

  /// `outer`: of the query whose rows this one may depend on; may be nullptr.
  Scope(Planning& planning, const SyntaxNode& select, const Scope* outer)
      : planning_{planning}, select_{select}, block_{planning.names.block_of(select)}, outer_{outer} {}

  Planning& planning() const { return planning_; }
  const SyntaxNode& select() const { return select_; }
  const Block& block() const { return block_; }
  JoinGraph& graph() { return graph_; }

  /// Call it once, before the methods below.
  Planned<void> bind();
  /// Without an override, subqueries may add joins to the graph.
  Compiled compile(const SyntaxNode& expression, const Override& first = {});
  Compiled compile_aggregate(const SyntaxNode& call, const ScalarCompiler::AddAggregate& add);
  /// The column may be one of an outer scope.
  Compiled value_of(const SourceColumn& column) const;
  /// True if a LIMIT may leave only a small part of the rows.
  bool keeps_few_rows() const;

 private:
  using Values = std::map<std::string, Compiled>;  // by the column's name in lower case

  Planned<JoinGraph> bind_source(const Source& source, Values& values);
  Operator bind_table(const Table& table, Values& values);
  Planned<Operator> bind_detached(const Source& source, Values& values);
  Planned<Operator> make_optional_side(JoinGraph side, Values& values);
  Planned<Conditions> join_conditions(const SyntaxNode& source, size_t position);
  Planned<void> add_where(const SyntaxNode& condition);
  Planned<void> add_clause(const Conditions& written, Conditions& into);

  ScalarCompiler::Resolve resolver(const Override& first, std::string& problem);
  std::optional<Compiled> resolve(const SyntaxNode& node, const Override& first);
  Compiled constant_subquery(const SyntaxNode& node);

  Planning& planning_;
  const SyntaxNode& select_;
  const Block& block_;
  const Scope* outer_;
  JoinGraph graph_;
  std::map<const Source*, Values> values_;       // never iterated
  std::map<std::string_view, Compiled> joined_;  // the values of subqueries that have become joins, by their text
};

}  // namespace ddb::sql::report
