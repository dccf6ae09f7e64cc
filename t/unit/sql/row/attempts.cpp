#include "sql/row/attempts.hpp"

#include <doctest/doctest.h>

#include <string>

namespace ddb::sql {

TEST_CASE("attempts end with the first value, even a false one") {
  int calls = 0;
  const auto result = with_attempts(5, [&](int earlier) -> Attempted<bool> {
    CHECK(earlier == calls);
    if (++calls < 3) return schema_keeps_changing();
    return false;
  });
  REQUIRE(result.has_value());
  CHECK_FALSE(*result);
  CHECK(calls == 3);
}

TEST_CASE("attempts end with a final error, or with the error of the last one allowed") {
  for (const bool is_final : {false, true}) {
    const auto result = with_attempts(3, [&](int earlier) -> Attempted<> {
      auto failure = fail(Code::try_again, std::to_string(earlier));
      if (is_final) return failure;
      return TryAgain{failure.error()};
    });
    REQUIRE_FALSE(result.has_value());
    CHECK(result.error().message == (is_final ? "0" : "2"));
  }
}

}  // namespace ddb::sql
