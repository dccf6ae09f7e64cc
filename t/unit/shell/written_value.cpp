#include "shell/written_value.hpp"

#include <doctest/doctest.h>
#include <fmt/format.h>

#include "base/bytes.hpp"
#include "sql/parse/schema.hpp"

using namespace ddb;
using namespace ddb::shell;
using Kind = WrittenValue::Kind;

namespace {

std::string show(const ColumnValue& made) {
  constexpr const char* doubts[] = {"", " two_numbers", " no_number", " no_boolean", " rounded", " no_date"};
  std::string text = "NULL";
  if (const auto* value = std::get_if<std::string>(&made.value)) text = "'" + *value + "'";
  if (const auto* value = std::get_if<int64_t>(&made.value)) text = fmt::format("{}", *value);
  if (const auto* value = std::get_if<double>(&made.value)) text = fmt::format("r{}", *value);
  if (const auto* value = std::get_if<codec::Blob>(&made.value)) text = "x" + to_hex(value->bytes);
  return text + doubts[static_cast<size_t>(made.doubt)];
}

std::string word(ColumnKind kind, std::string text, const NumberStyle& style = {}) {
  return show(value_in(kind, {Kind::word, std::move(text)}, style));
}

ColumnKind kind_of_type(std::string type, sql::Affinity affinity) {
  sql::Column column;
  column.type = std::move(type);
  column.affinity = affinity;
  return kind_of(column);
}

}  // namespace

TEST_CASE("a declaration tells what a column is for") {
  using sql::Affinity;
  CHECK(kind_of_type("", Affinity::blob) == ColumnKind::any);
  CHECK(kind_of_type("VARCHAR(20)", Affinity::text) == ColumnKind::text);
  CHECK(kind_of_type("STRING", Affinity::numeric) == ColumnKind::text);
  CHECK(kind_of_type("BIGINT", Affinity::integer) == ColumnKind::number);
  CHECK(kind_of_type("DECIMAL(10,2)", Affinity::numeric) == ColumnKind::number);
  CHECK(kind_of_type("double precision", Affinity::real) == ColumnKind::real);
  CHECK(kind_of_type("numeric text", Affinity::text) == ColumnKind::decimal);
  CHECK(kind_of_type("Boolean", Affinity::numeric) == ColumnKind::boolean);
  for (const char* type : {"daterange", "date[]", "uuid", "JSON", "interval", "point"})
    CHECK(kind_of_type(type, Affinity::numeric) == ColumnKind::other);
  for (const char* type : {"DATE", "datetime", "timestamptz", "TIME"})
    CHECK(kind_of_type(type, Affinity::numeric) == ColumnKind::date);
}

TEST_CASE("nothing, and blanks alone, are NULL but where any text is kept") {
  for (const auto kind : {ColumnKind::number, ColumnKind::real, ColumnKind::decimal, ColumnKind::boolean, ColumnKind::other}) {
    CHECK(word(kind, "") == "NULL");
    CHECK(word(kind, "  ") == "NULL");
    CHECK(show(value_in(kind, {Kind::text, ""}, {})) == "NULL");
  }
  for (const auto kind : {ColumnKind::any, ColumnKind::text}) {
    CHECK(word(kind, "") == "''");
    CHECK(show(value_in(kind, {}, {})) == "NULL");
  }
}

TEST_CASE("truth values") {
  for (const char* yes : {"true", "TRUE", "t", "Yes", "y", "on", "1", " true "}) CHECK(word(ColumnKind::boolean, yes) == "1");
  for (const char* no : {"false", "False", "f", "NO", "n", "off", "0"}) CHECK(word(ColumnKind::boolean, no) == "0");
  CHECK(word(ColumnKind::boolean, "perhaps") == "'perhaps' no_boolean");
  CHECK(word(ColumnKind::boolean, "2") == "2");
  CHECK(word(ColumnKind::number, "True") == "1");
  CHECK(word(ColumnKind::number, "no") == "'no' no_number");
  CHECK(word(ColumnKind::text, "true") == "'true'");
  CHECK(word(ColumnKind::any, "true") == "'true'");
  CHECK(show(value_in(ColumnKind::any, {Kind::literal, "true"}, {})) == "1");
  CHECK(show(value_in(ColumnKind::text, {Kind::literal, "true"}, {})) == "'true'");
}

