// Seeded columns for each encoding, with the values at which encodings and operations end.
#pragma once

#include <fmt/format.h>

#include <cmath>
#include <string>
#include <vector>

#include "batch/calendar.hpp"
#include "batch/vector_builder.hpp"
#include "env/random.hpp"

namespace ddb::batch::samples {

using Column = std::vector<codec::Value>;

enum class Kind : uint8_t {
  small,
  positive,
  large,
  microseconds,
  price,
  real,
  decimal,
  scales,
  wide,
  date,
  timestamp,
  timestamptz,
  word,
  odd_text,
  blob,
  null,
  any
};
constexpr int kinds = static_cast<int>(Kind::any) + 1;

template <class T>
T pick(Random& random, std::initializer_list<T> items) {
  return items.begin()[random.below(items.size())];
}
inline int64_t around_zero(Random& random, int64_t magnitude) {
  return static_cast<int64_t>(random.below(2 * magnitude + 1)) - magnitude;
}
inline Cell cell_of(const codec::Value& value) { return Cell::of(codec::to_view(value)); }
inline codec::Value owned(const Cell& cell) {
  TextBuffer buffer;
  return codec::to_owned(cell.view(buffer));
}

inline int64_t some_moment(Random& random) {
  if (random.one_in(20)) return pick(random, {moment_min, moment_max});
  const int64_t day = around_zero(random, pick(random, {2, 800, 700'000})), unit = powers_of_ten[random.below(12)];
  return day * day_microseconds + static_cast<int64_t>(random.below(day_microseconds)) / unit * unit;
}

inline std::string some_word(Random& random, std::initializer_list<const char*> letters) {
  std::string word;
  for (uint64_t count = random.below(6); count > 0; --count) word += pick(random, letters);
  return word;
}

inline codec::Value some_value(Random& random, Kind kind) {
  const int64_t units = around_zero(random, 60) * 5;
  switch (kind) {
    case Kind::small: return around_zero(random, 3);
    case Kind::positive: return static_cast<int64_t>(1 + random.below(1000));
    case Kind::large:
      return pick<int64_t>(random, {INT64_MIN, INT64_MAX, INT32_MAX, (1LL << 53) + 1, fixed_units_max, -3'037'000'500});
    case Kind::microseconds: return some_moment(random);
    case Kind::price: return units % 100 == 0 ? codec::Value{units / 100} : static_cast<double>(units) / 100;
    case Kind::real:
      return random.one_in(9) ? pick(random, {-0.0, 1e300, 1e-300, 0x1p63, 0x1p53, HUGE_VAL, 0.1 + 0.2}) : units / 20.0;
    case Kind::decimal: return owned({Type::decimal, 2, units});
    case Kind::scales: return owned({Type::decimal, static_cast<uint8_t>(random.below(4)), units});
    case Kind::wide:
      return owned(
          {Type::decimal, pick<uint8_t>(random, {0, 9, 18}), static_cast<int64_t>(random.next()) >> pick(random, {0, 20, 50})});
    case Kind::date: return owned({Type::date, 0, start_of_day(some_moment(random))});
    case Kind::timestamp: return owned({Type::timestamp, 0, some_moment(random)});
    case Kind::timestamptz: return owned({Type::timestamptz, 0, some_moment(random)});
    case Kind::word: return some_word(random, {"a", "b", "A", " ", "%"});
    case Kind::odd_text:
      return pick<std::string>(random, {"",
                                        "-0",
                                        "-0.00",
                                        "007",
                                        "1.",
                                        ".5",
                                        "1e2",
                                        " 1",
                                        "NaN",
                                        "0.33333333333333333333",
                                        "9223372036854775808",
                                        "-9223372036854775808",
                                        "2000-01",
                                        "2023-02-29",
                                        "0000-01-01",
                                        "2000-01-01 24:00:00",
                                        "2000-01-01 00:00:00.50",
                                        "2000-01-01 00:00:00.",
                                        "2000-01-01T00:00:00",
                                        "2000-01-01 00:00:00+01",
                                        "é€a",
                                        "\xc3",
                                        "a\x80",
                                        {"a\0b", 3},
                                        {"A\0c", 3}});
    case Kind::blob: return codec::Blob{some_word(random, {"a", "1"})};
    case Kind::null: return {};
    default: return some_value(random, static_cast<Kind>(random.below(kinds)));
  }
}

inline Kind some_kind(Random& random) { return static_cast<Kind>(random.below(kinds)); }

inline Column some_column(Random& random, Kind kind, size_t size) {
  Column column;
  for (const bool has_nulls = random.one_in(2); column.size() < size;)
    column.push_back(some_value(random, has_nulls && random.one_in(4) ? Kind::null : kind));
  return column;
}

inline Vector encoded(const Column& column) {
  VectorBuilder builder;
  for (const auto& value : column) builder.add(cell_of(value));
  return builder.finish();
}

/// Differs for values that are not identical.
inline std::string describe(const codec::Value& value) {
  const Cell cell = cell_of(value);
  if (cell.type == Type::real) return fmt::format("real {}", cell.real());
  if (cell.type == Type::integer) return std::to_string(cell.number);
  return cell.is_null() ? "NULL" : (cell.type == Type::blob ? "x'" : "'") + std::string{cell.bytes} + "'";
}

inline std::string describe(const Column& column) {
  std::string text;
  for (const auto& value : column) text += (text.empty() ? "" : ", ") + describe(value);
  return text;
}

/// Also shows wrong bounds.
inline std::string describe(const Vector& vector) {
  Column column;
  for (uint32_t row = 0; row < vector.size; ++row) {
    if (vector.integers && !vector.is_null(row) && (vector.integers[row] < vector.low || vector.integers[row] > vector.high))
      return "out of bounds";
    column.push_back(vector.value(row));
  }
  return describe(column);
}

}  // namespace ddb::batch::samples
