// How a function or collation says what batches compute in its place.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "sql/report/scalar.hpp"

namespace ddb::sql::optimize {
class Constants;
}

namespace ddb::sql::report {

/// A call that is being compiled.
struct KernelCall {
  const Scalar& host;  // the call as SQLite would compute it
  optimize::Constants& constants;
  /// Only for aggregates: returns the result of a primitive aggregate, under the call's FILTER and DISTINCT.
  std::function<Scalar(batch::AggregateFunction, const Scalar& term)> aggregate{};
  bool distinct = false;

  size_t size() const { return host.arguments.size(); }
  const Scalar& operator[](size_t place) const { return host.arguments[place]; }

  // The value of a plain constant, if it has that type. The plan then serves only this value.
  std::optional<int64_t> integer(const Scalar& scalar) const;
  std::optional<std::string> text(const Scalar& scalar) const;
  /// A plain constant has the form of its value. The plan then serves only values of this form.
  Form form(const Scalar& scalar) const;
};

/// Returns a tree that gives exactly the function's result, or declines. nullopt: there is none for these arguments.
using KernelBody = std::optional<Scalar>(const KernelCall& call);

/// For a collation that batches do not know.
struct CollationKernel {
  bool equals_by_bytes = false;
  KernelBody* key = nullptr;    // of one argument: an integer that sorts alike
  KernelBody* value = nullptr;  // its inverse; the argument has the form of the original
};

/// The kernels of the functions and collations that a protocol adds. Names are in lower case.
struct KernelLibrary {
  KernelBody* (*function)(std::string_view name);  // nullptr: it has none
  CollationKernel (*collation)(std::string_view name);
};

/// The kernel of one of SQLite's own functions; nullptr: it has none.
KernelBody* built_in_kernel(std::string_view name);

/// The kernel of a function that is one operation.
template <batch::Op op, int64_t argument = 0>
std::optional<Scalar> operation_kernel(const KernelCall& call) {
  return kernel_scalar(op, call.host.arguments, argument);
}
template <batch::AggregateFunction function>
std::optional<Scalar> aggregate_kernel(const KernelCall& call) {
  return call.aggregate(function, call[0]);
}
/// The kernel of an operation on a text, where the function would convert other values.
template <batch::Op op, int64_t argument = 0, size_t count = 1>
std::optional<Scalar> text_kernel(const KernelCall& call) {
  return call.size() == count && is_text(call[0].traits.form) ? operation_kernel<op, argument>(call) : std::nullopt;
}
KernelBody real_average_kernel, substring_kernel;

/// nullopt: the pattern or its escape is not a constant that the kernel supports, or the subject is a number.
std::optional<Scalar> pattern_match(const KernelCall& call, batch::PatternKind kind, const Scalar& subject, const Scalar& pattern,
                                    const Scalar& escape);
/// Returns NULL in the place of zero.
Scalar unless_zero(const Scalar& number);
/// Rounds an integer down to a multiple of `unit`.
Scalar floor_to(const Scalar& integer, int64_t unit);

/// Converts a number, and declines texts: SQLite reads those with a rounding of its own.
Scalar as_real(const Scalar& number);

}  // namespace ddb::sql::report