TEST_CASE("numbers keep what the column can keep, and a loss is told") {
  CHECK(word(ColumnKind::number, "+5") == "5");
  CHECK(word(ColumnKind::number, " 007 ") == "7");
  CHECK(word(ColumnKind::number, "1e3") == "r1000");
  CHECK(word(ColumnKind::number, "9223372036854775807") == "9223372036854775807");
  CHECK(word(ColumnKind::number, "9223372036854775808") == "r9.223372036854776e+18");
  CHECK(word(ColumnKind::number, "9223372036854775809") == "r9.223372036854776e+18 rounded");
  CHECK(word(ColumnKind::real, "9007199254740993") == "9007199254740993 rounded");
  CHECK(word(ColumnKind::real, "9007199254740994") == "9007199254740994");
  CHECK(word(ColumnKind::number, "1e999") == "rinf");
  CHECK(word(ColumnKind::number, "-1e-999") == "r-0");
  CHECK(word(ColumnKind::decimal, "+007.50") == "'7.50'");
  CHECK(word(ColumnKind::decimal, "123456789012345678901234567890") == "'123456789012345678901234567890'");
  CHECK(word(ColumnKind::text, "007") == "'007'");
  CHECK(show(value_in(ColumnKind::text, {Kind::literal, "1.50"}, {})) == "'1.50'");
  CHECK(word(ColumnKind::number, "0x10") == "'0x10' no_number");
}

TEST_CASE("a number that may mean two has to be told apart, but for JSON's own") {
  CHECK(word(ColumnKind::number, "1,5") == "'1,5' two_numbers");
  CHECK(word(ColumnKind::number, "1.234") == "r1.234");
  CHECK(word(ColumnKind::number, "1.234", {.semicolons = true}) == "'1.234' two_numbers");
  CHECK(word(ColumnKind::number, "1.234,5", {.decimal = ','}) == "r1234.5");
  CHECK(word(ColumnKind::decimal, "1.234,50", {.decimal = ','}) == "'1234.50'");
  CHECK(show(value_in(ColumnKind::number, {Kind::literal, "1.234"}, {.decimal = ','})) == "r1.234");
}

TEST_CASE("without a type a word is a number only where nobody could tell the difference") {
  for (const char* same : {"5", "-17", "0"}) CHECK(word(ColumnKind::any, same) == same);
  CHECK(word(ColumnKind::any, "2.5") == "r2.5");
  for (const char* text : {"007", "+5", "1.50", "1e3", "-0", "12345678901234567890", "2024-01-02", "nan", "inf", "-"})
    CHECK(word(ColumnKind::any, text) == "'" + std::string{text} + "'");
  CHECK(word(ColumnKind::any, "1.234", {.semicolons = true}) == "'1.234'");
  CHECK(show(value_in(ColumnKind::any, {Kind::text, "5"}, {})) == "'5'");
  CHECK(show(value_in(ColumnKind::any, {Kind::literal, "1.50"}, {})) == "r1.5");
  CHECK(show(value_in(ColumnKind::any, {Kind::literal, "12345678901234567891"}, {})) == "'12345678901234567891'");
}

TEST_CASE("dates that would be misread are doubted, and stay as they are") {
  for (const std::string text :
       {"2024-02-29", "2024-01-02 03:04", "2024-01-02T03:04:05.678Z", "2024-01-02 03:04:05+01:00", "23:59:00"})
    CHECK(word(ColumnKind::date, text) == "'" + text + "'");
  for (const std::string text : {"01/02/2024", "1.2.2024", "2024/01/02", "2024-1-2", "2023-02-29", "2024-13-01", "2 Jan 2024",
                                 "3:04 PM", "2024-01-02 3:04", " 2024-01-02", "2024-01-02 03:04:05 +0100", "0000-00-00"})
    CHECK(word(ColumnKind::date, text) == "'" + text + "' no_date");
  for (const std::string text : {"20240102", "45293", "2024", "1704164645"})
    CHECK(word(ColumnKind::date, text) == text + " no_date");
  CHECK(word(ColumnKind::date, "2460311.5") == "r2460311.5");
  CHECK(word(ColumnKind::date, " ") == "NULL");
}
