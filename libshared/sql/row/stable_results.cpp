#include "sql/row/stable_results.hpp"

#include <sqlite3.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <span>
#include <utility>

#include "sql/parse/sqlite_error.hpp"

namespace ddb::sql {

namespace {

long double ten_to_the(int exponent) {
  long double power = 1;
  while (exponent-- > 0) power *= 10;
  return power;
}

/// The double nearest to 2.675 is slightly below it. SQLite before 3.43 allows for that error, and keeps at most 16 digits.
double rounded_as_written(double value, int places) {
  constexpr double fractions_end = 0x1p52;
  const double size = std::abs(value);
  if (size > fractions_end) return value;
  if (places == 0) return static_cast<double>(static_cast<int64_t>(value + std::copysign(0.5, value)));
  if (size == 0) return 0;
  long double scale = ten_to_the(places);
  const bool has_spare_digits = places + std::ilogb(size) / 3 < 15;
  const long double raised = size + 0.5L / scale + (has_spare_digits ? size * 3e-16L : 0);
  while (raised * scale >= 1e16L) scale /= 10;
  return std::copysign(static_cast<double>(std::floor(raised * scale) / scale), value);
}

void stable_round(sqlite3_context* context, int, sqlite3_value** arguments) {
  constexpr int places_max = 30;
  if (sqlite3_value_type(arguments[0]) == SQLITE_NULL || sqlite3_value_type(arguments[1]) == SQLITE_NULL) return;
  const int places = std::clamp(sqlite3_value_int(arguments[1]), 0, places_max);
  sqlite3_result_double(context, rounded_as_written(sqlite3_value_double(arguments[0]), places));
}

void stable_concat_ws(sqlite3_context* context, int count, sqlite3_value** arguments) {
  if (count < 2) return set_error(context, {SqlState::undefined_function, "wrong number of arguments to function concat_ws()"});
  if (sqlite3_value_type(arguments[0]) == SQLITE_NULL) return;
  std::string joined;
  const auto append = [&](sqlite3_value* value) {
    if (const auto* text = sqlite3_value_text(value)) joined.append(text, text + sqlite3_value_bytes(value));
  };
  bool is_first = true;
  for (sqlite3_value* value : std::span{arguments + 1, arguments + count}) {
    if (sqlite3_value_type(value) == SQLITE_NULL) continue;
    if (!std::exchange(is_first, false)) append(arguments[0]);
    append(value);
  }
  sqlite3_result_text64(context, joined.data(), joined.size(), SQLITE_TRANSIENT, SQLITE_UTF8);
}

}  // namespace

void use_stable_results(sqlite3* db) {
  constexpr int flags = SQLITE_UTF8 | SQLITE_DETERMINISTIC | SQLITE_INNOCUOUS;
  constexpr int dbconfig_fp_digits = 1023;  // the headers may be older than the library
  const int version = sqlite3_libversion_number();
  if (version >= 3'052'000) sqlite3_db_config(db, dbconfig_fp_digits, 15, nullptr);
  if (version >= 3'043'000) sqlite3_create_function_v2(db, "round", 2, flags, nullptr, stable_round, nullptr, nullptr, nullptr);
  if (version >= 3'044'000 && version < 3'051'000)
    sqlite3_create_function_v2(db, "concat_ws", -1, flags, nullptr, stable_concat_ws, nullptr, nullptr, nullptr);
}

std::string text_of_number(sqlite3_value* number) {
  if (sqlite3_value_type(number) == SQLITE_INTEGER) return std::to_string(sqlite3_value_int64(number));
  std::array<char, 32> digits{};
  return sqlite3_snprintf(digits.size(), digits.data(), "%!.15g", sqlite3_value_double(number));
}

}  // namespace ddb::sql
