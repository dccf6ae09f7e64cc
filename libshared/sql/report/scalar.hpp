// The expressions of a plan, as trees of values.
//
//   price * 2 > soundex(name)      greater(multiply(column 1, constant "2"), host "soundex(" column 2 ")")
//
// A tree means the same wherever it is put: the compiler has turned affinities into conversions, and collations into arguments.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "batch/aggregation.hpp"
#include "batch/cell.hpp"
#include "batch/program.hpp"
#include "sql/parse/schema.hpp"

namespace ddb::sql::report {

/// Unique in a report.
using ColumnId = uint32_t;

/// What the values of an expression are expected to be. It only chooses among kernels, which decline other values.
enum class Form : uint8_t {
  unknown,
  integer,  // certainly not a text that looks like a number
  real,     // likewise; integers too
  decimal,
  text,
  date,
  timestamp,
  timestamptz,
  duration,  // the difference of two timestamps
  epoch,     // the seconds of a timestamp or duration
};

Form form_of_type(batch::Type type);
constexpr bool is_number(Form form) { return form == Form::integer || form == Form::real; }
constexpr bool is_moment(Form form) { return form >= Form::date && form <= Form::timestamptz; }
constexpr bool is_text(Form form) { return form >= Form::decimal && form <= Form::duration; }

/// What an expression passes on to the expressions around it.
struct Traits {
  std::optional<Affinity> affinity{};
  std::string collation{};   // in lower case; empty: none, which yields to that of another operand. Every column has one
  bool is_explicit = false;  // the collation comes from COLLATE
  Form form = Form::unknown;
};

struct Scalar {
  enum class Kind : uint8_t {
    column,
    constant,  // SQLite computes it once for each run
    kernel,
    host,  // SQLite computes it in the gateway, once for each distinct input
  };

  Kind kind = Kind::constant;
  ColumnId column = 0;
  batch::Op op = batch::Op::constant;  // of a kernel; `in` marks a constant that stands for all rows of its subquery
  int64_t argument = 0;                // of a kernel, as in batch::Step; of a constant, the number of the parameter that it is
  /// Of `in` and `like`, all but the first are constant, and become the step's values. Of `look_up`, the second is a blob of these.
  std::vector<Scalar> arguments{};
  std::string sql{};                    // a constant's expression, or a host call's text before its arguments
  std::string separator{};              // of a host call: the text between its arguments
  std::string suffix{};                 // and after them
  std::optional<codec::Value> value{};  // of a constant that is a literal
  bool is_plain = false;                // a constant that reads no rows, so the compiler may look at its value
  bool is_total = false;                // the operation itself raises no error by rows, whatever a kernel declines
  bool is_derived = false;              // a condition that the statement only implies
  Traits traits{};

  bool is(batch::Op wanted) const { return kind == Kind::kernel && op == wanted; }
  bool is_null() const { return value && codec::is_null(*value); }
  /// True if it reads no column. It may be of any kind then.
  bool is_constant() const;
  /// True if it has a host call that reads a column.
  bool needs_gateway() const;
  /// True if it may raise an error for some row, provided that numeric columns hold numbers.
  bool can_fail() const;
  /// The same for its outermost operation.
  bool can_fail_itself() const;
  /// The collation of a key, by which kernels compare it.
  Collation collation() const;
  /// Compares what they compute, and not their traits.
  bool operator==(const Scalar& other) const;
};

struct AggregateCall {
  batch::AggregateFunction function = batch::AggregateFunction::count_rows;
  std::optional<Scalar> argument{};
  std::optional<Scalar> filter{};
  bool distinct = false;
  Collation collation = Collation::binary;
  bool compensated = false;  // as in batch::Aggregate
  bool any_order = false;    // likewise
  bool can_overflow = false;
  bool is_determined = false;  // its argument is known to be the same in all rows of a group

  bool operator==(const AggregateCall&) const = default;
};

Traits traits_of(const Column& column);
inline Traits rowid_traits() { return {.affinity = Affinity::integer, .form = Form::integer}; }
/// The traits of a column of a subquery or view, from those of its expression.
Traits as_column(Traits traits);

Scalar column_scalar(ColumnId id, Traits traits = {});
/// `sql`: an expression without columns. It may have the statement's parameters, and subqueries.
Scalar constant_scalar(std::string sql, Traits traits = {});
Scalar literal_scalar(codec::Value value);
inline Scalar integer_scalar(int64_t number) { return literal_scalar(number); }
Scalar kernel_scalar(batch::Op op, std::vector<Scalar> arguments, int64_t argument = 0);
Scalar host_call(const std::string& function, std::vector<Scalar> arguments);
/// `word`: an infix operator of SQLite.
Scalar host_operator(const std::string& word, std::vector<Scalar> arguments);
Scalar with_form(Scalar scalar, Form form);
Scalar as_total(Scalar scalar);

/// Returns the call that combines the results of `call` for parts of a group. nullopt: it has DISTINCT, or may add floats,
/// whose sum depends on their order.
std::optional<AggregateCall> merging(const AggregateCall& call, Scalar partial);

}  // namespace ddb::sql::report
