#include "env/span.hpp"

#include <doctest/doctest.h>

#include <vector>

using namespace ddb;

TEST_CASE("spans contain what they should") {
  const env::KeySpan span{"b", "d"};
  CHECK(env::bounds(span).contains("b"));
  CHECK_FALSE(env::bounds(span).contains("d"));
  CHECK(env::Bounds{"b", ""}.contains("\xff"));
  CHECK(env::contains(span, env::KeySpan{"b", "d"}));
  CHECK_FALSE(env::contains(span, env::KeySpan{"c", ""}));
  CHECK_FALSE(env::contains(span, env::KeySpan{"a", "c"}));
  CHECK(env::is_empty({"d", "b"}));
  CHECK_FALSE(env::is_empty({"d", ""}));
  CHECK(env::is_point(env::point_span("key")));
  CHECK(env::is_point(env::point_span("")));
  CHECK_FALSE(env::is_point({"a", "b"}));
  CHECK_FALSE(env::is_point({"", ""}));
}

TEST_CASE("what two spans have in common, and what one leaves of the other, with open ends") {
  const env::KeySpan all{"", ""}, middle{"c", "m"};
  CHECK(env::contains(all, middle));
  CHECK_FALSE(env::contains(middle, all));
  CHECK(env::intersect(all, middle) == middle);
  CHECK(env::intersect(middle, all) == middle);
  CHECK(env::intersect({"a", "e"}, middle) == env::KeySpan{"c", "e"});
  CHECK(env::intersect({"d", ""}, middle) == env::KeySpan{"d", "m"});
  CHECK(env::overlap(middle, {"l", ""}));
  CHECK_FALSE(env::overlap(middle, {"m", ""}));
  CHECK_FALSE(env::overlap({"", "c"}, middle));
  CHECK(env::subtract(all, middle) == std::vector<env::KeySpan>{{"", "c"}, {"m", ""}});
  CHECK(env::subtract(middle, all).empty());
  CHECK(env::subtract(middle, {"m", ""}) == std::vector{middle});
}

TEST_CASE("GR7: for every pair of spans, the functions agree with the sets of their keys") {
  const auto keys_of = [](const env::KeySpan& span) {  // a bit for each of four keys of three members
    unsigned keys = 0;
    for (const char* key : {"a", "b", "c", "d"})
      for (uint64_t member = 1; member <= 3; ++member)
        keys = keys << 1 | (env::bounds(span).contains(key) && (span.member == 0 || span.member == member) ? 1 : 0);
    return keys;
  };
  std::vector<env::KeySpan> spans;
  for (const char* start : {"", "b", "c", "d"})
    for (const char* end : {"b", "c", "d", ""})
      for (uint64_t member = 0; member <= 2; ++member) spans.push_back({start, end, member});
  std::erase_if(spans, env::is_empty);
  for (const env::KeySpan& a : spans) {
    for (const env::KeySpan& b : spans) {
      const unsigned both = keys_of(a) & keys_of(b);
      CHECK(env::overlap(a, b) == (both != 0));
      CHECK(env::contains(a, b) == (both == keys_of(b)));
      CHECK(keys_of(env::intersect(a, b)) == both);
      unsigned left = 0;
      for (const env::KeySpan& part : env::subtract(a, b)) left |= keys_of(part);
      CHECK(left == (a.member == 0 && b.member != 0 ? keys_of(a) : keys_of(a) & ~both));
    }
  }
}
