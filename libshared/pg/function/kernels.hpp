// What batches compute in the place of PostgreSQL's functions. A function names its kernel where it is listed.
// t/unit/pg/kernels.cpp compares each kernel with its function.
#pragma once

#include <optional>

#include "sql/report/kernel.hpp"

namespace ddb::pg::kernels {

using batch::AggregateFunction;
using batch::Op;
using sql::report::aggregate_kernel;
using sql::report::Form;
using sql::report::host_call;
using sql::report::integer_scalar;
using sql::report::kernel_scalar;
using sql::report::KernelBody;
using sql::report::KernelCall;
using sql::report::literal_scalar;
using sql::report::operation_kernel;
using sql::report::Scalar;

extern const sql::report::KernelLibrary library;

// Numbers.
std::optional<Scalar> on_reals(const KernelCall& call, Op op);
std::optional<Scalar> to_integer(const KernelCall& call, int bits);
std::optional<Scalar> extreme(const KernelCall& call, Op beats, codec::Collation collation);
std::optional<Scalar> to_places(const KernelCall& call, Op op);
std::optional<Scalar> spread(const KernelCall& call, bool of_sample, bool root);
std::optional<Scalar> whole_numeric(const KernelCall& call, bool rounds_up);
KernelBody to_numeric, to_float8, numeric_average;

// Texts.
std::optional<Scalar> like(const KernelCall& call, batch::PatternKind kind);
KernelBody left, right_pad;

// Dates and times, in time_kernels.cpp.
std::optional<Scalar> cast_moment(const KernelCall& call, Form target);
std::optional<Scalar> moment_sum(const KernelCall& call, bool subtracts);
std::optional<Scalar> interval_sum(const KernelCall& call, bool averages);
KernelBody date_part, real_date_part, date_trunc, to_char, at_time_zone, interval_length, duration_of_length;
/// Returns the value of a host call that has Form::epoch, as a numeric of scale 6.
Scalar exact_epoch(const Scalar& epoch);

/// Makes a KernelBody of a function that has further parameters.
template <auto body, auto... options>
std::optional<Scalar> with(const KernelCall& call) {
  return body(call, options...);
}

}  // namespace ddb::pg::kernels
