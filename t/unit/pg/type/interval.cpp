#include "pg/type/interval.hpp"

#include <doctest/doctest.h>

#include "pg/type/datetime.hpp"

using namespace ddb::pg;

namespace {

std::string again(std::string_view text) {
  const auto interval = interval_of(text);
  return interval ? interval_text(*interval) : "none";
}
std::string after(std::string_view moment, std::string_view length) { return *timestamp_text(*moved(*timestamp_number(moment), *interval_of(length)), false); }

}  // namespace

TEST_CASE("intervals read and write as PostgreSQL's") {
  CHECK(again("1 day") == "1 day");
  CHECK(again("1 year 2 mons 3 days 04:05:06.7") == "1 year 2 mons 3 days 04:05:06.7");
  CHECK(again("90 minutes") == "01:30:00");
  CHECK(again("2.5 hours 30m 5s 7ms") == "03:00:05.007");
  CHECK(again("-1 days") == "-1 days");
  CHECK(again("1 days 3600.000000 seconds") == "1 day 01:00:00");
  CHECK(again("2 weeks") == "14 days");
  CHECK(again("-01:30") == "-01:30:00");
  CHECK(again("0.1") == "00:00:00.1");  // a bare number is seconds, and days before a clock
  CHECK(again("5 10:00") == "5 days 10:00:00");
  for (const char* none : {"", "day", "1 parsec", "99999999999 days", "1 day x"}) CHECK(again(none) == "none");
}

TEST_CASE("months end where the shorter one does") {
  CHECK(after("2024-01-31 12:00", "1 month") == "2024-02-29 12:00:00");
  CHECK(after("2024-03-01", "-1 day") == "2024-02-29 00:00:00");
  CHECK(after("1999-12-31 23:59:59", "1 second") == "2000-01-01 00:00:00");
  CHECK(!moved(0, *interval_of("295000 years")));
}

TEST_CASE("intervals have a length") {
  CHECK(length_of(*interval_of("10 days")) > length_of(*interval_of("9 days 23:00")));
  CHECK(*times(*interval_of("1 day"), 1.5) == *interval_of("1 day 12:00:00"));
  CHECK(!times(*interval_of("1 day"), 1e30));
}
