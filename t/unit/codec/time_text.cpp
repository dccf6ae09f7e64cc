#include "codec/time_text.hpp"

#include <doctest/doctest.h>

#include <string>

using namespace ddb::codec;
using namespace std::chrono_literals;

TEST_CASE("a time is read as psql, date and people write it") {
  constexpr auto noon = 1'801'396'800s;
  for (const std::string text :
       {"2027-01-31 12:00", "2027-01-31T12:00:00Z", " 2027-1-31 13:00:00+01\r\n", "2027-01-31 17:30:00+05:30",
        "2027-01-31T07:00:00-0500", "2027-01-31T12:00:00,000999999+00:00", "2027/01/31 12:00 utc", "Sun Jan 31 13:00:00 CET 2027",
        "Sun Jan 31 09:00:00 -03 2027", "Sun 31 Jan 2027 12:00:00 PM UTC", "Mon Feb  1 12:00:00 AM NZST 2027",
        "Sun, 31 Jan 2027 13:00:00 +0100", "January 31, 2027 1:00 pm +1", "2027-01-31 13:00:00 +0100 CET", "@1801396800"})
    CHECK_MESSAGE((parse_date_time(text) == noon), text);
  CHECK((parse_date_time("2027-01-31 12:00:00.25+00") == noon + 250ms));
  CHECK((parse_date_time("2027-01-31") == noon - 12h));
  CHECK((parse_date_time("1969-12-31 23:59:59") == -1s));
}

TEST_CASE("an impossible or ambiguous time is refused") {
  for (const std::string text : {"",
                                 "@",
                                 "12:00",
                                 "2027",
                                 "2027-02-30",
                                 "2027-257-01",
                                 "01/02/2027",
                                 "01-02-2027",
                                 "2027-01-31 12",
                                 "2027-01-31 12:",
                                 "2027-01-31 25:00",
                                 "2027-01-31 12:60",
                                 "2027-01-31 13:00 PM",
                                 "2027-01-31 12:00 CST",
                                 "2027-01-31 12:00 UTC+1",
                                 "2027-01-31 12:00+",
                                 "2027-01-31 12:00+02 CET",
                                 "2027-01-31-12:00",
                                 "2027-01-31 99999999999999999999:00",
                                 "2027-01-31 \xff"})
    CHECK_MESSAGE(!parse_date_time(text), text);
}

TEST_CASE("spans and ages") {
  for (const std::string text : {"-90m", "-1h30m", "-1.5 hours", "1 hour 30 mins ago", "-5400000ms"})
    CHECK_MESSAGE((parse_age(text) == 90min), text);
  CHECK_FALSE(parse_age("90m"));
  for (const std::string text : {"", "7", "h", "ms", "1h30", "-1h", "1M", "1 month", "0.5ms", "99999d", "99999999999999999999ms"})
    CHECK_MESSAGE(!parse_time_span(text), text);
}
