#include "net/metrics.hpp"

#include <doctest/doctest.h>

#include "net/log_pairs.hpp"

using namespace ddb;

TEST_CASE("buckets are cumulative and include their bounds, and labels are escaped") {
  net::Histogram times;
  for (const int64_t microseconds : {100, 101, 61'000'000}) times.add(Duration{microseconds});
  net::Exposition out;
  out.family(net::Exposition::Type::histogram, "t_seconds", "Times.");
  out.sample({{"kind", "a\"\\\n"}}, times);
  out.gauge("large", "A number.", 1'798'000'000'123);
  for (const char* line :
       {"# TYPE t_seconds histogram\n", "t_seconds_bucket{kind=\"a\\\"\\\\\\n\",le=\"0.0001\"} 1\n", "le=\"0.00025\"} 2\n",
        "le=\"60\"} 2\n", "le=\"+Inf\"} 3\n", "\"} 61.000201\nt_seconds_count{", "\nlarge 1798000000123\n"})
    CHECK_MESSAGE(out.text().contains(line), line);
}

TEST_CASE("refusals of one client are equal lines") {
  CHECK(net::refusal_line("10.0.0.1:4711", "10.0.0.1:4711: it speaks no TLS") ==
        "event=refused peer=10.0.0.1 reason=\"it speaks no TLS\"");
}
