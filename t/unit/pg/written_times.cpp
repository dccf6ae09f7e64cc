// Dates and times as people write them, and by patterns. The answers are those of PostgreSQL 15.
#include <doctest/doctest.h>

#include <random>

#include "pg/type/number_pattern.hpp"
#include "pg/type/time_pattern.hpp"
#include "pg/type/written_time.hpp"
#include "unit/pg/talk.hpp"
#include "unit/support/setting.hpp"

using namespace ddb::pg;

namespace {

/// The value, or its error's SQLSTATE.
std::string stored(std::string_view text, uint32_t type = oid::timestamptz, const char* zone = "UTC") {
  const auto value = stored_time(text, type, *Zone::find(zone), 0);
  return value ? *value : value.error().sqlstate;
}

}  // namespace

TEST_CASE("a timestamp is read in the ways that PostgreSQL reads one") {
  CHECK(stored("2024-01-05 10:11:12 UTC") == "2024-01-05 10:11:12+00");
  CHECK(stored("2024-01-05 10:11:12 CET") == "2024-01-05 09:11:12+00");
  CHECK(stored("2024-07-05 10:11:12 Europe/Berlin") == "2024-07-05 08:11:12+00");
  CHECK(stored("2010-07-05 10:11:12 MSK") == "2010-07-05 07:11:12+00");
  CHECK(stored("Fri, 05 Jan 2024 10:11:12 +0100") == "2024-01-05 09:11:12+00");
  CHECK(stored("Fri Jan  5 10:11:12 2024") == "2024-01-05 10:11:12+00");
  CHECK(stored("20240105T101112") == "2024-01-05 10:11:12+00");
  CHECK(stored("2024-01-05 1:2:3") == "2024-01-05 01:02:03+00");
  CHECK(stored("2024-01-05 10:11 pm", oid::timestamp) == "2024-01-05 22:11:00");
  CHECK(stored("2024-01-05 10:11:12", oid::timestamptz, "Europe/Berlin") == "2024-01-05 09:11:12+00");
  CHECK(stored("now") == "2000-01-01 00:00:00+00");
}

TEST_CASE("a date is read in the ways that PostgreSQL reads one") {
  for (const char* text : {"January 8, 1999", "1999-Jan-08", "08-Jan-1999", "Jan-08-1999", "19990108", "990108", "1/8/1999",
                           "1999.008", "J2451187", "08-Jan-99", "8 january 1999 10:11 CET"}) {
    CAPTURE(text);
    CHECK(stored(text, oid::date) == "1999-01-08");
  }
  CHECK(stored("tomorrow", oid::date) == "2000-01-02");
  CHECK(stored("2024-01-05 24:00", oid::date) == "2024-01-05");
}

TEST_CASE("a time of day is read with its zone, or without") {
  CHECK(stored("10:11 pm", oid::time) == "22:11:00");
  CHECK(stored("040506.5", oid::time) == "04:05:06.5");
  CHECK(stored("24:00", oid::time) == "24:00:00");
  CHECK(stored("04:05 PST", oid::timetz) == "04:05:00-08");
  CHECK(stored("2024-07-01 10:11 America/New_York", oid::timetz) == "10:11:00-04");
  CHECK(stored("10:11 Europe/Berlin", oid::timetz) == "22007");  // summer or winter?
}

TEST_CASE("what is no time is told from what is out of range") {
  CHECK(stored("foo") == "22007");
  CHECK(stored("") == "22007");
  CHECK(stored("2024-01-05 2024-01-06") == "22007");
  CHECK(stored("2024-02-30") == "22008");
  CHECK(stored("2024-13-01") == "22008");
  CHECK(stored("2024-01-05 25:00") == "22008");
  CHECK(stored("2024-01-05 10:11 +16") == "22009");
  CHECK(stored("2024-01-05 10:11 Nowhere/City") == "22023");
  CHECK(stored("0044-03-15 BC") == "/?\?//0044-03-15 00:00:00+00 BC");
}

