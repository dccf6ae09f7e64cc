// Compiles expressions and aggregate calls of the syntax tree, with SQLite's rules of affinity and collation.
#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "sql/optimize/rewrite.hpp"
#include "sql/report/kernel.hpp"

namespace ddb::sql {
class FragmentContext;
}

namespace ddb::sql::report {

/// The error completes "no batches, because".
using Compiled = std::expected<Scalar, std::string>;

/// True if SQLite's own function of this name, in lower case, raises no error for any value.
bool never_fails(std::string_view function);

/// Borrows its arguments. Its results hold for the values that the guards of `rewrite.constants` admit.
class ScalarCompiler {
 public:
  /// Is asked first at each node. A column, aggregate, window or subquery without an answer is refused. For the uncorrelated
  /// subquery of an IN, the answer is a constant with its text in parentheses, and the traits of its result.
  using Resolve = std::function<std::optional<Scalar>(const SyntaxNode&)>;
  /// Adds a call to the plan, and returns the column of its result.
  using AddAggregate = std::function<ColumnId(AggregateCall)>;

  /// `context`: nullptr if the session has only SQLite's dialect.
  ScalarCompiler(optimize::Rewrite& rewrite, const FragmentContext* context);

  Compiled compile(const SyntaxNode& expression, const Resolve& resolve);
  /// Returns the value of the call, in terms of primitive aggregates. `resolve` is for the rows below them.
  Compiled compile_aggregate(const SyntaxNode& call, const Resolve& resolve, const AddAggregate& add);

  /// `op`: `is`, or from `equal` to `greater_equal`. If the result is that kernel, its arguments are keys for a join.
  Scalar compare(batch::Op op, Scalar left, Scalar right);
  /// Returns the same value, with a collation() for GROUP BY or DISTINCT.
  Compiled group_key(Scalar scalar) const;
  /// Returns a value that sorts alike under its collation().
  Compiled sort_key(Scalar scalar);

 private:
  using Operands = std::vector<Scalar>;

  Compiled compile_node(const SyntaxNode& node, const Resolve& resolve);
  std::expected<Operands, std::string> compile_operands(const SyntaxNode& node, const Resolve& resolve);
  Compiled combine(const SyntaxNode& node, Operands operands);
  Scalar literal(const SyntaxNode& node) const;
  Scalar unary(const SyntaxNode& node, const Scalar& operand) const;
  Compiled binary(const SyntaxNode& node, Operands operands);
  Scalar identity_test(const SyntaxNode& node, const Operands& operands);
  Compiled membership(const SyntaxNode& node, Operands operands);
  Scalar cases(const SyntaxNode& node, Operands operands);
  Compiled call(const std::string& name, Operands operands);
  Compiled extreme(AggregateCall call, const AddAggregate& add);
  Traits derive_traits(const SyntaxNode& node, const Operands& operands) const;
  Affinity cast_affinity(const SyntaxNode& cast) const;

  bool is_stable(const SyntaxNode& node);
  bool is_built_in(const std::string& function) const;
  KernelBody* kernel_of(const std::string& function) const;
  CollationKernel collation_kernel(const std::string& name) const;
  std::optional<Scalar> apply(KernelBody* kernel, const Scalar& operand);

  const ParsedStatement& s_;
  optimize::FunctionKinds& functions_;
  optimize::Constants& constants_;
  const FragmentContext* context_;
  bool reads_subtypes_;  // a function of the statement tells JSON from other texts
  size_t depth_ = 0;
};

}  // namespace ddb::sql::report
