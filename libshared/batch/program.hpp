// Expressions as a list of steps, each of which applies an operation to earlier ones.
//
//   price * 2 > 10      0: column 0    1: constant 2    2: multiply(0, 1)    3: constant 10    4: greater(2, 3)
//
// Steps have no types. As in SQLite, each value has its own, and an operation declines the values for which it is not defined.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "base/field_list.hpp"
#include "base/result.hpp"
#include "batch/calendar.hpp"
#include "codec/key.hpp"
#include "codec/value.hpp"

namespace ddb::batch {

/// N is Step::argument. From `equal` on, a NULL operand makes the result NULL. On the wire: append only, at a new program level.
enum class Op : uint8_t {
  column = 1,  // column N of the chunk
  constant,    // the one of Step::values
  call,        // (x...) function N of the CallHook

  // Conditions are numbers, and results are 1, 0 or NULL.
  logical_and,  // (x, ...)
  logical_or,   // (x, ...)
  logical_not,  // (x)
  choose,       // (when, then, ..., else)
  coalesce,     // (x, ...)
  is_null,      // (x)

  // Comparisons of any values by the codec::Collation N, up to decimal. They apply no affinity.
  is,  // (a, b)
  in,  // (x) among Step::values, which may be empty or contain NULL
  equal,
  not_equal,
  less,
  less_equal,
  greater,
  greater_equal,

  // Numbers. The result is INTEGER if all operands are. Declines overflow, underflow, infinities and division by zero.
  add,
  subtract,
  multiply,
  divide,
  absolute,  // (x)
  floor,     // (x)
  ceiling,   // (x)

  // Integers only.
  remainder,     // (a, b) with the sign of a
  bit_and,       // (a, b)
  bit_or,        // (a, b)
  fit_bits,      // (x) x, if it fits N bits with its sign
  floor_divide,  // (x) by N > 0, rounded down
  floor_modulo,  // (x) from 0 to N - 1
  look_up,       // (x) Step::values are the integers r0, b1, r1, b2, r2..., b ascending: the r after the last b <= x, or r0

  // Conversions of (x).
  to_real,           // a number or decimal text as the nearest REAL
  to_integer,        // a number or decimal text without its fraction
  to_number,         // a decimal text as INTEGER if it is whole, else as the nearest REAL; numbers stay
  to_text,           // an INTEGER as TEXT; TEXT stays
  numeric_affinity,  // as SQLite applies it before a comparison

  // PostgreSQL's numeric, up to 37 digits. Operands are numbers or decimal texts, and results are texts with PostgreSQL's scale.
  to_decimal,  // (x)
  decimal_add,
  decimal_subtract,
  decimal_multiply,
  decimal_divide,
  decimal_absolute,  // (x)
  decimal_round,     // (x) to the scale N, from 0 to 18; halves go away from zero
  decimal_truncate,  // (x) likewise, towards zero
  decimal_fit,       // (x) x, if its magnitude is below 10^N; N from 0 to 18

  // Moments of the years 1 to 9999, as microseconds since 2000.
  from_moment,      // (text) microseconds, if the text has the Type N
  to_moment,        // (microseconds) the text of Type N; a date is rounded down
  calendar_part,    // (microseconds) the CalendarPart N
  truncate_months,  // (microseconds) the start of its period of N months, where N divides 12
  add_months,       // (microseconds) N months later, on the month's last day at most

  // TEXT only. All but `concatenate` decline NUL and malformed UTF-8.
  like,         // (x) Step::values: the pattern and its escape character or ""; N is a PatternKind
  length,       // (x) in characters
  substring,    // (x, first >= 1 [, count >= 0]) in characters
  position,     // (x, part) in characters from 1, or 0
  lower,        // (x) of ASCII letters
  upper,        // (x) likewise
  trim,         // (x) removes spaces: N = 1 leading, 2 trailing, 3 both
  pad,          // (x) cut or filled with spaces to N characters, up to 1024
  concatenate,  // (a, b)
};

constexpr bool is_comparison(Op op) { return op >= Op::equal && op <= Op::greater_equal; }

/// On the wire.
enum class PatternKind : uint8_t {
  like,         // case-sensitive
  like_nocase,  // folds ASCII letters only, as SQLite does
  ilike,        // PostgreSQL's, for patterns in ASCII
  glob,         // declines patterns with [
};

struct Step {
  Op op = Op::constant;
  std::vector<uint32_t> operands{};  // positions of earlier steps
  int64_t argument = 0;
  Bytes values{};  // by codec::encode_row(0, ...)

  /// The results borrow from `values`. nullopt: these are damaged.
  std::optional<std::vector<Cell>> cells() const;

  bool operator==(const Step&) const = default;
  static constexpr auto fields() { return FieldList<&Step::op, &Step::operands, &Step::argument, &Step::values>{}; }
};

struct Program {
  static constexpr size_t steps_max = 4096;  // also of one expression, where a shared step counts each time
  static constexpr size_t depth_max = 64;    // evaluation recurses, on a fiber's stack

  std::vector<Step> steps{};

  /// Appends a step unless an equal one exists, and returns its position.
  uint32_t add(Step step);
  uint32_t add(Op op, std::vector<uint32_t> operands, int64_t argument = 0, std::span<const codec::ValueView> values = {});
  uint32_t column(uint32_t position) { return add(Op::column, {}, position); }
  uint32_t constant(const codec::ValueView& value) { return add(Op::constant, {}, 0, {&value, 1}); }

  /// Checks operations, operands, arguments, values and the limits above, for chunks of so many columns. Fails with bad_data.
  Result<void> validate(size_t columns) const;

  bool operator==(const Program&) const = default;
  static constexpr auto fields() { return FieldList<&Program::steps>{}; }
};

}  // namespace ddb::batch