TEST_CASE("no text makes the readers of times and patterns fail otherwise than with an error") {
  constexpr uint32_t seed = 20240105;
  std::mt19937 random{seed};
  constexpr std::string_view letters = "0123456789:-/. +TJanpmbcYyMDdHh249SsFMG,0V\"\\EPRLIWQ";
  for (uint64_t left = ddb::test::test_size(5000, 20'000); left > 0; --left) {
    std::string text;
    std::string format;
    for (auto size = random() % 16; size > 0; --size) text += letters[random() % letters.size()];
    for (auto size = random() % 16; size > 0; --size) format += letters[random() % letters.size()];
    for (const uint32_t type : {oid::date, oid::timetz, oid::timestamptz})
      if (const auto value = stored_time(text, type, Zone{}, 0); value && !value->ends_with("infinity"))
        CHECK(stored_time(*value, type, Zone{}, 0) == *value);
    (void)read_time_by_pattern(text, format);
    (void)read_number_by_pattern(text, format);
    (void)interval_by_pattern({.months = 14, .days = -3, .microseconds = 1}, format);
    (void)number_by_pattern(Decimal{-12}, format);
    (void)number_by_pattern(12.5, format, 15);
  }
}

TEST_CASE("texts of times are values of the columns that they go to and stand against") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id int PRIMARY KEY, d date, at timestamptz, c time)"));
  CHECK(does(talk, "INSERT INTO t VALUES (1, 'January 8, 1999', 'Fri, 05 Jan 2024 10:11:12 +0100', '10:11 pm')"));
  CHECK(rows(talk, "SELECT * FROM t WHERE d = '08-Jan-1999' AND at = '2024-01-05 10:11:12 CET'") ==
        "1|1999-01-08|2024-01-05 09:11:12+00|22:11:00");
  CHECK(rows(talk, "INSERT INTO t VALUES (2, '2024-02-30')").contains("22008"));
  CHECK(rows(talk, "SELECT '2024-02-30'::date").contains("22008"));
  CHECK(rows(talk, "SELECT '2024-07-05 23:11 CET'::date, '2024-07-05 23:11 CET'::timestamp") == "2024-07-05|2024-07-05 23:11:00");
}

TEST_CASE("a precision rounds, wherever the value comes from") {
  Talk talk;
  CHECK(rows(talk,
             "SELECT '2024-01-05 10:11:12.5678'::timestamp(3), timestamptz(0) '2024-01-05 10:11:12.5678', "
             "cast('23:59:59.999' AS time(0)), '1 day 00:00:01.25'::interval(1)") ==
        "2024-01-05 10:11:12.568|2024-01-05 10:11:13+00|24:00:00|1 day 00:00:01.3");
  CHECK(rows(talk, "SELECT pg_typeof(now()::timestamp(3)), length(current_timestamp(0)::text)") ==
        "timestamp without time zone|22");
  CHECK(does(talk, "CREATE TABLE t (id int PRIMARY KEY, a timestamp(3), b timestamptz(0), c timestamp)"));
  CHECK(
      does(talk, "INSERT INTO t VALUES (1, '2024-01-05 10:11:12.56789', '2024-01-05 10:11:12.5', '2024-01-05 10:11:12.56789')"));
  CHECK(does(talk, "INSERT INTO t SELECT 2, c, c, c FROM t"));
  CHECK(rows(talk, "SELECT a, b FROM t ORDER BY id") ==
        "2024-01-05 10:11:12.568|2024-01-05 10:11:13+00 2024-01-05 10:11:12.568|2024-01-05 10:11:13+00");
  CHECK(talk.ask(parse("", "UPDATE t SET a = $1 WHERE id = 1 RETURNING a") + bound("", "", {"2024-01-05 10:11:12.0006"}) +
                 execute("") + sync_point())
            .contains("D 2024-01-05 10:11:12.001\n"));
}

TEST_CASE("to_char() of times knows its patterns in either case") {
  Talk talk;
  const std::string time = "timestamp '2024-01-05 10:11:12.123456'";
  CHECK(rows(talk, "SELECT to_char(" + time + ", 'yyyy-mm-dd hh24:mi:ss')") == "2024-01-05 10:11:12");
  CHECK(rows(talk, "SELECT to_char(" + time + ", 'fmDay, ddth Month yyyy hh12:mi am \"at\" FF3')") ==
        "Friday, 05th January   2024 10:11 am at 123");
  CHECK(rows(talk, "SELECT to_char(" + time + ", 'iyyy-\"W\"iw-id q cc rm j Hh')") == "2024-W01-5 1 21 i    2460315 Hh");
  CHECK(does(talk, "SET timezone = 'Europe/Berlin'"));
  CHECK(rows(talk, "SELECT to_char('2024-07-05 08:00 UTC'::timestamptz, 'hh24 TZ tz OF TZH:TZM')") == "10 CEST cest +02 +02:00");
  CHECK(rows(talk, "SELECT to_char(interval '1 day 30:05:06', 'dd hh24:mi:ss')") == "01 30:05:06");
  CHECK(rows(talk, "SELECT to_char(interval '1 day', 'month')").starts_with("E "));
}

TEST_CASE("to_char() of numbers places signs and digits as PostgreSQL does") {
  const auto shown = [](std::string_view number, std::string_view format) {
    return number_by_pattern(*Decimal::of(number), format).value_or("error");
  };
  CHECK(shown("1234.5", "9g999d99") == " 1,234.50");
  CHECK(shown("-485", "999pr") == "<485>");
  CHECK(shown("485", "rn") == "        cdlxxxv");
  CHECK(shown("-12", "s999") == " -12");
  CHECK(shown("-12", "999mi") == " 12-");
  CHECK(shown("12", "sg99") == "+12");
  CHECK(shown("12", "pl99") == "+ 12");
  CHECK(shown("482", "999th") == " 482nd");
  CHECK(shown("1234.5", "9.99eeee") == " 1.23e+03");
  CHECK(shown("12.45", "99v9") == " 125");
  CHECK(shown("0.1", "FM9.99") == ".1");
  CHECK(shown("0", "00000") == " 00000");
  CHECK(shown("1234", "99") == " ##");
  CHECK(shown("1", "9.9.9") == "error");
  CHECK(number_by_pattern(148.5, "999", 15) == " 148");  // a double's halves go to the even one
}

TEST_CASE("to_date(), to_timestamp() and to_number() read by the same patterns") {
  Talk talk;
  CHECK(rows(talk, "SELECT to_date('05 Dec 2000', 'dd mon yyyy'), to_date('2024060', 'yyyyddd'), to_date('97', 'yy')") ==
        "2000-12-05|2024-02-29|1997-01-01");
  CHECK(rows(talk, "SELECT to_timestamp('2024-01-05 10:11 pm +02', 'yyyy-mm-dd hh12:mi am tzh')") == "2024-01-05 20:11:00+00");
  CHECK(rows(talk, "SELECT to_date('2024-02-30', 'yyyy-mm-dd')").contains("out of range"));
  CHECK(rows(talk, "SELECT to_number('-12,454.8', '99G999D9S'), to_number('<1>', '9PR'), to_number('1234', '99V99')") ==
        "-12454.8|-1|12.3400000000000000");
}

TEST_CASE("a text beside times is one, or an error") {
  Talk talk;
  CHECK(does(talk, "CREATE TABLE t (id int PRIMARY KEY, at timestamptz, iv interval, r real)"));
  CHECK(does(talk, "INSERT INTO t VALUES (1, '2024-01-05 10:11:12+00', '1 day 2 hours', 1.1), (2, NULL, NULL, NULL)"));
  CHECK(rows(talk, "SELECT id FROM t WHERE iv = '26 hours' AND iv IN ('26 hours')") == "1");
  CHECK(rows(talk, "SELECT coalesce(at, 'epoch'), CASE WHEN at IS NULL THEN 'epoch' ELSE at END FROM t WHERE id = 2") ==
        "1970-01-01 00:00:00+00|1970-01-01 00:00:00+00");
  CHECK(rows(talk, "SELECT id FROM t WHERE at = 'garbage'").contains("22007"));
  CHECK(rows(talk, "SELECT id FROM t WHERE at > '2024-02-30'").contains("22008"));
  CHECK(rows(talk, "SELECT r, r::float8, r * 2 FROM t WHERE id = 1") == "1.1|1.100000023841858|2.200000047683716");
}
